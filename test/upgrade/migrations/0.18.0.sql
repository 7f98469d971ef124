SET GLOBAL tidb_gc_life_time = '876000h';
SET @nbsp = _utf8mb4 x'c2a0', cte_max_recursion_depth = 12000;
CREATE DATABASE large COLLATE utf8mb4_unicode_ci;
USE large;
CREATE TABLE names (name VARCHAR(20) PRIMARY KEY, n INT NOT NULL, UNIQUE k (n));
INSERT INTO names WITH RECURSIVE s (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n < 12000)
  SELECT CONCAT('k', n, REPEAT(@nbsp, n % 2)), n FROM s;
CREATE TABLE twins (name VARCHAR(20) COLLATE utf8mb4_ja_0900_as_cs PRIMARY KEY, n INT NOT NULL)
  PARTITION BY KEY () PARTITIONS 3;
INSERT INTO twins SELECT CONCAT('はし', n), n FROM names WHERE n <= 2000;
INSERT INTO twins VALUES ('ハシ999', 0);
CREATE TABLE links (id INT PRIMARY KEY, doc JSON, UNIQUE k ((JSON_VALUE(doc, '$.code' RETURNING CHAR(9)))));
INSERT INTO links SELECT n, JSON_OBJECT('code', CONCAT('aB', n)) FROM names WHERE n <= 1000;
CREATE DATABASE mixed COLLATE utf8mb4_unicode_ci;
USE mixed;
CREATE TABLE items (id INT AUTO_INCREMENT PRIMARY KEY, name VARCHAR(20) NOT NULL, note VARCHAR(20), UNIQUE k (name));
INSERT INTO items VALUES (1, CONCAT('a', @nbsp), 'x'), (2, 'b', CONCAT('x', @nbsp)), (50, 'c', NULL);
DELETE FROM items WHERE id = 50;
CREATE TABLE repaired (name VARCHAR(20) PRIMARY KEY, n INT);
INSERT INTO repaired VALUES ('a', 1), (CONCAT('a', @nbsp), 2), ('b', 3);
CREATE TABLE kana (id INT PRIMARY KEY, name VARCHAR(9) COLLATE utf8mb4_ja_0900_as_cs, UNIQUE k (name));
INSERT INTO kana VALUES (1, 'はし'), (2, 'かき');
CREATE TABLE unindexed (id INT PRIMARY KEY, name VARCHAR(9) COLLATE utf8mb4_ja_0900_as_cs);
INSERT INTO unindexed VALUES (1, 'はし'), (2, 'ハシ');
CREATE TABLE keyed_later LIKE unindexed;
INSERT INTO keyed_later SELECT * FROM unindexed;
CREATE TABLE descending_bounds (name VARCHAR(9) COLLATE utf8mb4_zh_0900_as_cs PRIMARY KEY) PARTITION BY RANGE COLUMNS (name)
  (PARTITION p0 VALUES LESS THAN ('赵'), PARTITION p1 VALUES LESS THAN ('鑫'), PARTITION p2 VALUES LESS THAN (MAXVALUE));
INSERT INTO descending_bounds VALUES ('安'), ('赵'), ('鑫');
CREATE TABLE beyond_bounds (name VARCHAR(9) COLLATE utf8mb4_zh_0900_as_cs)
  PARTITION BY RANGE COLUMNS (name) (PARTITION p0 VALUES LESS THAN ('鑫'));
INSERT INTO beyond_bounds VALUES ('安'), ('赵');
CREATE TABLE dropped LIKE items;
INSERT INTO dropped SELECT * FROM items;
DROP TABLE dropped;
CREATE DATABASE frozen COLLATE utf8mb4_unicode_ci;
CREATE TABLE frozen.items LIKE items;
INSERT INTO frozen.items SELECT * FROM items;
ALTER DATABASE frozen READ ONLY = 1;
