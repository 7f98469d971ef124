-- An ordinary schema in MariaDB's dialect. It is copied into one database, and arrives by replication in another.
CREATE TABLE groups (
  id UUID PRIMARY KEY DEFAULT UUID(),
  name VARCHAR(40) NOT NULL UNIQUE,
  rank INT CHECK (rank > 0),
  system BOOL NOT NULL DEFAULT FALSE,
  settings JSON NOT NULL DEFAULT '{}',
  tags JSON CHECK (JSON_LENGTH(tags) < 9),
  note TEXT NOT NULL DEFAULT '',
  motto TEXT DEFAULT 'it''s \\ ü',
  badge BLOB DEFAULT x'00ff',
  mask VARBINARY(4) DEFAULT x'ff00',
  KEY system (rank) IGNORED,
  CHECK (rank < 100),
  CONSTRAINT named CHECK (LENGTH(name) > 0 AND LOWER(name) != 'none')
) DEFAULT CHARSET = utf8mb4;
CREATE TABLE visits (
  id BIGINT UNSIGNED AUTO_INCREMENT PRIMARY KEY,
  lead UUID,
  address INET6 NOT NULL DEFAULT '::1',
  legacy INET4,
  day DATE DEFAULT CURRENT_DATE,
  at DATETIME(6) DEFAULT NOW() ON UPDATE NOW(),
  seen TIMESTAMP DEFAULT (NOW()),
  row INT DEFAULT (5),
  copy INT DEFAULT row,
  twice INT AS (row * 2) PERSISTENT,
  empty BOOL AS (NVL(row, 0) = 0),
  hidden INT INVISIBLE DEFAULT -3,
  code VARCHAR(8) CHARACTER SET utf8 DEFAULT CONCAT('a', 'b'),
  exact VARCHAR(8) COLLATE utf8mb4_nopad_bin,
  accents VARCHAR(8) COLLATE uca1400_as_ci,
  KEY (address),
  CHECK (row < 100),
  CONSTRAINT named CHECK (row >= 0),
  FOREIGN KEY by_lead (lead) REFERENCES groups (id) ON DELETE RESTRICT ON UPDATE NO ACTION
) PAGE_COMPRESSED = 1;
CREATE TABLE words (word VARCHAR(20) COLLATE utf8mb4_uca1400_ai_ci PRIMARY KEY) ENGINE = Aria TRANSACTIONAL = 1 ROW_FORMAT = PAGE;
CREATE TABLE years (y INT PRIMARY KEY, price DECIMAL(8, 2) UNSIGNED, doc JSON) PARTITION BY RANGE (y)
  (PARTITION old VALUES LESS THAN (2000), PARTITION new VALUES LESS THAN MAXVALUE);
CREATE OR REPLACE VIEW ranking AS
  SELECT name, rank, rank + 1, RANK() OVER (ORDER BY rank) AS place, JSON_VALUE(settings, '$.a') AS a FROM groups
  WHERE CONVERT(rank USING utf8mb4) <> name;
CREATE OR REPLACE TRIGGER named BEFORE INSERT ON groups FOR EACH ROW SET NEW.rank = NVL(NEW.rank, 1);
CREATE OR REPLACE FUNCTION rank_of(lead UUID, label VARCHAR(9) CHARSET utf8mb4) RETURNS INT READS SQL DATA
  RETURN (SELECT rank FROM groups WHERE id = lead OR name = label);
CREATE OR REPLACE PROCEDURE summary(system JSON)
BEGIN
  DECLARE empty INT DEFAULT 0;
  CREATE OR REPLACE TEMPORARY TABLE found (rank INT, doc JSON, note TEXT DEFAULT 'n');
  INSERT INTO found (rank, doc) SELECT rank + empty, system FROM groups;
  SELECT MAX(rank), MAX(doc), MAX(note) FROM found;
END;
CREATE OR REPLACE EVENT nightly ON SCHEDULE EVERY 1 DAY STARTS '2037-01-01' DO DELETE FROM groups WHERE system;

INSERT INTO groups (id, name, rank, settings, tags) VALUES
  ('123e4567-e89b-12d3-a456-426614174000', 'first', 2, '{"b": 1.50,  "a":2}', '[1 ,2]'),
  ('00000000-0000-0000-0000-000000000000', 'nil', NULL, '{}', NULL),
  ('0190B6C0E1A27000800000000000FF00', 'seventh', 7, '[]', NULL);
INSERT INTO visits (lead, address, legacy) VALUES
  ('123e4567-e89b-12d3-a456-426614174000', '2001:DB8:0:0:1:0:0:1', '10.0.0.0'), (NULL, '::ffff:1.2.3.4', '0.0.0.0'),
  (NULL, '::1.2.3.4', NULL), (NULL, '1:0:2:3:4:5:6:0', NULL), (NULL, '::', NULL), (NULL, '::100', NULL), (NULL, 'fe80::', NULL);
INSERT INTO words VALUES ('Strauß'), ('😀'), ('🥑'), ('padded ');
INSERT INTO years VALUES (1999, 1.5, '1'), (2020, 2, NULL);
