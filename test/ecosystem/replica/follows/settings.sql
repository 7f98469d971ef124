-- A read-only database.
CREATE TABLE t (id INT PRIMARY KEY);
ALTER DATABASE READ ONLY = 1 COLLATE utf8mb4_bin;
ALTER DATABASE COLLATE utf8mb4_general_ci READ ONLY = DEFAULT;
INSERT INTO t VALUES (1);

-- Generated primary keys.
SET sql_generate_invisible_primary_key = ON;
CREATE TABLE a (n INT, UNIQUE (n));
INSERT INTO a VALUES (1), (2);
CREATE TABLE b SELECT n FROM a;
UPDATE b SET n = n + 10;
SET sql_generate_invisible_primary_key = OFF;
