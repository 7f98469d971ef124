-- Schedules that come from variables.
SET time_zone = '+02:00', @at = '2035-05-05 05:05:05', @hours = 3;
CREATE EVENT once ON SCHEDULE AT (@at) + INTERVAL 1 DAY DO SELECT 1;
CREATE EVENT often ON SCHEDULE EVERY @hours HOUR STARTS @at ENDS NOW() + INTERVAL 3000 WEEK DO SELECT 1;
CREATE EVENT changed ON SCHEDULE EVERY 1 DAY DISABLE DO SELECT 1;
ALTER DEFINER = CURRENT_USER EVENT changed ON SCHEDULE AT @at;
SET @past = '2001-01-01';
CREATE EVENT missed ON SCHEDULE AT @past DO SELECT 1;
CREATE PROCEDURE plan(due DATETIME) ALTER EVENT once ON SCHEDULE AT due;

-- ALTER EVENT makes its user the definer.
CREATE EVENT e ON SCHEDULE EVERY 1 DAY DISABLE DO SELECT 1;
ALTER EVENT e COMMENT 'altered';

-- An event is dropped after its only run.
SET timestamp = UNIX_TIMESTAMP() - 5;
CREATE EVENT once ON SCHEDULE AT NOW() DO SELECT 1;
SET timestamp = DEFAULT;
DELIMITER //
CREATE PROCEDURE wait_for_event()
  WHILE EXISTS (SELECT 1 FROM information_schema.events WHERE event_schema = DATABASE()) DO DO SLEEP(0.05); END WHILE//
DELIMITER ;
CALL wait_for_event();

-- Privileges on routines.
CREATE PROCEDURE Work() SELECT 1;
CREATE FUNCTION answer() RETURNS INT DETERMINISTIC RETURN 42;
CREATE USER caller;
GRANT EXECUTE, ALTER ROUTINE ON PROCEDURE Work TO caller WITH GRANT OPTION;
GRANT EXECUTE ON FUNCTION answer TO caller;
REVOKE EXECUTE ON FUNCTION answer FROM caller;
DROP USER caller;

-- CURRENT_USER, which a replica does not have.
CREATE ROLE helping;
GRANT helping TO CURRENT_USER;
REVOKE helping FROM CURRENT_USER();
DROP ROLE helping;

-- Minimal row images contain the columns that a trigger sets.
CREATE TABLE t (id INT PRIMARY KEY, n INT);
CREATE TRIGGER filling BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 7;
SET binlog_row_image = MINIMAL;
INSERT INTO t (id) VALUES (1);

-- Minimal row images of triggers that insert different columns into one table.
CREATE TABLE t (id INT PRIMARY KEY);
CREATE TABLE audit (a INT, b INT);
CREATE TRIGGER one BEFORE INSERT ON t FOR EACH ROW INSERT INTO audit (a) VALUES (1);
CREATE TRIGGER two AFTER INSERT ON t FOR EACH ROW INSERT INTO audit (b) VALUES (2);
SET binlog_row_image = MINIMAL;
INSERT INTO t (id) VALUES (1);

-- RETURNING, also in procedures and events.
CREATE TABLE t (id INT AUTO_INCREMENT PRIMARY KEY, n INT);
SET binlog_rows_query_log_events = ON;
INSERT INTO t (n) VALUES (1), (2), (3) RETURNING *;
UPDATE t SET n = n + 1 RETURNING id, n;
DELETE FROM t WHERE id = 1 RETURNING n;
DELIMITER //
CREATE PROCEDURE take() BEGIN
  DO '/*T!', '/*!';
  REPLACE INTO t SELECT 7, 7 RETURNING t.*, -- The note follows.
    'a; /* b' AS note;
  DELETE FROM t ORDER BY id LIMIT 1 RETURNING *;
END//
DELIMITER ;
CALL take();
CREATE EVENT cleaning ON SCHEDULE EVERY 1 DAY DISABLE DO DELETE FROM t RETURNING id;
ALTER EVENT cleaning DO /*!50106 UPDATE t SET n = 0 RETURNING n */;
