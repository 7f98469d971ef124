/** The shapes that grow a definition, a stored program, or the number of objects in a schema. */

import { after, each, endless, linear, list, nested, partitioned, refused, type Shape, wide } from './shape.ts';

const create = (elements: string): string => `CREATE TABLE x (${elements})`;
const tables = (count: number): string[] => each(count, 'CREATE TABLE x# (a INT)');
const ranges = (count: number): string => list(count, 'PARTITION q# VALUES LESS THAN (§)');
const called = (body: string): string[] => [`CREATE PROCEDURE p() BEGIN ${body} END`, 'CALL p()'];

const TABLES: readonly Shape[] = [
  linear('columns', 4_000, (n) => create(list(n, 'c# TINYINT DEFAULT 1'))),
  linear('generated columns', 2_000, (n) => [
    create(`c0 INT, ${list(n, 'c§ INT AS (c0 + #)')}`),
    'INSERT INTO x (c0) VALUES (1)',
    'SELECT * FROM x',
  ]),
  linear('chain of generated columns', 500, (n) => [
    create(`c0 INT, ${list(n, 'c§ INT AS (c# + 1)')}`),
    'INSERT INTO x (c0) VALUES (1)',
    'SELECT * FROM x',
  ]),
  linear('default expressions', 2_000, (n) => [create(list(n, 'c# INT DEFAULT (1 + #)')), 'INSERT INTO x VALUES ()']),
  linear('options of a column', 50_000, (n) => create(`a INT ${list(n, 'NOT NULL', ' ')}`)),
  linear('options of a table', 50_000, (n) => `${create('a INT')} ${list(n, "COMMENT '#'")}`),
  linear('checks', 5_000, (n) => [create(`a INT, ${list(n, 'CHECK (a <> -§)')}`), 'INSERT INTO x VALUES (1)']),
  linear('foreign keys', 2_000, (n) => [
    create(`a INT, KEY (a), ${list(n, 'FOREIGN KEY (a) REFERENCES o (id)')}`),
    'INSERT INTO x VALUES (1)',
  ]),
  linear('ENUM members', 60_000, (n) => [
    create(`a ENUM(${list(n, "'m#'")})`),
    `INSERT INTO x VALUES ${list(n / 10, "('M§')")}`,
  ]),
  linear('changed ENUM members', 20_000, (n) =>
    after(
      [create(`a ENUM(${list(n, "'m#'")})`), `INSERT INTO x VALUES ${list(n, '(§)')}`],
      `ALTER TABLE x MODIFY a ENUM('new', ${list(n, "'m#'")})`,
    ),
  ),
  linear('compared ENUM members', 20_000, (n) =>
    after(create(`a ENUM(${list(n, "'m#'")}), KEY (a)`), `SELECT * FROM x WHERE a IN (${list(n, "'m#'")})`),
  ),
  linear('range partitions', 8_000, (n) => `${create('a INT')} PARTITION BY RANGE (a) (${ranges(n)})`),
  linear(
    'list partitions',
    8_000,
    (n) => `${create('a INT')} PARTITION BY LIST (a) (${list(n, 'PARTITION q# VALUES IN (#)')})`,
  ),
  linear('values of a partition', 30_000, (n) => [
    `${create('a CHAR(9)')} PARTITION BY LIST COLUMNS (a) (PARTITION q VALUES IN (${list(n, "'#'")}))`,
    `INSERT INTO x VALUES ${list(n, "('#')")}`,
  ]),
  linear(
    'subpartitions',
    4_000,
    (n) =>
      `${create('a INT')} PARTITION BY LIST (a) SUBPARTITION BY HASH (a) (PARTITION q VALUES IN (1) (${list(n, 'SUBPARTITION s#')}))`,
  ),
  linear('columns of CREATE SELECT', 4_000, (n) => after(wide(n), 'CREATE TABLE x SELECT * FROM w')),
  linear('columns of SHOW', 4_000, (n) =>
    after(wide(n), ['SHOW CREATE TABLE w', 'SHOW FULL COLUMNS FROM w', 'CREATE TABLE x LIKE w']),
  ),
  linear('columns of a view', 4_000, (n) =>
    after(wide(n), [`CREATE VIEW v (${list(n, 'd#')}) AS SELECT * FROM w`, 'SELECT * FROM v', 'UPDATE v SET d1 = 2']),
  ),
  linear('ADD COLUMN', 4_000, (n) => `ALTER TABLE o ${list(n, 'ADD c# TINYINT')}`),
  linear('ADD COLUMN FIRST', 4_000, (n) => `ALTER TABLE o ${list(n, 'ADD c# TINYINT FIRST')}`),
  linear('DROP COLUMN', 4_000, (n) => after(wide(n + 1), `ALTER TABLE w ${list(n, 'DROP c#')}`)),
  linear('MODIFY COLUMN', 4_000, (n) => after(wide(n), `ALTER TABLE w ${list(n, 'MODIFY c# SMALLINT')}`)),
  linear('RENAME COLUMN', 4_000, (n) => after(wide(n), `ALTER TABLE w ${list(n, 'RENAME COLUMN c# TO d#')}`)),
  linear('SET DEFAULT', 4_000, (n) => after(wide(n), `ALTER TABLE w ${list(n, 'ALTER c# SET DEFAULT 1')}`)),
  linear('ADD CHECK', 4_000, (n) => `ALTER TABLE o ${list(n, 'ADD CHECK (a <> -§)')}`),
  linear('options of ALTER TABLE', 20_000, (n) => `ALTER TABLE o ${list(n, "COMMENT '#'")}`),
  linear('ADD PARTITION', 4_000, (n) =>
    after(
      `${create('a INT')} PARTITION BY RANGE (a) (PARTITION q VALUES LESS THAN (0))`,
      `ALTER TABLE x ADD PARTITION (${ranges(n)})`,
    ),
  ),
  linear('DROP PARTITION', 4_000, (n) => after(partitioned(n + 1), `ALTER TABLE p DROP PARTITION ${list(n, 'p#')}`)),
  linear('TRUNCATE PARTITION', 4_000, (n) =>
    after(partitioned(n), `ALTER TABLE p TRUNCATE PARTITION ${list(n, 'p#')}`),
  ),
  linear('REORGANIZE PARTITION', 2_000, (n) =>
    after(partitioned(n), `ALTER TABLE p REORGANIZE PARTITION ${list(n, 'p#')} INTO (${ranges(n)})`),
  ),
  linear('ANALYZE of partitions', 2_000, (n) => after(partitioned(n), 'ANALYZE TABLE p')),
  linear('histograms', 2_000, (n) => after(wide(n), `ANALYZE TABLE w UPDATE HISTOGRAM ON ${list(n, 'c#')}`)),
  refused('columns', 50_000, 1117, (n) => create(list(n, 'c# INT'))),
  refused('added columns', 20_000, 1117, (n) => `ALTER TABLE o ${list(n, 'ADD c# INT')}`),
  refused('selected columns', 35_000, 1117, (n) => `CREATE TABLE x SELECT ${list(n, '1 c#')}`),
  refused('columns of a view', 35_000, 1117, (n) => `CREATE VIEW v AS SELECT ${list(n, '1 c#')}`),
  refused('indexes', 20_000, 1069, (n) => create(`a INT, ${list(n, 'KEY (a)')}`)),
  refused('added indexes', 20_000, 1069, (n) => `ALTER TABLE o ${list(n, 'ADD KEY (a)')}`),
  refused('key parts', 50_000, 1070, (n) => `CREATE INDEX i ON o (${list(n, '(a + #)')})`),
  refused('partitions', 50_000, 1499, (n) => `${create('a INT')} PARTITION BY RANGE (a) (${ranges(n)})`),
  refused('ENUM members', 100_000, 3504, (n) => create(`a ENUM(${list(n, "'m#'")})`)),
  refused('foreign keys', 20_000, 1069, (n) => create(`a INT, ${list(n, 'FOREIGN KEY (a) REFERENCES o (id)')}`)),
  refused('columns of a foreign key', 50_000, 1070, (n) =>
    create(`a INT, FOREIGN KEY (${list(n, 'a')}) REFERENCES o (${list(n, 'id')})`),
  ),
  refused('partitioning columns', 50_000, 1655, (n) => `${create('a INT')} PARTITION BY KEY (${list(n, 'a')})`),
  refused('added partitions', 50_000, 1499, (n) =>
    after(partitioned(1), `ALTER TABLE p ADD PARTITION (${list(n, 'PARTITION q# VALUES LESS THAN (§0)')})`),
  ),
  linear('huge number of checks', 30_000, (n) => create(`a INT, ${list(n, 'CHECK (a <> -§)')}`)),
  linear('huge check', 50_000, (n) => [
    create(`a INT CHECK (${list(n, 'a = #', ' OR ')})`),
    'INSERT INTO x VALUES (1)',
  ]),
  linear('huge view', 50_000, (n) => [
    `CREATE VIEW v AS SELECT a FROM o WHERE ${list(n, 'a = #', ' OR ')}`,
    'SELECT * FROM v',
  ]),
  linear('DROP CHECK', 4_000, (n) =>
    after(create(`a INT, ${list(n, 'CONSTRAINT k# CHECK (a <> #)')}`), `ALTER TABLE x ${list(n, 'DROP CHECK k#')}`),
  ),
  linear('DROP COLUMN with checks', 2_000, (n) =>
    after(create(`a INT, ${list(n, 'c# INT CHECK (c# > 0)')}`), `ALTER TABLE x ${list(n, 'DROP c#')}`),
  ),
  linear(
    'repeated clauses',
    30_000,
    (n) => `ALTER TABLE o ${list(n, 'ADD IF NOT EXISTS a INT, ALTER a SET DEFAULT #')}`,
  ),
  linear('ORDER BY of ALTER TABLE', 20_000, (n) => `ALTER TABLE o ORDER BY ${list(n, 'a')}`),
  linear('unnamed columns of a view', 4_000, (n) => `CREATE VIEW v AS SELECT ${list(n, '1')}`),
  refused('SET members', 50_000, 1097, (n) => create(`a SET(${list(n, "'m#'")})`)),
];

const SCHEMAS: readonly Shape[] = [
  linear('tables', 500, tables),
  linear('DROP TABLE', 500, (n) => after(tables(n), `DROP TABLE ${list(n, 'x#')}`)),
  linear('DROP of missing tables', 20_000, (n) => [
    `DROP TABLE IF EXISTS ${list(n, 'x#')}`,
    `DROP VIEW IF EXISTS ${list(n, 'x#')}`,
  ]),
  linear('RENAME TABLE', 500, (n) => after(tables(n), `RENAME TABLE ${list(n, 'x# TO y#')}`)),
  linear('chain of renames', 2_000, (n) => after(tables(1), `RENAME TABLE ${list(n, 'x# TO x§')}`)),
  linear('LOCK TABLES', 10_000, (n) => [`LOCK TABLES ${list(n, 'o t# READ')}`, 'UNLOCK TABLES']),
  linear('maintained tables', 5_000, (n) =>
    ['CHECK', 'CHECKSUM', 'FLUSH'].map((verb) => `${verb} TABLE ${list(n, 'x#')}`),
  ),
  linear('dependent views', 300, (n) =>
    after(each(n, 'CREATE VIEW v# AS SELECT a FROM o'), 'ALTER TABLE o MODIFY a BIGINT'),
  ),
  linear('tables in information_schema', 500, (n) =>
    after(
      tables(n),
      ['TABLES', 'COLUMNS', 'STATISTICS'].map((name) => `SELECT * FROM information_schema.${name}`),
    ),
  ),
  linear('ADMIN CHECK TABLE', 2_000, (n) => `ADMIN CHECKSUM TABLE ${list(n, 'o')}`),
  linear('child tables', 300, (n) =>
    after(each(n, 'CREATE TABLE x# (a INT, FOREIGN KEY (a) REFERENCES o (id) ON DELETE CASCADE)'), 'DELETE FROM o'),
  ),
  linear('triggers', 300, (n) =>
    after(each(n, 'CREATE TRIGGER g# BEFORE UPDATE ON o FOR EACH ROW SET NEW.a = #'), 'UPDATE o SET a = 2'),
  ),
  linear('chain of views', 30, (n) =>
    after(
      ['CREATE VIEW v0 AS SELECT a FROM o', ...each(n, 'CREATE VIEW v§ AS SELECT a FROM v# WHERE a > 0')],
      `SELECT * FROM v${n}`,
    ),
  ),
];

const PROGRAMS: readonly Shape[] = [
  linear('parameters of a procedure', 10_000, (n) => [
    `CREATE PROCEDURE p(${list(n, 'v# INT')}) DO v0`,
    `CALL p(${list(n, '#')})`,
  ]),
  linear('parameters of a function', 10_000, (n) => [
    `CREATE FUNCTION f(${list(n, 'v# INT')}) RETURNS INT NO SQL RETURN v0`,
    `SELECT f(${list(n, '#')})`,
  ]),
  linear('statements of a procedure', 10_000, (n) => called(list(n, 'SET @v = #;', ' '))),
  linear('declared variables', 5_000, (n) =>
    called(`${list(n, 'DECLARE v# INT DEFAULT #;', ' ')} ${list(n, 'SET v# = v# + 1;', ' ')}`),
  ),
  linear('conditions and handlers', 5_000, (n) =>
    called(`${list(n, 'DECLARE c# CONDITION FOR §;', ' ')} ${list(n, 'DECLARE EXIT HANDLER FOR c# DO 1;', ' ')}`),
  ),
  linear('cursors', 5_000, (n) => called(list(n, 'DECLARE c# CURSOR FOR SELECT #;', ' '))),
  linear('targets of FETCH', 4_000, (n) =>
    called(
      `DECLARE ${list(n, 'v#')} INT; DECLARE c CURSOR FOR SELECT ${list(n, '#')}; OPEN c; FETCH c INTO ${list(n, 'v#')};`,
    ),
  ),
  linear('branches of IF', 10_000, (n) =>
    called(`IF 0 THEN DO 0; ${list(n, 'ELSEIF @v = # THEN DO #;', ' ')} END IF;`),
  ),
  linear('branches of CASE', 10_000, (n) =>
    called(`CASE -1 ${list(n, 'WHEN # THEN DO #;', ' ')} ELSE DO 0; END CASE;`),
  ),
  linear('huge procedure', 50_000, (n) => called(list(n, 'SET @v = #;', ' '))),
  linear('nested blocks', 200, (n) => called(nested(n, 'l#: BEGIN DECLARE v# INT; ', 'DO v0;', ' END;'))),
  linear('calls of a function', 500, (n) =>
    after('CREATE FUNCTION f(v INT) RETURNS INT NO SQL RETURN v', `SELECT ${list(n, 'f(a + #)')} FROM o`),
  ),
  endless('loop', 1, () =>
    after('CREATE FUNCTION f() RETURNS INT NO SQL BEGIN LOOP SET @v = 1; END LOOP; RETURN 1; END', 'SELECT f()'),
  ),
];

export const DEFINITIONS: readonly Shape[] = [...TABLES, ...SCHEMAS, ...PROGRAMS];
