/** What the source does not show or the target cannot recompute is still copied, and the comparison misses no damage. */

import assert from 'node:assert/strict';
import type { Server } from '../dumps/programs.ts';
import { migrate } from './bad-input.ts';
import { rowsOf, type Source, type Target, withServer } from './servers.ts';

const TABLES = `USE edges; SET GLOBAL time_zone = '+09:00', GLOBAL show_gipk_in_create_table_and_information_schema = OFF;
  CREATE TABLE moods (e ENUM('🙂', 'it''s?', '🙁'), s SET('a', '🎉'), f FLOAT DEFAULT 1.2345678);
  INSERT INTO moods (e) VALUES ('🙂');
  CREATE TABLE visits (at TIMESTAMP, wall DATETIME, j JSON, hour INT AS (HOUR(at)) STORED, CHECK (at = wall));
  SET time_zone = '-08:00'; INSERT INTO visits (at, wall) VALUES ('2026-01-01 20:00', '2026-01-01 20:00');
  SET time_zone = '+09:00'; INSERT INTO visits (at, wall, j) VALUES ('2026-01-01 03:00', '2026-01-01 03:00', JSON_ARRAY(1.50));
  CREATE TABLE days (at TIMESTAMP, hour INT AS (HOUR(at)), KEY ((DATE(at)))); INSERT INTO days (at) VALUES ('2026-01-01 01:00');
  INSERT INTO numbers (f, d) VALUES (-1.23e-11, -0.00001234567890123456);
  CREATE TABLE areas (g POLYGON, area DOUBLE AS (ST_Area(g)) STORED);
  INSERT INTO areas (g) VALUES (ST_GeomFromText('POLYGON((0 0, 0 9, 7 7, 0 0))', 4326));
  SET sql_generate_invisible_primary_key = ON; CREATE TABLE pairs (a BIGINT, b BIGINT)`;
/** These reach the target as they were written, and not as the source shows them. */
const LATER_CHANGES = `INSERT INTO moods (e, s) VALUES ('🙁', '🎉'); INSERT INTO pairs VALUES (5, 6);
  CREATE VIEW totals AS SELECT p.id, COUNT(*) n, SUM(IF(v BETWEEN 1 AND 2, -v, 0)) s FROM parted p LEFT JOIN ticks USING (id)
    WHERE note NOT LIKE 'é%' OR NOT v IN (SELECT a FROM keyless) AND v != 3 GROUP BY 1 HAVING n > 0 ORDER BY 2 DESC;
  create trigger edges.early before insert on edges.ticks for each row precedes second_by_name set @a = 1;
  CREATE TABLE western (a CHAR(2), b CHAR(3) AS (CONCAT(a, 'é'))) CHARSET latin1; ALTER TABLE western ADD c INT;
  CREATE USER admin; GRANT ALL ON *.* TO admin WITH GRANT OPTION; GRANT ALL ON edges.* TO admin`;
const QUERIES = [
  'SELECT e, s, DEFAULT(f) + 0e0 FROM moods ORDER BY e',
  'SELECT * FROM visits ORDER BY at',
  "SELECT * FROM days WHERE DATE(at) = '2026-01-01'",
  'SELECT area FROM areas',
  'SELECT * FROM pairs',
];
/** Changes of the target, each with what the comparison must report. */
const DAMAGE: Readonly<Record<string, RegExp>> = {
  'ALTER TABLE `nothing` DROP KEY id, ADD KEY (id)': /edges\.nothing: only the source has UNIQUE KEY/,
  'ALTER TABLE computed ADD FOREIGN KEY (id) REFERENCES times (id)': /edges\.computed: only the target has CONSTRAINT/,
  'ALTER TABLE keyless ALTER a SET DEFAULT 1': /edges\.keyless: only the source has column 1/,
  'ALTER DATABASE `odd é_db` COLLATE latin1_bin': /database odd é_db has the collation/,
  'ALTER VIEW a_outer AS SELECT twice FROM z_inner': /view edges\.a_outer has another definition/,
  'ALTER FUNCTION doubled SQL SECURITY INVOKER': /function edges\.doubled has another definition/,
  'ALTER EVENT nightly DO DO 1': /event edges\.nightly has another definition/,
  'DROP TRIGGER early; CREATE TRIGGER early BEFORE INSERT ON ticks FOR EACH ROW SET @a = 2':
    /trigger edges\.early has another/,
  'DROP USER old@localhost': /account old@localhost is missing/,
  "ALTER USER admin IDENTIFIED BY 'other'": /account admin@% has another password/,
  'REVOKE UPDATE (v) ON parted FROM app': /account app@% lacks UPDATE \(`v`\)/,
  'GRANT writer TO mover': /account mover@% has the role writer@% only on the target/,
};

async function noticeDamage(shoal: Server): Promise<void> {
  await shoal.connection.query(`SET sql_log_bin = 0; ${Object.keys(DAMAGE).join('; ')}`);
  const report = await migrate(shoal).expect(1);
  for (const pattern of Object.values(DAMAGE)) assert.match(report, pattern);
  await migrate(shoal, '--resync').expect(0);
  await shoal.connection.query(`DELETE FROM moods; ALTER TABLE moods MODIFY e ENUM('🙁', 'it''s?', '🙂');
    INSERT INTO moods (e, s) VALUES (1, NULL), (3, 2)`);
  assert.match(await migrate(shoal).expect(1), /edges\.moods has different checksums/);
}

/** The target must run in another system time zone than the source. */
export function copyAndCompareExactly(source: Source, target: Target): Promise<void> {
  return withServer(target.port, async (shoal) => {
    await source.connection.query(`SET NAMES utf8mb4; ${TABLES}`);
    const refusal = await migrate(shoal, source.url).expect(1);
    assert.match(
      refusal,
      /the system time zone is [\s\S]*edges\.moods: the source shows members of the column e as '\?'/,
    );
    await source.connection.query('GRANT CREATE TEMPORARY TABLES ON *.* TO mover');
    await migrate(shoal, source.url).expect(0);
    await source.connection.query(LATER_CHANGES);
    await migrate(shoal).expect(0);
    await shoal.connection.query("USE edges; SET NAMES utf8mb4, time_zone = '+09:00'; ADMIN CHECK TABLE days");
    for (const sql of QUERIES) assert.deepEqual(await rowsOf(shoal, sql), await rowsOf(source, sql), sql);
    await noticeDamage(shoal);
  });
}
