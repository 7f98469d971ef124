-- Stored programs that name system tables or variables that only Shoal has
CREATE TABLE t (id INT);
CREATE PROCEDURE ready() SELECT MIN(available) FROM information_schema.tiflash_replica;
CREATE PROCEDURE described() SHOW COLUMNS FROM INFORMATION_SCHEMA.DDL_JOBS;
CREATE FUNCTION jobs() RETURNS INT READS SQL DATA RETURN (SELECT COUNT(*) FROM information_schema.ddl_jobs);
CREATE TRIGGER noted BEFORE INSERT ON t FOR EACH ROW SET @format = @@shoal_vector_format;
CREATE PROCEDURE stale() SET tidb_read_staleness = -5;
CREATE EVENT e ON SCHEDULE AT '2037-01-01 00:00:00' DO SELECT 1;
ALTER EVENT e DO INSERT INTO t SELECT 1 FROM information_schema.recycle_bin;
CREATE PROCEDURE local_name(tidb_count INT) SET tidb_count = 1;
CREATE PROCEDURE unresolved() SELECT tidb_placement_policy_name FROM mysql.tidb_ttl_table_status, information_schema.tables;

-- Views of system tables and columns that only Shoal has
CREATE TABLE t (id INT, name INT);
CREATE VIEW a AS SELECT 1 FROM t WHERE EXISTS (SELECT 1 FROM information_schema.cluster_info);
CREATE VIEW b AS SELECT 1 FROM mysql.tidb_ttl_table_status;
CREATE VIEW c AS SELECT x.tidb_placement_policy_name FROM information_schema.tables x;
CREATE VIEW d AS SELECT column_name FROM information_schema.columns WHERE vector_format = 'TEXT';
CREATE VIEW e AS SELECT _tidb_rowid r FROM t;
CREATE VIEW f AS SELECT t.name FROM t, information_schema.resource_groups;

-- Stored programs with statements and clauses that only Shoal has
CREATE EVENT nightly ON SCHEDULE AT '2037-01-01 00:00:00' DO BACKUP DATABASE * TO 'local:///backup';
CREATE PROCEDURE a() ADMIN CHECK TABLE t;
CREATE PROCEDURE b() SELECT * FROM t AS OF TIMESTAMP NOW();
CREATE PROCEDURE c() ALTER TABLE t SET TIFLASH REPLICA 1;
CREATE PROCEDURE d() CREATE TABLE t (id INT) AUTO_ID_CACHE = 1;
CREATE PROCEDURE e() SHOW TABLE t REGIONS;
CREATE PROCEDURE f() FLASHBACK TABLE t;
CREATE PROCEDURE g() CHECK TABLE t;
CREATE PROCEDURE h() CREATE RESOURCE GROUP r RU_PER_SEC = 1;
CREATE EVENT i ON SCHEDULE AT '2037-01-01 00:00:00' DO SELECT 1;
ALTER EVENT i DO SELECT /*T! 1 */ FROM t;
