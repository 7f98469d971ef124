-- Only the binlog of the backup has these changes.
UPDATE documents SET embedding = '[-5,0,0]' WHERE id = 700;
DELETE FROM documents WHERE id = 2;
UPDATE members SET day = 9 WHERE id <= 20;
ALTER TABLE members ADD COLUMN city VARCHAR(20) DEFAULT 'Oslo';
INSERT INTO members VALUES (101, 0, 'new@example.com', 1, 'Rome');
