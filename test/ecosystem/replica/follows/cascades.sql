-- A tree whose nodes have children in another table.
CREATE TABLE post (id INT PRIMARY KEY, answers INT, FOREIGN KEY (answers) REFERENCES post (id) ON DELETE CASCADE);
CREATE TABLE vote (post INT, FOREIGN KEY (post) REFERENCES post (id) ON DELETE CASCADE);
INSERT INTO post VALUES (1, NULL), (2, NULL), (3, 2), (4, 3), (5, NULL);
INSERT INTO vote VALUES (3), (4), (5);
DELETE FROM post WHERE id < 3;

-- A cycle of two tables, which the cascade leaves through ON UPDATE.
CREATE TABLE a (id INT PRIMARY KEY, b INT UNIQUE);
CREATE TABLE b (id INT PRIMARY KEY, a INT, FOREIGN KEY (a) REFERENCES a (id) ON DELETE CASCADE);
CREATE TABLE c (b INT, FOREIGN KEY (b) REFERENCES a (b) ON UPDATE CASCADE);
INSERT INTO a VALUES (1, 1), (2, 2);
INSERT INTO b VALUES (1, 1), (2, 1);
INSERT INTO c VALUES (2);
ALTER TABLE a ADD FOREIGN KEY (b) REFERENCES b (id) ON DELETE SET NULL;
DELETE FROM a WHERE id = 1;

-- MySQL 8.0 would refuse to delete a row that refers to itself.
CREATE TABLE boss (id INT PRIMARY KEY, boss INT, FOREIGN KEY (boss) REFERENCES boss (id));
INSERT INTO boss VALUES (1, 1), (2, 2);
DELETE FROM boss WHERE id = 1;

-- The first rows of a statement have no children. The second statement is too large to be buffered.
CREATE TABLE owner (id INT PRIMARY KEY, note MEDIUMTEXT);
CREATE TABLE pet (owner INT, FOREIGN KEY (owner) REFERENCES owner (id) ON UPDATE CASCADE);
INSERT INTO owner VALUES (1, ''), (2, ''), (3, ''), (4, '');
INSERT INTO pet VALUES (4);
UPDATE owner SET id = id + 10;
UPDATE owner SET id = id + 10, note = REPEAT('x', 1100000);

-- Without a primary key, a replica applies the rows of one event in the order of an index.
CREATE TABLE keyless_tree (id INT UNIQUE, parent INT, FOREIGN KEY (parent) REFERENCES keyless_tree (id) ON DELETE CASCADE);
INSERT INTO keyless_tree VALUES (1, NULL), (2, 1), (3, 2), (4, 3), (5, NULL), (6, NULL);
DELETE FROM keyless_tree WHERE id < 5 ORDER BY id DESC;
CREATE TABLE keyless_ranks (position INT UNIQUE, name CHAR(1));
INSERT INTO keyless_ranks VALUES (1, 'a'), (2, 'b'), (3, 'c'), (4, 'd');
UPDATE keyless_ranks SET position = position + 1 ORDER BY position DESC;

-- Without a primary key, a replica matches a row again if its new values are the old ones of another row in the event.
CREATE TABLE keyless_parts (n INT, name CHAR(1)) PARTITION BY HASH (n) PARTITIONS 2;
INSERT INTO keyless_parts VALUES (0, 'a'), (1, 'a'), (2, 'a'), (3, 'a');
UPDATE keyless_parts SET n = n + 1;
