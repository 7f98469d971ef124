/** The statements with global indexes and BATCH that a Shoal source runs. It must accept all of them. */

import { SeededRandom } from '../../../base/index.ts';
import { GlobalIndexWorkload, KEY_LAYOUTS } from '../../support/global-index-workload.ts';

const SEEDS_PER_LARGE_TABLE = 5;
const SERIES_PER_PART = 3;
const ROW_CHANGES_PER_SERIES = 4;

/** Each statement has a form of its own in the binlog. */
const KEY_CHANGES = [
  'CREATE TABLE IF NOT EXISTS keyed (a INT, b INT UNIQUE GLOBAL, p INT) PARTITION BY HASH (p) PARTITIONS 2',
  'INSERT INTO keyed VALUES (1, 1, 1), (2, 2, 2)',
  'ALTER TABLE keyed ADD PRIMARY KEY (a) NONCLUSTERED GLOBAL',
  'CREATE UNIQUE INDEX ab ON keyed (a, b) GLOBAL',
  'CREATE TABLE loose (a INT PRIMARY KEY, b INT UNIQUE, p INT, UNIQUE ab (a, b))',
  'INSERT INTO loose VALUES (4, 4, 4)',
  'ALTER TABLE keyed EXCHANGE PARTITION p0 WITH TABLE loose',
  'ALTER TABLE keyed ADD c INT UNIQUE GLOBAL, DROP CONSTRAINT b, ADD KEY (b) GLOBAL',
  'DROP INDEX `PRIMARY` ON keyed',
  'ALTER TABLE keyed MODIFY b INT PRIMARY KEY GLOBAL',
  'ALTER TABLE keyed RENAME KEY c TO d PARTITION BY HASH (a) PARTITIONS 3 UPDATE INDEXES (ab LOCAL)',
  'DROP TABLE keyed',
  'FLASHBACK TABLE keyed',
  'UPDATE keyed SET a = a + 1',
  'CREATE TABLE wide (a INT PRIMARY KEY GLOBAL, b INT, p INT NOT NULL) PARTITION BY HASH (p) PARTITIONS 2',
  'INSERT INTO wide VALUES (1, 1, 1), (2, 2, 2)',
  'CREATE TABLE narrow (a INT PRIMARY KEY, b INT, p INT NOT NULL) SELECT 4 a, 4 b, 4 p',
  'ALTER TABLE wide EXCHANGE PARTITION p0 WITH TABLE narrow',
  'ALTER TABLE wide MODIFY p INT',
  'INSERT INTO wide VALUES (5, 5, NULL)',
  'UPDATE wide SET p = a + 1',
  'ALTER TABLE wide MODIFY p INT NOT NULL FIRST',
  'CREATE TABLE wide_copy LIKE wide',
  'ALTER TABLE wide_copy DROP a',
  'INSERT INTO wide_copy VALUES (1, 1), (1, 2)',
  'ALTER TABLE wide MODIFY b INT NOT NULL PARTITION BY KEY (b, p) PARTITIONS 2',
  'UPDATE wide SET b = b + 1',
  'DELETE FROM wide WHERE a = 4',
  'ALTER TABLE wide REMOVE PARTITIONING',
];

export function globalIndexStatements(database: string, seed: number, part: 'begin' | 'finish'): readonly string[] {
  const random = new SeededRandom(2 * seed + Number(part === 'finish'));
  const rows = seed % SEEDS_PER_LARGE_TABLE === 0 ? 1100 : 24;
  const workload = new GlobalIndexWorkload(database, KEY_LAYOUTS[seed % KEY_LAYOUTS.length] as string, rows);
  const series = workload.schemaChanges();
  const statements = [...(part === 'begin' ? workload.create() : KEY_CHANGES)];
  for (let i = 0; i < SERIES_PER_PART; i++) {
    statements.push(...(series[random.below(series.length)] ?? []));
    for (let j = 0; j < ROW_CHANGES_PER_SERIES; j++) statements.push(...workload.rowChange(random));
  }
  const size = 1 + random.below(rows);
  return [
    ...statements,
    `CREATE PROCEDURE move_${part}(n INT) BATCH ON code LIMIT n UPDATE member SET day = day + 9 WHERE day >= 0`,
    `CALL move_${part}(${size})`,
    `BATCH ON tag LIMIT ${size} DELETE FROM member WHERE id % 7 = ${random.below(7)}`,
    `BATCH LIMIT ${size} INSERT IGNORE INTO member SELECT * FROM twin WHERE id % 2`,
  ];
}

/** MySQL has other indexes in place of global ones, so only the columns and rows of such a table can be compared. */
export function withoutGlobalIndexes(contents: ReadonlyMap<string, string>): Map<string, string> {
  return new Map([...contents].filter(([, text]) => !text.includes('/*T![global_index]')));
}
