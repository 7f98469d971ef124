/**
 * The statements that give a database a past: they leave old row versions, discarded key ranges and used ids behind. Each
 * comes with its effect on a model of the tables. This file does no I/O, so the simulator can use it too.
 */

import type { Random } from '../../../base/index.ts';

export const DATABASE = 'past';

export interface TableModel {
  /** The column `v` by `id`. */
  readonly rows: ReadonlyMap<number, number>;
  readonly hasIndex: boolean;
  /** The number of partitions, or 0. */
  readonly partitions: number;
  /** The upper bounds of range partitions. It is empty in other tables. */
  readonly bounds: readonly number[];
}

/** The tables by name, or undefined while the database does not exist. */
export type DatabaseModel = ReadonlyMap<string, TableModel> | undefined;

export interface Change {
  readonly sql: string;
  readonly after: DatabaseModel;
  /** The error with which the statement must fail. */
  readonly errno?: number;
}

export interface Sizes {
  /** The most rows that one statement inserts. */
  readonly rows: number;
  readonly tables: number;
  /** The most hash partitions of a table. */
  readonly partitions: number;
}

interface Context {
  readonly random: Random;
  readonly sizes: Sizes;
  /** The qualified name of a random table, and its model. */
  readonly name: string;
  readonly table: TableModel;
  /** A qualified name that no table has. */
  readonly freeName: string;
  readonly tables: ReadonlyMap<string, TableModel>;
}

/** Returns undefined if the change does not apply to this table. */
type Planner = (context: Context) => Change | undefined;

const DUPLICATE_KEY = 1062;
const OUT_OF_RANGE = 1264;
const VALUES = 500;
const MAX_TINYINT = 127;
/** No other change touches these two tables. */
const [PARENT, CHILD] = [`${DATABASE}.parent`, `${DATABASE}.child`];
const EMPTY: TableModel = { rows: new Map(), hasIndex: false, partitions: 0, bounds: [] };

function withTable({ tables, name, table }: Context, sql: string, changed: Partial<TableModel>): Change {
  return { sql, after: new Map(tables).set(name, { ...table, ...changed }) };
}

function keeping(context: Context, sql: string, keeps: (id: number) => boolean, more?: Partial<TableModel>): Change {
  return withTable(context, sql, { ...more, rows: new Map([...context.table.rows].filter(([id]) => keeps(id))) });
}

function without({ tables, name }: Context): Map<string, TableModel> {
  return new Map([...tables].filter(([each]) => each !== name));
}

function creating({ tables, freeName, sizes }: Context, definition: string, table: TableModel): Change | undefined {
  if (tables.size >= sizes.tables) return undefined;
  return { sql: `CREATE TABLE ${freeName} ${definition}`, after: new Map(tables).set(freeName, table) };
}

function hasDuplicates({ rows }: TableModel): boolean {
  return new Set(rows.values()).size < rows.size;
}

function rangePartition(bound: number): string {
  return `PARTITION p${bound} VALUES LESS THAN (${bound})`;
}

function create(context: Context): Change | undefined {
  const { random, sizes } = context;
  const columns = '(id INT PRIMARY KEY, v INT NOT NULL, pad VARCHAR(200))';
  const bounds = [1, 2, 3].map((each) => each * sizes.rows);
  const partitions = 1 + random.below(sizes.partitions);
  switch (random.below(3)) {
    case 0:
      return creating(context, columns, EMPTY);
    case 1:
      return creating(context, `${columns} PARTITION BY HASH (id) PARTITIONS ${partitions}`, { ...EMPTY, partitions });
    default: {
      const definition = `${columns} PARTITION BY RANGE (id) (${bounds.map(rangePartition)})`;
      return creating(context, definition, { ...EMPTY, bounds, partitions: bounds.length });
    }
  }
}

function fill(context: Context): Change {
  const { random, sizes, name, table } = context;
  const count = 1 + random.below(sizes.rows);
  const first = random.below((table.bounds.at(-1) ?? 3 * sizes.rows) - count + 1);
  const added = Array.from({ length: count }, (_, i) => [first + i, random.below(VALUES)] as const);
  const values = added.map(([id, v]) => `(${id}, ${v}, SHA2(${id + v}, 256))`);
  return withTable(context, `REPLACE INTO ${name} (id, v, pad) VALUES ${values}`, {
    rows: new Map([...table.rows, ...added]),
  });
}

/** Takes the next step towards a parent table with the rows of this one, and a child table with the rows of the parent. */
function relate({ name, table, tables }: Context): Change {
  const step = (sql: string, changed: string, rows: TableModel['rows']): Change => ({
    sql,
    after: new Map(tables).set(changed, { ...EMPTY, rows }),
  });
  const parents = tables.get(PARENT)?.rows;
  const children = tables.get(CHILD)?.rows;
  const columns = 'id INT PRIMARY KEY, v INT NOT NULL';
  if (parents === undefined) return step(`CREATE TABLE ${PARENT} (${columns})`, PARENT, EMPTY.rows);
  const reference = `FOREIGN KEY (id) REFERENCES ${PARENT} (id) ON DELETE CASCADE`;
  if (children === undefined) return step(`CREATE TABLE ${CHILD} (${columns}, ${reference})`, CHILD, EMPTY.rows);
  if (children.size < parents.size) return step(`REPLACE INTO ${CHILD} SELECT * FROM ${PARENT}`, CHILD, parents);
  const upsert = `INSERT INTO ${PARENT} SELECT id, v FROM ${name} s ON DUPLICATE KEY UPDATE v = s.v`;
  return step(upsert, PARENT, new Map([...parents, ...table.rows]));
}

function cascade({ random, tables }: Context): Change | undefined {
  if (!tables.has(CHILD)) return undefined;
  const step = 2 + random.below(9);
  const after = new Map(tables);
  for (const name of [PARENT, CHILD])
    after.set(name, { ...EMPTY, rows: new Map([...tables.get(name)!.rows].filter(([id]) => id % step === 0)) });
  return { sql: `DELETE FROM ${PARENT} WHERE id % ${step} > 0`, after };
}

export const PLANNERS = {
  create,
  fill,
  update: (context) =>
    withTable(context, `UPDATE ${context.name} SET v = v + 1`, {
      rows: new Map([...context.table.rows].map(([id, v]) => [id, v + 1])),
    }),
  delete: (context) => {
    const step = 2 + context.random.below(9);
    return keeping(context, `DELETE FROM ${context.name} WHERE id % ${step} > 0`, (id) => id % step === 0);
  },
  truncate: (context) => keeping(context, `TRUNCATE TABLE ${context.name}`, () => false),
  drop: (context) => ({ sql: `DROP TABLE ${context.name}`, after: without(context) }),
  'drop-database': ({ random }) =>
    random.below(8) === 0 ? { sql: `DROP DATABASE ${DATABASE}`, after: undefined } : undefined,
  rename: (context) => ({
    sql: `RENAME TABLE ${context.name} TO ${context.freeName}`,
    after: without(context).set(context.freeName, context.table),
  }),
  'create-select': (context) =>
    creating(context, `(PRIMARY KEY (id)) SELECT * FROM ${context.name}`, { ...EMPTY, rows: context.table.rows }),
  index: (context) => {
    const { hasIndex } = context.table;
    const sql = `ALTER TABLE ${context.name} ${hasIndex ? 'DROP INDEX by_v' : 'ADD INDEX by_v (v)'}`;
    return withTable(context, sql, { hasIndex: !hasIndex });
  },
  copy: ({ name, random, tables }) => ({
    sql: `ALTER TABLE ${name} MODIFY pad VARCHAR(${100 + random.below(100)}), ALGORITHM = COPY`,
    after: tables,
  }),
  repartition: (context) => {
    const partitions = 1 + context.random.below(context.sizes.partitions);
    const sql = `ALTER TABLE ${context.name} PARTITION BY HASH (id) PARTITIONS ${partitions}`;
    return withTable(context, sql, { partitions, bounds: [] });
  },
  'insert-select': (context) => {
    const { name, table, sizes } = context;
    const shift = 3 * sizes.rows;
    const ids = [...table.rows.keys()];
    if (table.bounds.length > 0 || ids.some((id) => id >= shift)) return undefined;
    const copies = [...table.rows].map(([id, v]) => [id + shift, v] as const);
    const sql = `INSERT INTO ${name} (id, v, pad) SELECT id + ${shift}, v, pad FROM ${name}`;
    return withTable(context, sql, { rows: new Map([...table.rows, ...copies]) });
  },
  'add-partition': (context) => {
    const { bounds, partitions } = context.table;
    if (bounds.length === 0) return undefined;
    const bound = bounds.at(-1)! + context.sizes.rows;
    const sql = `ALTER TABLE ${context.name} ADD PARTITION (${rangePartition(bound)})`;
    return withTable(context, sql, { bounds: [...bounds, bound], partitions: partitions + 1 });
  },
  'drop-partition': (context) => {
    const [first = 0, ...bounds] = context.table.bounds;
    if (bounds.length === 0) return undefined;
    const sql = `ALTER TABLE ${context.name} DROP PARTITION p${first}`;
    return keeping(context, sql, (id) => id >= first, { bounds, partitions: bounds.length });
  },
  'truncate-partition': (context) => {
    const [first] = context.table.bounds;
    if (first === undefined) return undefined;
    return keeping(context, `ALTER TABLE ${context.name} TRUNCATE PARTITION p${first}`, (id) => id >= first);
  },
  'failed-index': ({ name, table, tables }) =>
    table.partitions === 0 && hasDuplicates(table)
      ? { sql: `ALTER TABLE ${name} ADD UNIQUE (v)`, errno: DUPLICATE_KEY, after: tables }
      : undefined,
  'failed-copy': ({ name, table, tables }) =>
    [...table.rows.values()].some((v) => v > MAX_TINYINT)
      ? { sql: `ALTER TABLE ${name} MODIFY v TINYINT NOT NULL`, errno: OUT_OF_RANGE, after: tables }
      : undefined,
  'failed-create': ({ name, freeName, table, tables }) =>
    hasDuplicates(table)
      ? { sql: `CREATE TABLE ${freeName} (PRIMARY KEY (v)) SELECT v FROM ${name}`, errno: DUPLICATE_KEY, after: tables }
      : undefined,
  relate,
  cascade,
} as const satisfies Record<string, Planner>;

export type ChangeKind = keyof typeof PLANNERS;

/** Statements that add are listed more than once, so that the others find something to remove. A cascade needs a series of steps. */
export const ALL_KINDS: readonly ChangeKind[] = [
  ...(Object.keys(PLANNERS) as ChangeKind[]).filter((kind) => kind !== 'relate' && kind !== 'cascade'),
  'create',
  'fill',
  'update',
];

/** The DDL that reads a whole table, and so runs long enough to be interrupted. */
export const SLOW_KINDS: readonly ChangeKind[] = ['copy', 'index', 'create-select', 'repartition', 'failed-copy'];

/** Draws a change of one of these kinds. A missing database or table is created first, and so are its rows. */
export function planChange(tables: DatabaseModel, random: Random, sizes: Sizes, kinds = ALL_KINDS): Change {
  if (tables === undefined) return { sql: `CREATE DATABASE ${DATABASE}`, after: new Map() };
  const names = Array.from({ length: sizes.tables + 1 }, (_, i) => `${DATABASE}.t${i}`);
  const freeName = names.find((name) => !tables.has(name))!;
  const used = names.filter((name) => tables.has(name));
  const filled = used.filter((name) => tables.get(name)?.rows.size !== 0);
  const empty = kinds === ALL_KINDS || filled.length === 0 ? used.find((name) => !filled.includes(name)) : undefined;
  const name = empty ?? filled[random.below(Math.max(1, filled.length))] ?? '';
  const context = { random, sizes, name, table: tables.get(name) ?? EMPTY, freeName, tables };
  if (empty !== undefined) return fill(context);
  for (const left = used.length === 0 ? [] : [...kinds]; left.length > 0;) {
    const change = PLANNERS[left.splice(random.below(left.length), 1)[0]!](context);
    if (change !== undefined) return change;
  }
  return create(context) ?? fill(context);
}
