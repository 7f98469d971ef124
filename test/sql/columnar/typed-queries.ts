/**
 * Generates queries over numbers of every width, times with microseconds and strings under several collations. Their
 * results do not depend on the order of the rows, so they can be compared digit by digit.
 */

import type { SeededRandom } from '../../../base/index.ts';

const COLUMNS = {
  int: ['k', 'small', 'big', 'huge'],
  decimal: ['price', 'amount', 'vast'],
  time: ['day', 'seen', 'exact'],
  text: ['plain', 'padded', 'strict'],
} as const;
type Kind = keyof typeof COLUMNS;

const INTEGERS = [
  '0',
  '1',
  '7',
  '4294967295',
  '4294967296',
  '9007199254740991',
  '9007199254740993',
  '9223372036854775807',
];
const DECIMALS = ['0', '0.5', '1.25', '3', '99999.99', '900719.9254740993', '123456789012345678.0123456789'];
const TIMES = ['2024-02-29 23:59:59.999999', '2024-03-01 00:00:00', '2024-03-01 00:00:30.5', '2031-07-04 13:05:00'];
const FAR_TIMES = ['9999-12-31 23:59:59.999999', '1001-01-01 00:00:00.000001'];
const WORDS = ['', 'a', 'A', 'a ', 'á', 'ab', 'Straße', 'strasse', 'Москва', 'москва', 'ёж', 'еж', 'x😀y', '12'];
const PATTERNS = ['%a%', '%СКВ%', '%ss%', 'a_', '%ж', '_%y', '%ab%', 'a'];

export const TYPED_TABLE = `create table typed (id int primary key, k int not null, small smallint, big bigint,
  huge bigint unsigned, price decimal(7,2), amount decimal(28,10), vast decimal(60,20), day date, seen datetime,
  exact datetime(6), plain mediumtext, padded mediumtext collate utf8mb4_general_ci, strict varchar(20) collate utf8mb4_bin,
  bytes varbinary(20))`;

export class TypedQueryMaker {
  readonly #random: SeededRandom;

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)]!;
  }

  /** The first rows have only narrow values, so that small blocks differ in their encodings. */
  rows(count: number): string {
    const signed = (items: readonly string[]): string => this.#pick(['', '', '-']) + this.#pick(items);
    const rows = Array.from({ length: count }, (_, id) => {
      const [integers, decimals] = id < count / 4 ? [INTEGERS.slice(0, 5), DECIMALS.slice(0, 5)] : [INTEGERS, DECIMALS];
      const values = [
        String(this.#random.below(20) - 5),
        signed(integers),
        this.#pick(id < count / 4 ? integers : [...integers, '18446744073709551615']),
        signed(DECIMALS.slice(0, 5)),
        signed(decimals),
        signed(id < count / 2 ? decimals : [...decimals, `${'9'.repeat(38)}.5`]),
        `date('${this.#pick(TIMES)}')`,
        `'${this.#pick(TIMES).slice(0, 19)}'`,
        `'${this.#pick(id < count / 4 ? TIMES : [...TIMES, ...FAR_TIMES])}'`,
        ...Array.from({ length: 4 }, () => `'${this.#pick(WORDS)}'`),
      ];
      return `(${id}, ${id % 3}, ${values.map((value) => (this.#random.below(8) === 0 ? 'null' : value)).join(', ')})`;
    });
    return `insert into typed values ${rows.join(', ')}`;
  }

  #constant(kind: Kind): string {
    if (kind === 'text') return `'${this.#pick(WORDS)}'`;
    if (kind === 'time') return `timestamp'${this.#pick([...TIMES, ...FAR_TIMES])}'`;
    return this.#pick(['', '', '-']) + this.#pick(kind === 'int' ? [...INTEGERS, '2', '3', '10'] : DECIMALS);
  }

  #value(kind: Kind, depth: number): string {
    if (depth === 0 || this.#random.below(4) === 0) return this.#pick(COLUMNS[kind]);
    const of = (other: Kind = kind): string => this.#value(other, depth - 1);
    const or = (other: Kind = kind): string => (this.#random.below(2) === 0 ? this.#constant(other) : of(other));
    const number = (): string => or(this.#pick(['int', 'decimal'] as const));
    // Strings of different columns have collations that cannot be mixed.
    const same = (): string => (kind === 'text' ? this.#constant(kind) : kind === 'decimal' ? number() : or());
    const choices = [
      () => `coalesce(${of()}, ${same()})`,
      () => `nullif(${of()}, ${same()})`,
      () => `if(${this.#condition(depth - 1)}, ${of()}, ${same()})`,
      () => `case small when 1 then ${of()} when 2 then ${same()} end`,
    ];
    const numeric = [
      () => `(${of()} ${this.#pick(['+', '-', '*'])} ${same()})`,
      () => `(${of()} ${this.#pick(['+', '-', '*'])} ${same()})`,
      () => `${this.#pick(['abs', '-', 'floor', 'ceil', 'round'])}(${of()})`,
      () => `${this.#pick(['greatest', 'least'])}(${of()}, ${or()})`,
    ];
    const own = {
      int: [
        ...numeric,
        () => `(${of()} ${this.#pick(['div', '%'])} ${or()})`,
        () => `${this.#pick(['length', 'char_length'])}(${of('text')})`,
        () =>
          `${this.#pick(['year', 'quarter', 'month', 'day', 'hour', 'minute', 'second', 'weekday'])}(${of('time')})`,
        () => `extract(${this.#pick(['year', 'minute', 'day'])} from ${of('time')})`,
        () => `datediff(${of('time')}, ${or('time')})`,
        () => `(${this.#condition(depth - 1)})`,
      ],
      decimal: [
        ...numeric,
        () => `(${of(this.#pick(['int', 'decimal'] as const))} / ${number()})`,
        () => `(${this.#pick(['price', 'small'])} / ${this.#pick(['price', 'small', '7'])})`,
        () => `${this.#pick(['round', 'truncate'])}(${of()}, ${this.#random.below(4)})`,
        () => `cast(${number()} as decimal(${this.#pick(['8,1', '15,4', '40,12'])}))`,
      ],
      time: [() => `date(${of()})`, () => `(${this.#pick(['day', 'seen'])} + interval ${this.#random.below(40)} day)`],
      text: [
        () => `upper(${of()})`,
        () => `date_format(${of('time')}, '${this.#pick(['%Y-%m', '%d %H', '%i', '%s'])}')`,
      ],
    };
    return this.#pick([...choices, ...own[kind]])();
  }

  #kind(): Kind {
    return this.#pick(['int', 'int', 'decimal', 'decimal', 'time', 'text'] as const);
  }

  #condition(depth: number): string {
    const kind = this.#kind();
    const value = this.#value(kind, depth);
    const operator = this.#pick(['=', '<>', '<', '<=', '>', '>=', '<=>']);
    const list = (): string => Array.from({ length: this.#pick([2, 20]) }, () => this.#constant(kind)).join(', ');
    return this.#pick([
      () => `${value} ${operator} ${this.#constant(kind === 'int' ? this.#pick(['int', 'decimal'] as const) : kind)}`,
      () => `${this.#constant(kind)} ${operator} ${value}`,
      () => `${value} ${operator} ${kind === 'text' ? 'strict' : this.#value(kind, depth)}`,
      () => `${value} ${this.#pick(['in', 'not in'])} (${list()}${this.#pick(['', '', ', null'])})`,
      () => `${value} is null`,
      () => `${this.#pick(COLUMNS.text)} ${this.#pick(['like', 'not like'])} '${this.#pick(PATTERNS)}'`,
      () => `bytes ${operator} '${this.#pick(WORDS)}'`,
    ])();
  }

  #aggregate(): string {
    const number = (): string => this.#value(this.#pick(['int', 'decimal'] as const), 2);
    return this.#pick([
      () => `${this.#pick(['sum', 'avg'])}(${number()})`,
      () =>
        `${this.#pick(['sum', 'avg'])}(${this.#pick(['distinct ', ''])}${this.#pick([...COLUMNS.int, ...COLUMNS.decimal])})`,
      () => `${this.#pick(['min', 'max'])}(${this.#pick([number(), this.#value('time', 1), 'bytes'])})`,
      () => `${this.#pick(['min', 'max'])}(${this.#pick(COLUMNS.text)}) = ${this.#constant('text')}`,
      () => `count(distinct ${this.#value(this.#kind(), 1)}${this.#pick(['', ', k', ', plain'])})`,
      () => `count(${this.#value(this.#kind(), 1)})`,
      () => `${this.#pick(['bit_and', 'bit_or', 'bit_xor'])}(${this.#value('int', 1)})`,
      () => `round(${this.#pick(['stddev', 'var_samp'])}(${this.#pick(['small', 'price / 1000'])}), 5)`,
      () =>
        `approx_percentile(${this.#pick([...COLUMNS.int, ...COLUMNS.decimal, 'exact'])}, ${1 + this.#random.below(100)})`,
    ])();
  }

  query(): string {
    const kind = this.#kind();
    const extreme = (): string =>
      `${this.#pick(['min', 'max'])}(${this.#pick([...COLUMNS.int, ...COLUMNS.decimal, ...COLUMNS.time])})`;
    const key = (): string => this.#value(this.#kind(), 1);
    const joined = (side: string): string =>
      `(select id, ${this.#value(kind, this.#random.below(2))} as v from typed where k ${side})`;
    return this.#pick([
      () => `select id, ${this.#value(kind, 2)} from typed`,
      () => `select id from typed where ${this.#condition(2)}`,
      () => `select id, v from (select id, ${this.#value(kind, 2)} as v from typed limit 1000) as t order by v, id`,
      () => `select ${this.#aggregate()}, ${this.#aggregate()} from typed where ${this.#condition(0)}`,
      () => `select k, ${this.#aggregate()}, ${this.#aggregate()} from typed group by k with rollup`,
      () => `select small, ${this.#aggregate()} from typed group by small`,
      () => `select ${extreme()}, ${extreme()} from typed${this.#pick(['', ' where k > 0'])}`,
      () => `select min(id), count(*) from typed group by ${key()}${this.#pick(['', `, ${key()}`])}`,
      () =>
        `select ${this.#pick([...COLUMNS.int, ...COLUMNS.decimal, ...COLUMNS.time, 'bytes'])}, small, count(*) from typed group by 1, 2`,
      () =>
        `select id, ${this.#pick(['sum', 'avg'])}(${this.#pick(['big', 'huge', 'amount'])}) over (partition by k order by id) from typed`,
      () =>
        `select a.id, b.id from ${joined('= 0')} as a ${this.#pick(['', 'left'])} join ${joined('> 0')} as b on a.v = b.v`,
      () =>
        `select id from ${joined('> 0')} as a where v not in (select v from ${joined('= 0')} as b where v is not null)`,
    ])();
  }
}
