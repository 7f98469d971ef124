-- Databases, partitioned tables and views as mysqldump writes them.
CREATE DATABASE /*!32312 IF NOT EXISTS*/ $OTHER /*!40100 DEFAULT CHARACTER SET latin1 */ /*!80016 DEFAULT ENCRYPTION='N' */;
CREATE TABLE sale (day INT) ENGINE=InnoDB
/*!50100 PARTITION BY RANGE (day) (PARTITION early VALUES LESS THAN (7) ENGINE = InnoDB) */;
/*!40000 ALTER TABLE sale DISABLE KEYS */;
/*!50001 CREATE VIEW days AS SELECT 1 AS day*/;
/*!50001 DROP VIEW IF EXISTS days*/;
/*!50001 CREATE ALGORITHM=MERGE */ /*!50013 DEFINER=root@localhost SQL SECURITY INVOKER */
/*!50001 VIEW days AS select day from sale */ /*!50002 WITH CASCADED CHECK OPTION */;

-- Statements that begin or end inside a versioned comment.
CREATE TABLE t (id INT PRIMARY KEY, note VARCHAR(9) DEFAULT '*/');
ALTER TABLE t ADD secret INT /*!80023 INVISIBLE */;
/*!50000 CREATE INDEX by_note */ ON t (note) /*!80000 INVISIBLE*/;
/*!50000 ANALYZE */ TABLE /*!50000 t */;
CREATE TRIGGER noted BEFORE INSERT ON t FOR EACH ROW SET NEW.note = 'a' /*!50003 , NEW.secret = 1 */;
CREATE VIEW v AS /*!50001 SELECT 2 */ * /* times */ 3 AS six;
CREATE ROLE /*!80000 commented */;
/*!80000 DROP ROLE */ commented;
INSERT INTO t (id) VALUES (1);
