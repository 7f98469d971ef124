/** Tables of every key and index layout, with boundary values of every type, for the comparison of pushdown on TiKV. */

import type { SeededRandom } from '../../../../base/index.ts';

export type Kind = 'int' | 'real' | 'decimal' | 'string' | 'bytes' | 'date' | 'timestamp' | 'time' | 'enum' | 'other';

export interface Column {
  readonly name: string;
  readonly kind: Kind;
  readonly definition: string;
  /** SQL literals. */
  readonly values: readonly string[];
}

const quoted = (...texts: string[]): string[] => texts.map((text) => `'${text}'`);
const words = (text: string): string[] => text.split(' ');

const LATIN = quoted(
  '',
  ' ',
  'a',
  'A',
  'a ',
  'a\\t',
  'a\\0',
  'á',
  'ab',
  'B',
  'b',
  'ß',
  'ss',
  'Zoë',
  '%_',
  '\\\\',
  '12',
);
const BASIC_PLANE = [...LATIN, ...quoted('a\u00a0', 'a\u0301', '日本', '한', '\ufdfa', '\ufffd', 'ǆ')];
const UNICODE = [...BASIC_PLANE, ...quoted('😀', '😁', '\u{2cea0}', '\u{10ffff}')];
/** TiKV weighs these differently under utf8mb4_0900_ai_ci, or panics. */
export const MISWEIGHED = quoted('\u{2cea1}', '\u{2f800}', '\u4e3d', 'a\u{e0067}', 'a\u{e0100}');
const DATES = quoted('0000-00-00', '0001-01-01', '2020-00-10', '2021-02-31', '2021-10-31', '2024-02-29', '9999-12-31');
/** In UTC. Berlin repeats an hour on 31 October 2021 and skips one on 28 March, and New York repeats one on 7 November. */
const INSTANTS = quoted(
  '0000-00-00 00:00:00',
  '1970-01-01 00:00:01',
  '2021-03-28 00:59:59.999',
  '2021-03-28 01:00:00',
  '2021-10-30 23:59:59',
  '2021-10-31 00:00:00',
  '2021-10-31 00:30:00',
  '2021-10-31 00:45:00.5',
  '2021-10-31 01:00:00',
  '2021-10-31 01:30:00',
  '2021-10-31 02:00:00',
  '2021-11-07 05:30:00',
  '2021-11-07 06:30:00',
  '2038-01-19 03:14:07',
);
export const LOCAL_TIMES = quoted(
  '2021-03-28 02:30:00',
  '2021-03-28 03:00:00',
  '2021-10-31 01:59:59.999999',
  '2021-10-31 02:00:00',
  '2021-10-31 02:30:00',
  '2021-10-31 03:00:00',
  '2021-11-07 01:30:00',
  '1969-12-31 19:00:01',
  '9999-12-31 23:59:59.999999',
);
const SIGNED_LIMITS = words('-9223372036854775808 9223372036854775807 -1 0 1 9007199254740993 -4294967296');
const UNSIGNED_LIMITS = words('0 1 7 9223372036854775807 9223372036854775808 18446744073709551615');

function column(name: string, kind: Kind, definition: string, values: readonly string[]): Column {
  return { name, kind, definition, values };
}

const CREATED: readonly Column[] = [
  column('i', 'int', 'int', words('-2147483648 2147483647 -3 -1 0 1 2 3 7 128 32768')),
  column('ti', 'int', 'tinyint unsigned', words('0 1 2 127 128 255')),
  column('b', 'int', 'bigint', SIGNED_LIMITS),
  column('u', 'int', 'bigint unsigned', UNSIGNED_LIMITS),
  column('y', 'int', 'year', words('0 1901 1999 2021 2155')),
  column('bt', 'int', 'bit(64)', UNSIGNED_LIMITS),
  column('f', 'real', 'float', words('0 0.1 -1.5 3.4e38 16777217 1e-40')),
  column('d', 'real', 'double', words('0 -0e0 0.1 -1.5 2 1.7976931348623157e308 5e-324 9007199254740992')),
  column('n', 'decimal', 'decimal(12,3)', words('0 0.001 -0.001 1 1.5 -2.25 999999999.999 -999999999.999')),
  column('m', 'decimal', 'decimal(20,0) unsigned', words('0 1 1000000000 99999999999999999999')),
  column('w', 'decimal', 'decimal(65,30)', ['0', '1.5', '-1e-30', `${'9'.repeat(35)}.${'9'.repeat(30)}`]),
  column('s', 'string', 'varchar(20)', UNICODE),
  column('c', 'string', 'char(5)', UNICODE),
  column('tx', 'string', 'text', [...UNICODE, `'${'long '.repeat(60)}'`]),
  column('sb', 'string', 'varchar(20) collate utf8mb4_bin', UNICODE),
  column('s0', 'string', 'varchar(20) collate utf8mb4_0900_bin', UNICODE),
  column('sg', 'string', 'varchar(20) collate utf8mb4_general_ci', UNICODE),
  column('s3', 'string', 'varchar(20) collate utf8mb3_general_ci', BASIC_PLANE),
  column('b3', 'string', 'char(5) collate utf8mb3_bin', BASIC_PLANE),
  column('su', 'string', 'varchar(20) collate utf8mb4_unicode_ci', UNICODE),
  column('sl', 'string', 'varchar(20) character set latin1', LATIN),
  column('vb', 'bytes', 'varbinary(20)', [...quoted('', 'a', 'A', 'a ', '12345678'), ...words("x'00' x'ff' x'c3a1'")]),
  column('da', 'date', 'date', DATES),
  column('dt', 'date', 'datetime(6)', [...DATES, ...LOCAL_TIMES]),
  column('ts', 'timestamp', 'timestamp(3)', INSTANTS),
  column('tu', 'timestamp', 'timestamp', INSTANTS),
  column('tm', 'time', 'time(2)', quoted('-838:59:59', '-00:00:00.01', '00:00:00', '12:30:00.5', '838:59:59')),
  column('en', 'enum', "enum('b', 'A', 'ab', '12')", quoted('b', 'A', 'ab', '12', 'invalid')),
  column('st', 'other', "set('a', 'b', 'c')", quoted('', 'a', 'b,c', 'a,b,c')),
  column('js', 'other', 'json', quoted('null', '1', '"a"', '{"a": [1, 2.5]}')),
];

/** Added when half of the rows exist, which then lack them. */
const ADDED: readonly Column[] = [
  column('ai', 'int', 'int not null default -7', words('-7 0 1')),
  column('au', 'int', 'bigint unsigned default 18446744073709551615', UNSIGNED_LIMITS),
  column('az', 'int', 'smallint', words('0 1')),
  column('af', 'real', 'float default 0.1', words('0.1 2')),
  column('an', 'decimal', 'decimal(6,2) default 1.5', words('0 1.5 -3')),
  column('ax', 'string', "varchar(20) default 'Zoë'", UNICODE),
  column('ab', 'bytes', "binary(3) default 'a'", quoted('a', 'abc')),
  column('ad', 'date', 'date not null', DATES),
  column('at', 'timestamp', "timestamp null default '2021-10-31 01:30:00'", INSTANTS),
  column('am', 'time', "time default '-01:00:00'", quoted('-01:00:00', '00:00:01')),
  column('ae', 'enum', "enum('b', 'a') not null", quoted('a', 'b')),
  column('aj', 'other', 'json not null', quoted('[]', '2')),
];

export const COLUMNS: readonly Column[] = [...CREATED, ...ADDED, column('g', 'int', '', words('0 1 2 256'))];

export interface Shape {
  readonly name: string;
  readonly id: string;
  /** The columns of the primary key. */
  readonly primary: readonly string[];
  /** Each index is named after its position, as `k0`. */
  readonly indexes: readonly string[];
  readonly options?: string;
}

export const SHAPES: readonly Shape[] = [
  { name: 'signed', id: 'bigint', primary: ['id'], indexes: ['i', 's, n', 'ts', 'vb, d', 'en, tm', 'da desc', 'g'] },
  { name: 'unsigned_key', id: 'bigint unsigned', primary: ['id'], indexes: ['u', 'sb, id', 'tx(2), i', 's0, y'] },
  { name: 'keyless', id: 'int', primary: [], indexes: ['sg, ts', 'su', 'bt, st', 'dt, f', 'sl, vb(1)'] },
  { name: 'by_text', id: 'int', primary: ['sb', 'id'], indexes: ['i', 'sb, n', 'b3, s', 'c'] },
  { name: 'by_many', id: 'int', primary: ['ts', 's', 'n', 'id'], indexes: ['ti', 's3, ts', 'w'] },
  { name: 'by_bytes', id: 'int', primary: ['vb', 's0', 'y', 'en', 'id'], indexes: ['i, sg', 's0'] },
  { name: 'by_prefix', id: 'int', primary: ['su(1)', 'vb(2)', 'id'], indexes: ['i', 's(1), b'] },
  { name: 'parted', id: 'int', primary: ['id'], indexes: ['i', 's'], options: 'partition by hash (id) partitions 3' },
  { name: 'misweighed', id: 'int', primary: ['id'], indexes: ['s'] },
];

const ROWS = 48;

function idOf({ id }: Shape, row: number): bigint {
  if (id === 'int') return BigInt(row * 3 - 20);
  const lowest = id === 'bigint' ? -(2n ** 63n) : 0n;
  return [lowest, lowest + 2n ** 63n - 1n, lowest + 2n ** 63n, lowest + 2n ** 64n - 1n][row] ?? BigInt(row * 3);
}

/** Returns the statements that create and fill the table. They need the time zone UTC, and must accept invalid dates. */
export function statementsOf(shape: Shape, random: SeededRandom): string[] {
  const { name, primary, indexes, options = '' } = shape;
  const insert = (columns: readonly Column[], from: number): string => {
    const rows = Array.from({ length: ROWS / 2 }, (_, i) => {
      const values = columns.map((each) => {
        const isRequired =
          each.definition.includes('not null') || primary.some((part) => part.split('(')[0] === each.name);
        if (!isRequired && random.below(8) === 0) return 'null';
        const pool = name === 'misweighed' && each.values === UNICODE ? [...MISWEIGHED, "'a'"] : each.values;
        return pool[random.below(pool.length)];
      });
      return `(${idOf(shape, from + i)}, ${values.join(', ')})`;
    });
    return `insert into ${name} (id, ${columns.map((each) => each.name).join(', ')}) values ${rows.join(', ')}`;
  };
  const parts = [
    `id ${shape.id}`,
    ...CREATED.map((each) => `${each.name} ${each.definition}`),
    'g int as (ti + 1) virtual',
    ...(primary.length > 0 ? [`primary key (${primary.join(', ')})`] : []),
    ...indexes.map((columns, i) => `key k${i} (${columns})`),
    `unique key k${indexes.length} (id, i, sb)`,
  ];
  return [
    `create table ${name} (${parts.join(', ')}) ${options}`,
    insert(CREATED, 0),
    `alter table ${name} ${ADDED.map((each) => `add ${each.name} ${each.definition}`).join(', ')}`,
    insert([...CREATED, ...ADDED], ROWS / 2),
    `analyze table ${name}`,
  ];
}
