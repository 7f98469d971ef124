-- Definitions change in the middle of the traffic.
USE followed;
ALTER TABLE kinds ADD COLUMN added INT NOT NULL DEFAULT 7 AFTER tiny;
UPDATE kinds SET added = id, whole = 3 - id WHERE id IN (1, 3);
INSERT INTO kinds (tiny, added, word, note) VALUES (5, 50, 'after the first ALTER', NULL);
ALTER TABLE kinds DROP COLUMN medium, ADD COLUMN last_one VARCHAR(10) DEFAULT 'x', ADD INDEX by_word (word);
UPDATE kinds SET last_one = 'changed', stamp = '2024-01-01 00:00:00' WHERE id = 2;
ALTER TABLE kinds MODIFY COLUMN small BIGINT;
UPDATE kinds SET small = 9000000000 WHERE id = 3;
ALTER TABLE accounts ADD COLUMN note VARCHAR(30) NOT NULL DEFAULT 'from the start';
UPDATE accounts SET note = CONCAT('number ', id) WHERE id % 7 = 0;
ALTER TABLE accounts ADD INDEX by_balance (balance);
CREATE TABLE short_lived (id INT PRIMARY KEY, v INT);
INSERT INTO short_lived VALUES (1, 1), (2, 2), (3, 3);
TRUNCATE TABLE short_lived;
INSERT INTO short_lived VALUES (4, 4), (5, 5);
RENAME TABLE short_lived TO renamed;
UPDATE renamed SET v = v + 1;
ALTER TABLE renamed RENAME COLUMN v TO value_now;
UPDATE renamed SET value_now = value_now * 10, id = id + 100 WHERE id = 5;
CREATE TABLE alike LIKE renamed;
INSERT INTO alike SELECT * FROM renamed;
CREATE TABLE doomed (id INT PRIMARY KEY);
INSERT INTO doomed VALUES (1);
CREATE TABLE doomed_too (id INT PRIMARY KEY);
DROP TABLE doomed, doomed_too;
DROP TABLE IF EXISTS never_there;
CREATE DATABASE followed_archive CHARACTER SET utf8mb4;
CREATE TABLE followed_archive.old (id INT PRIMARY KEY, v VARCHAR(20));
INSERT INTO followed_archive.old VALUES (1, 'one'), (2, 'two');
CREATE DATABASE followed_briefly;
CREATE TABLE followed_briefly.t (id INT PRIMARY KEY);
INSERT INTO followed_briefly.t VALUES (1);
DROP DATABASE followed_briefly;
CREATE VIEW rich AS SELECT id, owner FROM accounts WHERE balance > 1000;
INSERT INTO oddities (id) VALUES (4);
START TRANSACTION;
INSERT INTO large SELECT i, i * 7 % 1000, CONCAT('row ', i, ' of the first'), '2024-01-01' + INTERVAL i MINUTE
  FROM (WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 1000) SELECT i FROM n) AS numbers;
INSERT INTO large SELECT id + 1000 * k, a + k, CONCAT(b, ' and ', k), c
  FROM large JOIN (WITH RECURSIVE n (k) AS (SELECT 1 UNION ALL SELECT k + 1 FROM n WHERE k < 9) SELECT k FROM n) AS copies;
UPDATE large SET a = a + 1 WHERE id % 3 = 0;
DELETE FROM large WHERE id % 5 = 0;
COMMIT;
FLUSH BINARY LOGS;

-- A replica can apply the following rows only in their original order. The child table has the lower keys.
SET foreign_key_checks = 0;
CREATE TABLE pupils (id INT PRIMARY KEY, school INT, FOREIGN KEY (school) REFERENCES schools (id));
SET foreign_key_checks = 1;
CREATE TABLE schools (id INT PRIMARY KEY, name VARCHAR(10) NOT NULL UNIQUE);
START TRANSACTION;
INSERT INTO schools VALUES (2, 'north'), (1, 'south'), (7, 'west');
INSERT INTO pupils VALUES (1, 2), (2, 1);
COMMIT;
START TRANSACTION;
UPDATE schools SET name = 'neither' WHERE id = 2;
UPDATE schools SET name = 'north' WHERE id = 1;
UPDATE schools SET name = 'south' WHERE id = 2;
DELETE FROM schools WHERE id = 7;
INSERT INTO schools VALUES (3, 'west'), (4, 'east');
COMMIT;
UPDATE schools SET id = id + 1 WHERE id > 2 ORDER BY id DESC;

-- TiDB's clauses for sharded ids reach the binlog in comments. The logged definition names the table's collation, so
-- it must be one that MariaDB has.
CREATE TABLE scattered (id BIGINT PRIMARY KEY AUTO_RANDOM(5, 54), v INT) COLLATE utf8mb4_bin PRE_SPLIT_REGIONS = 1;
INSERT INTO scattered (v) VALUES (1), (2);
ALTER TABLE scattered MODIFY id BIGINT NOT NULL AUTO_RANDOM(6, 54);
INSERT INTO scattered (v) VALUES (3);
UPDATE scattered SET v = v + 10;
