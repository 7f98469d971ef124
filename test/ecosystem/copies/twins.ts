/**
 * Two tables that reach one definition through different histories of DDL, so that their column ids, hidden columns and
 * stored rows differ. Rows are then exchanged and copied between them. The source must accept every statement.
 */

import assert from 'node:assert/strict';
import { Choices } from '../../fuzz/choices.ts';
import { CONTROL_STRINGS } from './columns.ts';

interface TwinColumn {
  readonly name: string;
  readonly type: string;
  /** A type that MODIFY can change to `type`. */
  readonly earlierType?: string;
  /** A generated column has none. */
  readonly values: readonly string[];
  readonly keyParts: readonly string[];
}

interface TwinIndex {
  readonly name: string;
  readonly column: TwinColumn;
  readonly parts: string;
  readonly isUnique: boolean;
  readonly isGlobal: boolean;
}

/** Runs a statement on the source, and returns its rows. */
export type RunSql = (sql: string) => Promise<unknown>;

const [WHOLE, PIECE] = ['twin_whole', 'twin_piece'];
const TEXTS = ["'Ann@x'", "'Oslo'", 'NULL', ...CONTROL_STRINGS];
const ROWS_PER_INSERT = 4;

/** Decides the partition. All of its values belong in `p0`. */
const SHARD: TwinColumn = { name: 'shard', type: 'INT NOT NULL DEFAULT 2', values: ['0', '4'], keyParts: ['shard'] };
const COLUMNS: readonly TwinColumn[] = [
  { name: 'email', type: 'VARCHAR(20)', earlierType: 'VARCHAR(9)', values: TEXTS, keyParts: ['(LOWER(email))'] },
  {
    name: 'city',
    type: "VARCHAR(20) COLLATE utf8mb4_general_ci DEFAULT 'Rome'",
    earlierType: "CHAR(9) COLLATE latin1_bin DEFAULT 'Bern'",
    values: TEXTS,
    keyParts: ['city', 'city(4) DESC', '(UPPER(city)), (LENGTH(city))'],
  },
  { name: 'amount', type: 'BIGINT', earlierType: 'INT DEFAULT 7', values: ['-1', '300'], keyParts: ['(amount + 1)'] },
  { name: 'tags', type: 'JSON', values: ["'[1, 2]'", "'[3]'"], keyParts: ['(CAST(tags AS UNSIGNED ARRAY))'] },
  { name: 'size', type: "ENUM('s','m','l')", earlierType: "ENUM('s','m')", values: ["'l'", "'s'"], keyParts: ['size'] },
  { name: 'doubled', type: 'BIGINT AS (id * 2) STORED', values: [], keyParts: ['doubled'] },
];

export class Twins {
  readonly #choices: Choices;
  readonly #isShoal: boolean;
  readonly #columns: readonly TwinColumn[];
  readonly #indexes: readonly TwinIndex[];
  readonly #hasPrimaryKey: boolean;
  #lastId = 0;

  constructor(seed: number, isShoal: boolean) {
    const choices = new Choices(seed);
    this.#choices = choices;
    this.#isShoal = isShoal;
    this.#columns = this.#shuffled([SHARD, ...COLUMNS.filter(() => !choices.once(3))]);
    this.#hasPrimaryKey = !choices.once(3);
    const hasGlobalIndexes = isShoal && choices.once(2);
    this.#indexes = this.#shuffled(this.#columns.filter(() => !choices.once(3))).map((column) => {
      const isGlobal = hasGlobalIndexes && choices.once(2);
      const isUnique = isGlobal && column.name !== 'tags' && choices.once(3);
      const parts = `${choices.of(column.keyParts)}${isUnique ? ', id' : ''}`;
      return { name: `by_${column.name}`, column, parts, isUnique, isGlobal };
    });
  }

  /** Builds the partitioned table. A copy that starts from a snapshot may not get its history. */
  async begin(run: RunSql): Promise<void> {
    const global = this.#indexes.filter(({ isGlobal }) => isGlobal).map(({ name }) => `${name} GLOBAL`);
    const scopes = global.length === 0 ? '' : ` UPDATE INDEXES (${global})`;
    for (const sql of this.#history(WHOLE)) await run(sql);
    await run(`ALTER TABLE ${WHOLE} PARTITION BY HASH (shard) PARTITIONS 2${scopes}`);
    await run(`INSERT INTO ${WHOLE} (id, shard) VALUES (${++this.#lastId}, 1)`);
  }

  /** Builds the other table, and moves rows between both. */
  async finish(run: RunSql): Promise<void> {
    const likeWhole = [`CREATE TABLE ${PIECE} LIKE ${WHOLE}`, `ALTER TABLE ${PIECE} REMOVE PARTITIONING`];
    for (const sql of this.#choices.once(4) ? likeWhole : this.#history(PIECE)) await run(sql);
    // MySQL refuses to exchange a table whose columns it has changed without a rebuild.
    if (!this.#isShoal) await run(`ALTER TABLE ${PIECE} FORCE`);
    const written = this.#columns.filter(({ values }) => values.length > 0);
    const names = written.map(({ name }) => name);
    for (let round = this.#choices.between(1, 2); round > 0; round--) {
      for (const table of [WHOLE, PIECE]) {
        const row = (): string => `(${++this.#lastId}, ${written.map(({ values }) => this.#choices.of(values))})`;
        await run(`INSERT INTO ${table} (id, ${names}) VALUES ${this.#choices.some(ROWS_PER_INSERT, row)}`);
      }
      await this.#exchange(run);
      await run(`DELETE FROM ${this.#choices.of([WHOLE, PIECE])} WHERE id % 5 = ${round}`);
    }
    await run(`INSERT INTO ${WHOLE} (id, ${names}) SELECT -id, ${names} FROM ${PIECE}`);
    await run(`CREATE TABLE twin_copy SELECT * FROM ${WHOLE}`);
  }

  /** All copies might repeat a mistake of the source, so its rows are checked here. */
  async #exchange(run: RunSql): Promise<void> {
    const read = async (): Promise<unknown[]> => [
      await run(`SELECT * FROM ${WHOLE} PARTITION (p0) ORDER BY id`),
      await run(`SELECT * FROM ${PIECE} ORDER BY id`),
    ];
    const before = await read();
    const validation = this.#choices.of(['', ' WITHOUT VALIDATION']);
    await run(`ALTER TABLE ${WHOLE} EXCHANGE PARTITION p0 WITH TABLE ${PIECE}${validation}`);
    assert.deepEqual(await read(), before.reverse());
  }

  /** Adds the columns and indexes in any order, with rows and detours in between. */
  #history(table: string): readonly string[] {
    const choices = this.#choices;
    const statements = [`CREATE TABLE ${table} (id INT NOT NULL) COLLATE utf8mb4_bin`];
    const alter = (...actions: string[]): number =>
      statements.push(...actions.map((action) => `ALTER TABLE ${table} ${action}`));
    const present = new Set<TwinColumn>();
    const indexes = this.#shuffled(this.#indexes);
    for (const column of this.#shuffled(this.#columns)) {
      const previous = this.#columns.slice(0, this.#columns.indexOf(column)).findLast((each) => present.has(each));
      const isLast = this.#columns.findLast((each) => present.has(each)) === previous;
      const detour = choices.of([[], [], ['spare INT DEFAULT 5', 'spare'], ['KEY spare ((id + 5))', 'KEY spare']]);
      if (detour.length > 0) alter(`ADD ${detour[0]}`);
      alter(...this.#addColumn(column, `AFTER ${previous?.name ?? 'id'}`, isLast));
      present.add(column);
      if (column === SHARD && this.#hasPrimaryKey) alter('ADD PRIMARY KEY (id, shard)');
      if (choices.once(2)) statements.push(`INSERT INTO ${table} (id) VALUES (${++this.#lastId})`);
      if (detour.length > 0) alter(`DROP ${detour[1]}`);
      while (indexes[0] !== undefined && present.has(indexes[0].column)) alter(...this.#addIndex(indexes.shift()!));
    }
    return statements;
  }

  #addColumn({ name, type, earlierType = type }: TwinColumn, position: string, isLast: boolean): readonly string[] {
    const place = isLast ? '' : position;
    return this.#choices.of([
      [`ADD ${name} ${type} ${place}`],
      [`ADD ${name} ${earlierType} ${place}`, `MODIFY ${name} ${type}`],
      [`ADD draft ${type} ${place}`, `RENAME COLUMN draft TO ${name}`],
      [`ADD ${name} ${type} FIRST`, `MODIFY ${name} ${type} ${position}`],
    ]);
  }

  #addIndex({ name, parts, isUnique }: TwinIndex): readonly string[] {
    const add = (as: string): string => `ADD ${isUnique ? 'UNIQUE ' : ''}KEY ${as} (${parts})`;
    return this.#choices.once(3) ? [add('draft'), `RENAME KEY draft TO ${name}`] : [add(name)];
  }

  #shuffled<Item>(items: readonly Item[]): Item[] {
    const rest = [...items];
    return items.flatMap(() => rest.splice(this.#choices.below(rest.length), 1));
  }
}
