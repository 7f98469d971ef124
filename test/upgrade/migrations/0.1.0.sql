CREATE DATABASE early;
USE early;
CREATE TABLE digits (n INT PRIMARY KEY);
INSERT INTO digits VALUES (0), (1), (2), (3), (4), (5), (6), (7), (8), (9);
CREATE VIEW numbers AS SELECT a.n + 10 * b.n + 100 * c.n AS n FROM digits a, digits b, digits c;
CREATE TABLE texts (id INT PRIMARY KEY, body VARCHAR(40) NOT NULL, FULLTEXT KEY k (body));
INSERT INTO texts SELECT n, CONCAT('word', n % 100, ' other') FROM numbers;
CREATE TABLE swedish (name VARCHAR(20) COLLATE utf8mb4_swedish_ci PRIMARY KEY, n INT NOT NULL, KEY k (n));
INSERT INTO swedish SELECT CONCAT(IF(n % 2, 'ö', 'z'), n), n FROM numbers;
