-- Defaults that differ in each row, on a parent table that is renamed at the same time.
CREATE TABLE t (id INT PRIMARY KEY);
CREATE TABLE child (id INT, FOREIGN KEY (id) REFERENCES t (id) ON DELETE CASCADE);
ALTER TABLE t ADD first CHAR(36) NOT NULL DEFAULT (UUID());
INSERT INTO t (id) VALUES (1), (2), (3);
INSERT INTO child VALUES (1), (2);
ALTER TABLE t ADD second BINARY(16) DEFAULT (UUID_TO_BIN(UUID())) UNIQUE, ADD chance DOUBLE DEFAULT (RAND()), RENAME TO u;
DELETE FROM u WHERE id = 1;

-- The same on a table that is copied online, and on a partitioned one.
SET cte_max_recursion_depth = 2000;
CREATE TABLE t (id INT PRIMARY KEY);
INSERT INTO t WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1200) SELECT i FROM n;
CREATE TABLE p (id INT PRIMARY KEY) PARTITION BY HASH (id) PARTITIONS 3 SELECT id FROM t WHERE id < 9;
ALTER TABLE t ADD u CHAR(36) DEFAULT (UUID());
ALTER TABLE p ADD u CHAR(36) DEFAULT (UUID());

-- Updates give the rows values that are unique, or that MySQL has no valid default for.
CREATE TABLE t (id INT PRIMARY KEY, n INT UNIQUE, changed TIMESTAMP(6) DEFAULT NOW(6) ON UPDATE NOW(6));
CREATE TABLE k (name CHAR(1) NOT NULL UNIQUE);
INSERT INTO t (id, n) VALUES (1, 1), (2, 2);
INSERT INTO k VALUES ('b'), ('a');
ALTER TABLE t ADD u CHAR(36) NOT NULL DEFAULT (UUID()) UNIQUE FIRST, ADD s DATETIME(6) NOT NULL DEFAULT (SYSDATE(6));
ALTER TABLE t ADD j JSON NOT NULL DEFAULT (JSON_ARRAY(RAND()));
ALTER TABLE k ADD u BINARY(16) NOT NULL DEFAULT (UUID_TO_BIN(UUID())), ADD UNIQUE (u), RENAME TO l;
ALTER TABLE l ADD n INT AUTO_INCREMENT, ADD KEY (n);

-- Updates correct conversions that MySQL makes differently or refuses.
SET sql_mode = 'STRICT_ALL_TABLES';
CREATE TABLE t (id INT PRIMARY KEY, a DECIMAL(5,2), b INT, d DOUBLE, e BIT(8), at TIMESTAMP NULL);
INSERT INTO t VALUES (1, 0, 0, 1e20, 65, NULL), (2, 114, 114, 0.1, NULL, NULL);
ALTER TABLE t MODIFY a DATETIME, MODIFY b DATE;
ALTER TABLE t MODIFY d CHAR(30), MODIFY e CHAR(3), MODIFY at TIMESTAMP NOT NULL;
SET sql_mode = '';
CREATE TABLE nulls (id INT PRIMARY KEY, j JSON, e ENUM('a'), y YEAR, s SET('1', 'b'), t TIME, n INT, day DATE);
INSERT INTO nulls VALUES (1, NULL, NULL, 2020, 'b', '00:00:10', 7, '2020-01-02');
ALTER TABLE nulls MODIFY j JSON NOT NULL, MODIFY e ENUM('a') NOT NULL;
ALTER TABLE nulls MODIFY y DATE, MODIFY s INT, MODIFY t YEAR, MODIFY n ENUM('7'), MODIFY day BIT(64);
SET div_precision_increment = 12;
ALTER TABLE nulls ADD q DECIMAL(30, 20) DEFAULT (id / 3), ADD g POINT DEFAULT (POINT(RAND(), 1));

-- Foreign keys that are added online, with and without a new index.
SET cte_max_recursion_depth = 2000;
CREATE TABLE t (id INT PRIMARY KEY, a INT, b INT, KEY (b));
INSERT INTO t WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1200) SELECT i, i, i FROM n;
CREATE TABLE p (id INT PRIMARY KEY) SELECT id FROM t;
ALTER TABLE t ADD FOREIGN KEY (a) REFERENCES p (id) ON DELETE CASCADE;
ALTER TABLE t ADD CONSTRAINT own FOREIGN KEY (b) REFERENCES t (id);
ALTER TABLE t DROP FOREIGN KEY own, ADD FOREIGN KEY (b) REFERENCES p (id) ON DELETE SET NULL;
ALTER TABLE t ADD c INT, ADD FOREIGN KEY (c) REFERENCES p (id);
DELETE FROM p WHERE id < 5;

-- New AUTO_INCREMENT values, whatever order the replica keeps the rows in.
CREATE TABLE keyed (name CHAR(1) NOT NULL UNIQUE);
CREATE TABLE sorted (name CHAR(1));
INSERT INTO keyed VALUES ('z'), ('x'), ('y');
INSERT INTO sorted VALUES ('z'), ('x'), ('y');
ALTER TABLE keyed ADD id INT AUTO_INCREMENT PRIMARY KEY, AUTO_INCREMENT = 50;
ALTER TABLE sorted ORDER BY name;
SET auto_increment_increment = 10, auto_increment_offset = 3;
ALTER TABLE sorted ADD id INT AUTO_INCREMENT PRIMARY KEY FIRST;

-- A JSON NOT NULL column in a table without a key.
CREATE TABLE t (n INT, maybe JSON);
INSERT INTO t VALUES (1, NULL), (2, NULL), (3, NULL);
ALTER TABLE t ADD doc JSON NOT NULL;
UPDATE t SET n = 10 WHERE n = 1;
SET sql_mode = '';
ALTER TABLE t MODIFY maybe JSON NOT NULL;
DELETE FROM t WHERE n = 2;

-- TIMESTAMP values and defaults in another time zone.
SET time_zone = '+09:00', sql_mode = '';
CREATE TABLE t (id INT PRIMARY KEY, a TIMESTAMP DEFAULT '2020-01-01 12:00:00', b DATETIME, c TIMESTAMP NULL);
INSERT INTO t (id, b) VALUES (1, '2021-01-01 01:00:00');
ALTER TABLE t MODIFY b TIMESTAMP NULL;
ALTER TABLE t ADD d DATETIME(6) DEFAULT (NOW(6));
SET time_zone = '-05:00';
ALTER TABLE t MODIFY c TIMESTAMP NOT NULL, ADD e TIMESTAMP DEFAULT '2022-02-02 02:02:02';
INSERT INTO t (id, c) VALUES (2, NOW());
CREATE TABLE copied SELECT id, a FROM t;
CREATE TABLE similar LIKE t;

-- A default that divides with more digits than the replica does.
CREATE TABLE t (a INT, b INT);
INSERT INTO t VALUES (1, 3), (2, 7);
SET div_precision_increment = 12;
ALTER TABLE t ADD q DECIMAL(30, 20) DEFAULT (a / b);

-- The default collation of utf8mb4.
SET default_collation_for_utf8mb4 = utf8mb4_general_ci;
CREATE DATABASE $OTHER CHARACTER SET utf8mb4;
CREATE TABLE a (v CHAR(1)) CHARSET utf8mb4;
CREATE TABLE b (v CHAR(1) CHARSET utf8mb4, w CHAR(1)) CHARSET latin1;
CREATE TABLE c (v CHAR(1)) CHARSET latin1;
ALTER TABLE c CONVERT TO CHARACTER SET utf8mb4;

-- Zero dates from a lenient session, in tables that a strict one alters.
SET sql_mode = '';
CREATE TABLE a (day DATE NOT NULL DEFAULT '0000-00-00');
CREATE TABLE b (day DATE, n INT);
INSERT INTO b VALUES ('0000-00-00', 1), ('2020-00-01', 2);
SET sql_mode = DEFAULT;
ALTER TABLE a ADD n INT;
CREATE INDEX i ON a (n);
ALTER TABLE b MODIFY n BIGINT;

-- MySQL copies a table with this CHECK to rename a column, and checks its dates then.
SET sql_mode = DEFAULT;
CREATE TABLE checked_dates (a INT, b INT, at TIMESTAMP NOT NULL, CHECK (HOUR(at) <> 3));
INSERT IGNORE INTO checked_dates VALUES (1, 1, 0);
ALTER TABLE checked_dates RENAME COLUMN a TO c;

-- MySQL copies a table to drop an indexed column that precedes a virtual one, and checks its dates then.
SET sql_mode = DEFAULT;
CREATE TABLE shifted (id INT PRIMARY KEY, at TIMESTAMP NOT NULL, a INT, b INT, s INT AS (b) STORED, v INT AS (b / 4), KEY (a));
INSERT IGNORE INTO shifted (id, at) VALUES (1, 0);
ALTER TABLE shifted DROP a;

-- Changes to the types of foreign key columns, which MySQL accepts only without foreign key checks.
CREATE TABLE tree (id VARCHAR(8) PRIMARY KEY, up VARCHAR(8), FOREIGN KEY (up) REFERENCES tree (id));
INSERT INTO tree VALUES ('é', NULL), ('a', 'é');
ALTER TABLE tree CONVERT TO CHARACTER SET latin1;
CREATE TABLE parent (id VARCHAR(8) PRIMARY KEY);
CREATE TABLE child (id VARCHAR(8), FOREIGN KEY (id) REFERENCES parent (id));
ALTER TABLE parent MODIFY id VARCHAR(200);
ALTER TABLE child MODIFY id VARCHAR(200);

-- Other changes to foreign key columns that MySQL accepts only without foreign key checks.
SET sql_mode = '';
CREATE TABLE parent (id INT UNIQUE, price DECIMAL(8,2) UNIQUE, size ENUM('s', 'm') UNIQUE);
CREATE TABLE child (
  id INT, price DECIMAL(8,2), size ENUM('s', 'm'), FOREIGN KEY (id) REFERENCES parent (id),
  FOREIGN KEY (price) REFERENCES parent (price), FOREIGN KEY (size) REFERENCES parent (size)
);
INSERT INTO parent VALUES (1, 1.5, 's');
INSERT INTO child (id) VALUES (1);
ALTER TABLE parent ADD PRIMARY KEY (id);
ALTER TABLE child MODIFY id INT NOT NULL;
ALTER TABLE parent MODIFY id INT NOT NULL AUTO_INCREMENT;
ALTER TABLE parent MODIFY id INT NOT NULL;
ALTER TABLE parent MODIFY price DECIMAL(8,3);
ALTER TABLE parent MODIFY size ENUM('m', 's');
ALTER TABLE parent RENAME COLUMN id TO number;
ALTER TABLE child DROP FOREIGN KEY child_ibfk_1, CHANGE id number BIGINT;

-- Numbers that MySQL would refuse or read as other dates.
SET sql_mode = 'STRICT_ALL_TABLES';
CREATE TABLE t (a DECIMAL(5,2), b INT);
INSERT INTO t VALUES (0, 0), (114, 114);
ALTER TABLE t MODIFY a DATETIME;
ALTER TABLE t MODIFY b DATE;

-- Rows that are logged again keep the generated values of a lenient session.
SET sql_mode = '';
CREATE TABLE t (b BIT(64), at TIMESTAMP NOT NULL, day DATE AS (CAST(at AS DATE)) STORED);
INSERT INTO t (b, at) VALUES (1, 0);
ALTER TABLE t MODIFY b BIT(1);

-- MySQL copies a table to add a virtual column with a unique index, or before an index expression.
SET sql_mode = DEFAULT;
CREATE TABLE computed (id INT PRIMARY KEY, at TIMESTAMP NULL, a INT);
INSERT IGNORE INTO computed (id, at) VALUES (1, 0);
ALTER TABLE computed ADD UNIQUE KEY ((a + 1), id);
ALTER TABLE computed ADD v INT AS (a + 2);

-- MySQL evaluates an indexed virtual column again, which raises a warning for this row.
SET sql_mode = DEFAULT;
CREATE TABLE quarters (id INT PRIMARY KEY, c VARCHAR(9), g DOUBLE AS (c / 4), KEY (g));
INSERT IGNORE INTO quarters (id, c) VALUES (1, 'x');
ALTER TABLE quarters FORCE;
CREATE INDEX both_columns ON quarters (g, id);
ALTER TABLE quarters MODIFY id BIGINT;
