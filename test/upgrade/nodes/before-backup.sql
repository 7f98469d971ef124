-- What the fixtures of nodes hold in addition to ../contents.sql.
CREATE TABLE documents (id INT PRIMARY KEY, embedding VECTOR(3), packed VECTOR(2), VECTOR INDEX nearest (embedding));
INSERT INTO documents SELECT id, CONCAT('[', id, ',', v, ',0.5]'), x'0000803F00000040' FROM many;
CREATE TABLE members (
  id INT, day INT NOT NULL, email VARCHAR(40) COLLATE utf8mb4_general_ci, tag INT,
  PRIMARY KEY (id) GLOBAL, UNIQUE KEY by_email (email) GLOBAL, KEY by_tag (tag) GLOBAL, KEY by_day (day))
  PARTITION BY RANGE (day) (PARTITION early VALUES LESS THAN (3), PARTITION late VALUES LESS THAN MAXVALUE);
INSERT INTO members SELECT id, v, CONCAT('member', id, '@example.com'), id % 10 FROM many WHERE id <= 100;
SPLIT TABLE many BY (300), (600);
-- The fixture is opened years after it was written.
SET PERSIST binlog_expire_logs_seconds = 0;
