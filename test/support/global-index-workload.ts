/**
 * Random statements for a partitioned table with global indexes, `member`. Its unpartitioned twin gets the same row
 * changes. Rows with a negative `day` are not in the twin, and are the ones that partition changes remove.
 */

import type { SeededRandom } from '../../base/index.ts';

export const KEY_LAYOUTS = ['PRIMARY KEY (id) GLOBAL', 'PRIMARY KEY (id, day), UNIQUE by_id (id) GLOBAL'] as const;

/** A transaction changes only the ids and codes of one owner, whom it locks, so both tables see the same order. */
const OWNERS = 8;
const DAYS = 30;
const OLD = 'PARTITION old VALUES LESS THAN (0)';
const partitionsAt = (day: number): string =>
  `PARTITION low VALUES LESS THAN (${day}), PARTITION high VALUES LESS THAN MAXVALUE`;
const PARTITIONING = `PARTITION BY RANGE (day) (${OLD}, ${partitionsAt(15)})`;

export class GlobalIndexWorkload {
  readonly #database: string;
  readonly #keys: string;
  readonly #rows: number;

  /** Changes run online if `rows` is at least 1,000. */
  constructor(database: string, keys: string, rows: number) {
    this.#database = database;
    this.#keys = keys;
    this.#rows = rows;
  }

  create(): readonly string[] {
    const d = this.#database;
    const body = `(id INT NOT NULL, day INT NOT NULL, code VARCHAR(12), tag INT, ${this.#keys}, UNIQUE by_code (code) GLOBAL, KEY by_tag (tag) GLOBAL)`;
    const rows = Array.from({ length: this.#rows }, (_, i) => `(${i}, ${i % DAYS}, 'c${i}', ${i % 50})`);
    return [
      `CREATE TABLE ${d}.member ${body} ${PARTITIONING}`,
      ...['twin', 'spare'].map((name) => `CREATE TABLE ${d}.${name} ${body}`),
      ...['member', 'twin'].map((name) => `INSERT INTO ${d}.${name} VALUES ${rows}`),
      `CREATE TABLE ${d}.owner (id INT PRIMARY KEY)`,
      `INSERT INTO ${d}.owner VALUES ${Array.from({ length: OWNERS }, (_, i) => `(${i})`)}`,
    ];
  }

  /** Returns the statements of one transaction. */
  rowChange(random: SeededRandom): readonly string[] {
    const owner = random.below(OWNERS);
    const [id, other] = [0, 1].map(() => owner + OWNERS * random.below(Math.ceil(this.#rows / OWNERS) + 2));
    const [day, tag] = [random.below(DAYS), random.below(50)];
    const row = `(${id}, ${day}, ${random.below(6) === 0 ? 'NULL' : `'C${other}'`}, ${tag})`;
    const changes = [
      `REPLACE INTO $ VALUES ${row}`,
      `INSERT IGNORE INTO $ VALUES ${row}`,
      `INSERT INTO $ VALUES ${row} ON DUPLICATE KEY UPDATE day = ${day}`,
      `UPDATE $ SET day = ${day} WHERE code = 'c${other}'`,
      `UPDATE IGNORE $ SET code = 'c${other}', day = ${day} WHERE id = ${id}`,
      `UPDATE $ SET tag = ${tag} WHERE id IN (${id}, ${other})`,
      `DELETE FROM $ WHERE code = 'c${other}'`,
    ];
    const change = changes[random.below(changes.length)] as string;
    const d = this.#database;
    return [
      `SELECT * FROM ${d}.owner WHERE id = ${owner} FOR UPDATE`,
      change.replace('$', `${d}.member`),
      change.replace('$', `${d}.twin`),
    ];
  }

  /** Returns series of statements. Each one leaves the definition as it found it. */
  schemaChanges(): readonly (readonly string[])[] {
    const d = this.#database;
    const alter = (action: string): string => `ALTER TABLE ${d}.member ${action}`;
    const fill = `INSERT IGNORE INTO ${d}.member VALUES ${Array.from({ length: this.#rows }, (_, i) => `(${-1 - i}, -1, 'old${i}', ${i % 50})`)}`;
    const key = this.#keys.includes('by_id') ? 'by_id' : '`PRIMARY`';
    const global = `UPDATE INDEXES (${key} GLOBAL, by_code GLOBAL, by_tag GLOBAL)`;
    return [
      [10, 15].map((day) => alter(`REORGANIZE PARTITION low, high INTO (${partitionsAt(day)})`)),
      [fill, alter('TRUNCATE PARTITION old')],
      [fill, ...[0, 1].map(() => alter(`EXCHANGE PARTITION old WITH TABLE ${d}.spare`))],
      [
        fill,
        alter('DROP PARTITION old'),
        alter(`REORGANIZE PARTITION low INTO (${OLD}, PARTITION low VALUES LESS THAN (15))`),
      ],
      [alter('ADD UNIQUE pair (tag, id) GLOBAL, ADD KEY own (tag, day)'), alter('DROP KEY pair, DROP KEY own')],
      [alter('MODIFY tag INT UNSIGNED'), alter('MODIFY tag INT')],
      [alter('REMOVE PARTITIONING'), alter(`${PARTITIONING} ${global}`)],
      [
        alter(`PARTITION BY HASH (day) PARTITIONS 3 ${global}`),
        alter('COALESCE PARTITION 1'),
        alter(`${PARTITIONING} ${global}`),
      ],
    ];
  }

  /** Returns statements that fail or return rows if the indexes, the table and its twin disagree. */
  checks(): readonly string[] {
    const d = this.#database;
    const sum = (from: string): string =>
      `(SELECT CONCAT(COUNT(*), ' ', SUM(CRC32(CONCAT_WS(',', id, day, code, tag)))) FROM ${d}.${from} WHERE day >= 0)`;
    const hints = ['USE INDEX ()', 'FORCE INDEX (by_code)', 'FORCE INDEX (by_tag)'];
    return [
      `ADMIN CHECK TABLE ${d}.member, ${d}.spare`,
      ...hints.map(
        (hint) =>
          `SELECT 'member differs from its twin with ${hint}' WHERE NOT ${sum(`member ${hint}`)} <=> ${sum('twin')}`,
      ),
    ];
  }
}
