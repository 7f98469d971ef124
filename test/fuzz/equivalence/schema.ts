/** Generates tables, and for each of them several layouts that hold the same rows: with indexes and with partitions. */

import type { Choices } from '../choices.ts';
import { boundaryValues, drawCollation, drawInstant, drawName } from '../conditions.ts';
import type { ValueKind } from '../expressions.ts';
import { type Column, columnOfType, randomColumn, type Table, valueFor } from '../tables.ts';

export interface LogicalTable extends Table {
  /** The column that partitions the table and precedes `id` in its unique key, in the layouts that have those. */
  readonly leading: Column;
  /**
   * Whether every layout has that key. It changes results in two cases: on `id` alone, where inserts then repeat ids,
   * and on a TIMESTAMP, whose equalities then compare instants.
   */
  readonly needsKey: boolean;
  /** The default collation of the columns. */
  readonly collation: string;
  readonly notNull: ReadonlySet<Column>;
}

export interface Layout {
  readonly hasIndexes: boolean;
  readonly hasPartitions: boolean;
}

const ID_RANGE = 60;
const ODDNESS = 6;
const MEMBERS: Readonly<Record<string, readonly string[]>> = {
  ENUM: ["'a'", "'b'", "'Zebra'"],
  SET: ["''", "'x'", "'y,z'"],
};

/** Under PAD SPACE, a string that continues with a control character is less than the string without it. */
const CONTROL_STRINGS = ['a', 'a\t', 'a\r\n', 'a\r', 'a \t', 'a\tb', 'a b', 'ss\n', '\t', 'a\x01'];
/** These are false or true as conditions, or are missing from some character sets and then stored as '?'. */
const OTHER_STRINGS = ['0', '1', '0.0', '?', '表', '😀'];

function drawBoundaries({ type, boundaries }: Column, choices: Choices): readonly string[] {
  if (!/CHAR|TEXT/.test(type)) return MEMBERS[type.replace(/\(.*/, '')] ?? boundaries;
  const controls = choices.some(choices.of([0, 8]), () => choices.of(CONTROL_STRINGS));
  return [...boundaries, ...[...controls, choices.of(OTHER_STRINGS)].map((text) => `'${text}'`)];
}

export function isTimestamp({ type }: Column): boolean {
  return type.startsWith('TIMESTAMP');
}

export function drawTable(name: string, collation: string, choices: Choices, zone: string): LogicalTable {
  const firstId = choices.of([-20, 1, 230, 230, 65_520]);
  const ids = [...choices.some(6, () => firstId + choices.below(ID_RANGE)), -1, 255].map(String);
  // Every table has columns that can be joined with those of the others.
  const common: readonly (readonly [ValueKind, string])[] = [
    ['number', choices.of(['INT', 'BIGINT', 'SMALLINT UNSIGNED', 'BIGINT UNSIGNED'])],
    ['text', choices.once(4) ? `VARCHAR(8) COLLATE ${drawCollation(choices)}` : 'VARCHAR(8)'],
    ['moment', choices.of(['TIMESTAMP', 'TIMESTAMP', 'TIMESTAMP(3)', 'DATETIME(6)', 'DATE'])],
  ];
  const stored = choices.some(choices.between(4, 6), (i): Column => {
    const [own, type] = [drawName(choices, `c${i}`), common[i]];
    const column = type
      ? columnOfType(own, type, choices, zone)
      : randomColumn(own, choices, { oddness: ODDNESS, zone });
    return { ...column, boundaries: drawBoundaries(column, choices) };
  });
  const id: Column = { name: 'id', kind: 'number', type: 'INT', isGenerated: false, boundaries: ids };
  const type = `INT AS (id % 7) ${choices.of(['VIRTUAL', 'STORED'])}`;
  const generated: Column = { name: 'g', kind: 'number', type, isGenerated: true, boundaries: ['0', '1', '3', '6'] };
  const repeatsIds = choices.once(4);
  const keyable = [id, ...stored].filter((column) => !/TEXT|BLOB|JSON/.test(column.type));
  const leading = repeatsIds
    ? id
    : choices.of(choices.once(3) ? keyable.filter(({ kind }) => kind === 'moment') : keyable);
  let lastId = firstId;
  return {
    name,
    columns: [id, ...stored, ...(choices.once(3) ? [generated] : [])],
    collation,
    leading,
    needsKey: repeatsIds || (isTimestamp(leading) && choices.once(2)),
    notNull: new Set([id, ...stored.filter(({ kind }) => kind !== 'json' && choices.once(3))]),
    nextId: () => (repeatsIds ? firstId + choices.below(ID_RANGE) : lastId++),
  };
}

export function insertRows(table: LogicalTable, count: number, choices: Choices): string {
  const columns = table.columns.filter(({ isGenerated }) => !isGenerated);
  const value = (column: Column): string => {
    if (column.name === 'id') return String(table.nextId());
    return column.boundaries.length > 0 && choices.once(2) ? choices.of(column.boundaries) : valueFor(column, choices);
  };
  const rows = choices.some(count, () => `(${columns.map(value).join(', ')})`);
  return `INSERT IGNORE INTO ${table.name} (${columns.map(({ name }) => name).join(', ')}) VALUES ${rows.join(', ')}`;
}

/** Returns the statement that creates the table, and those that add indexes once it has rows. */
export function drawDefinition(
  table: LogicalTable,
  { hasIndexes, hasPartitions }: Layout,
  choices: Choices,
  zone: string,
): { readonly create: string; readonly later: readonly string[] } {
  const { name, columns, notNull, leading, needsKey } = table;
  const lines = columns.map((column) => `${column.name} ${column.type} ${notNull.has(column) ? 'NOT NULL' : 'NULL'}`);
  const key = [...new Set([leading.name, 'id'])].join(', ');
  const drawScope = (): string => (hasPartitions && choices.once(2) ? ' GLOBAL' : '');
  const keyScope = drawScope();
  if (needsKey || (hasIndexes && !isTimestamp(leading) && !choices.once(4)))
    lines.push(`${notNull.has(leading) ? 'PRIMARY' : 'UNIQUE'} KEY (${key})${keyScope}`);
  const indexes = choices.some(hasIndexes ? 4 : 0, () => drawIndex(table, choices) + drawScope());
  // A global key need not contain the partition column.
  const partitioned = keyScope === '' ? leading : choices.of(columns.slice(0, 4));
  const partitioning = hasPartitions ? ` PARTITION BY ${drawPartitioning(partitioned, choices, zone)}` : '';
  return {
    create: `CREATE TABLE ${name} (${[...lines, ...indexes.slice(1)].join(', ')}) COLLATE ${table.collation}${partitioning}`,
    later: indexes.slice(0, 1).map((index) => `ALTER TABLE ${name} ADD ${index}`),
  };
}

/** In these collations 'ß' equals 'ss', so equal strings can have different prefixes. See "Index ranges" in the manual. */
const EXPANDING = /0900|unicode|german2/;

function drawIndex({ columns, collation }: LogicalTable, choices: Choices): string {
  const candidates = columns.filter(({ kind }) => kind !== 'json');
  const parts = [...new Set(choices.some(choices.between(1, 3), () => choices.of(candidates)))].map(
    ({ name, type }) => {
      const mayBeCut =
        /BINARY|BLOB|CHARACTER SET/.test(type) || !EXPANDING.test(type.includes('COLLATE') ? type : collation);
      const hasPrefix = /TEXT|BLOB/.test(type) || (/CHAR|BINARY/.test(type) && mayBeCut && choices.once(2));
      return `${name}${hasPrefix ? `(${mayBeCut ? choices.between(1, 3) : 100})` : ''}${choices.once(4) ? ' DESC' : ''}`;
    },
  );
  return `KEY (${parts.join(', ')})`;
}

/** Every scheme has a partition for every value, so that no layout refuses a row. */
function drawPartitioning({ name, type }: Column, choices: Choices, zone: string): string {
  const spread = (method: string): string =>
    `${choices.of(['', 'LINEAR '])}${method} PARTITIONS ${choices.between(2, 5)}`;
  const range = (method: string, ascending: readonly (string | number)[]): string => {
    const bounds = [...ascending.filter(() => choices.below(ascending.length) < 3), 'MAXVALUE'];
    const within = choices.once(5) ? ` SUBPARTITION BY KEY (${name}) SUBPARTITIONS 2` : '';
    return `RANGE ${method}${within} (${bounds.map((bound, i) => `PARTITION p${i} VALUES LESS THAN (${bound})`).join(', ')})`;
  };
  const schemes = [spread(`KEY (${name})`)];
  if (/^\w*INT/.test(type)) {
    const bounds = boundaryValues(type).slice(1, -1);
    const list = `LIST (${name} % 3) (PARTITION p0 VALUES IN (0, -1), PARTITION p1 VALUES IN (1, NULL), PARTITION p2 VALUES IN (2, -2))`;
    schemes.push(spread(`HASH (${name})`), range(`(${name})`, bounds), range(`COLUMNS (${name})`, bounds));
    schemes.push(type.includes('UNSIGNED') ? spread(`HASH (${name} DIV 3)`) : list);
  } else if (type === 'TIMESTAMP') {
    const instants = [...new Set(choices.some(4, () => drawInstant(choices, zone)))].sort((a, b) => a - b);
    schemes.push(...choices.some(3, () => range(`(UNIX_TIMESTAMP(${name}))`, instants)));
  } else if (type.startsWith('DATE')) {
    const dates = boundaryValues('DATE');
    const by = choices.of(['YEAR', 'TO_DAYS', 'TO_SECONDS']);
    schemes.push(
      range(
        `(${by}(${name}))`,
        dates.map((date) => `${by}(${date})`),
      ),
    );
    schemes.push(range(`COLUMNS (${name})`, dates), spread(`HASH (${choices.of([by, 'MONTH'])}(${name}))`));
  } else if (/CHAR|BINARY/.test(type)) {
    schemes.push(range(`COLUMNS (${name})`, ["'a'", "'mal'", "'ss'"]));
  }
  return choices.of(schemes);
}
