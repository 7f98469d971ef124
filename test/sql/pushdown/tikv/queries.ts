/**
 * Generates queries over the tables of `tables.ts`. Most stay within what may be pushed down to TiKV, and the rest mix in
 * the types and collations just outside of it.
 */

import type { SeededRandom } from '../../../../base/index.ts';
import { COLUMNS, type Column, type Kind, LOCAL_TIMES, MISWEIGHED, SHAPES } from './tables.ts';

const KINDS: readonly Kind[] = [
  'int',
  'int',
  'real',
  'decimal',
  'string',
  'string',
  'bytes',
  'date',
  'timestamp',
  'time',
  'enum',
];
const OPERATORS = ['=', '=', '<>', '<', '<=', '>', '>=', '<=>'];
const PATTERNS = [
  'a%',
  '%a%',
  '_',
  '__',
  'A_',
  '%',
  '',
  'a ',
  'ss',
  's%',
  '\\\\%%',
  '%\\\\_',
  '%\\\\',
  '%😀',
  '%_%_',
  'zo_',
];

export class TikvQueryMaker {
  readonly #random: SeededRandom;
  /** The columns that the current query may use. */
  #columns: readonly Column[] = COLUMNS;

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)]!;
  }

  #oneOf(...makers: (() => string)[]): string {
    return this.#pick(makers)();
  }

  #chance(share: number): boolean {
    return this.#random.float() < share;
  }

  #column(kind?: Kind): Column {
    const fitting = this.#columns.filter((each) => each.kind === kind);
    return this.#pick(fitting.length > 0 ? fitting : this.#columns);
  }

  /** Returns a literal that is equal or close to a value of the column. */
  #literal({ kind, values }: Column): string {
    if (this.#chance(0.03)) return 'null';
    if (kind === 'timestamp' && this.#chance(0.5)) return this.#pick(LOCAL_TIMES);
    if (kind === 'string' && this.#chance(0.03)) return this.#pick(MISWEIGHED);
    if (kind === 'enum' && this.#chance(0.3)) return this.#pick(['0', '2', "'a'", "''"]);
    return this.#pick(this.#chance(0.05) ? this.#pick(COLUMNS).values : values);
  }

  #expression(column: Column, depth: number): string {
    if (depth <= 0 || this.#chance(0.5)) return column.name;
    const { kind } = column;
    const same = (): string => this.#expression(column, depth - 1);
    const other = (): string =>
      this.#chance(0.5) ? this.#literal(column) : this.#expression(this.#column(kind), depth - 1);
    const choices = [
      () => `if(${this.#condition(depth - 1)}, ${same()}, ${other()})`,
      () => `case when ${this.#condition(depth - 1)} then ${same()} ${this.#pick(['', `else ${other()}`])} end`,
      () => `${this.#pick(['ifnull', 'coalesce'])}(${same()}, ${other()})`,
    ];
    const arithmetic = [
      () => `(${same()} ${this.#pick(['+', '-', '*'])} ${other()})`,
      () =>
        `(${same()} ${this.#pick(['+', '-', '*'])} ${this.#pick(['0', '1', '-1', '2.5', this.#column('int').name])})`,
      () => `(- ${same()})`,
    ];
    const integers = [
      () => `(${same()} ${this.#pick(['%', 'div', 'mod'])} ${this.#pick(['1', '2', '7', '0', '-1', other()])})`,
      () => `(${same()} ${this.#pick(['&', '|', '^'])} ${other()})`,
      () => `${this.#pick(['year', 'month', 'day'])}(${this.#column(this.#pick(['date', 'date', 'timestamp'])).name})`,
      () => `length(${this.#column(this.#pick(['string', 'bytes'])).name})`,
      () => `(${this.#condition(depth - 1)})`,
    ];
    if (kind === 'int') return this.#oneOf(...choices, ...arithmetic, ...integers);
    if (kind === 'real' || kind === 'decimal') return this.#oneOf(...choices, ...arithmetic, ...arithmetic);
    if (kind === 'date' || kind === 'timestamp') return this.#oneOf(...choices, () => `date(${same()})`);
    return this.#oneOf(...choices);
  }

  #condition(depth: number): string {
    const column = this.#column(this.#pick(KINDS));
    const left = (): string => this.#expression(column, depth);
    const literal = (): string => this.#literal(column);
    const right = (): string => (this.#chance(0.75) ? literal() : this.#column(column.kind).name);
    const not = this.#pick(['', '', 'not ']);
    const comparison = (): string => `${left()} ${this.#pick(OPERATORS)} ${right()}`;
    const isText = ['string', 'bytes', 'enum'].includes(column.kind);
    const number = (): string => this.#expression(this.#column(this.#pick(['int', 'decimal', 'real'])), depth);
    return this.#oneOf(
      comparison,
      comparison,
      comparison,
      () => `${left()} ${not}in (${literal()}, ${literal()}, ${right()})`,
      () => `${left()} ${not}between ${literal()} and ${literal()}`,
      () => `${this.#expression(this.#column(), depth)} is ${not}null`,
      () =>
        isText ? `${left()} ${not}like '${this.#pick(PATTERNS)}'` : `${number()} ${this.#pick(OPERATORS)} ${number()}`,
      () => (isText ? `${left()} like ${right()}` : `${number()} is ${not}${this.#pick(['true', 'false'])}`),
      () =>
        depth <= 0
          ? comparison()
          : `${not}((${this.#condition(depth - 1)}) ${this.#pick(['or', 'or', 'and', 'xor'])} (${this.#condition(depth - 1)}))`,
    );
  }

  #aggregate(): string {
    const of = (kind?: Kind): string => this.#expression(this.#column(kind), 1);
    return this.#oneOf(
      () => 'count(*)',
      () => `count(${of()})`,
      () => `${this.#pick(['sum', 'sum', 'avg'])}(${of(this.#pick(['int', 'decimal']))})`,
      () => `${this.#pick(['min', 'max'])}(${of(this.#pick(KINDS))})`,
      () => `${this.#pick(['bit_and', 'bit_or', 'bit_xor'])}(${of('int')})`,
      () => `any_value(${this.#column().name})`,
    );
  }

  query(): string {
    const shape = this.#pick(SHAPES);
    const id: Column = { name: 'id', kind: 'int', definition: '', values: ['-20', '0', '12', '30', '100'] };
    let from = `from ${shape.name}`;
    this.#columns = [id, ...COLUMNS];
    if (this.#chance(0.4)) {
      const at = this.#random.below(shape.indexes.length + 1);
      from += ` force index (k${at})`;
      const held = [shape.indexes[at] ?? 'i, sb', ...shape.primary, 'id'].join(' ').split(/\W+/);
      if (this.#chance(0.7)) this.#columns = this.#columns.filter(({ name }) => held.includes(name));
    }
    const conditions = Array.from({ length: this.#pick([0, 1, 1, 1, 2]) }, () =>
      this.#condition(this.#random.below(3)),
    );
    if (conditions.length > 0) from += ` where ${conditions.join(' and ')}`;
    const list = (make: () => string): string => Array.from({ length: 1 + this.#random.below(2) }, make).join(', ');
    const columns = (): string => list(() => this.#column().name);
    const keys = list(() => this.#expression(this.#column(), 1));
    const direction = (): string => this.#pick(['', ' desc']);
    const limit = `limit ${this.#random.below(12)}${this.#pick(['', '', ' offset 3'])}`;
    const { name: first } = this.#column();
    return this.#oneOf(
      () => `select ${this.#pick(['*', columns(), columns()])} ${from}`,
      () => `select ${list(() => this.#aggregate())} ${from}`,
      () => `select ${list(() => this.#aggregate())} ${from} group by ${keys}`,
      () => `select ${first}, ${this.#aggregate()} ${from} group by 1 ${this.#pick(['', `order by 1${direction()}`])}`,
      () => `select ${this.#pick([`distinct ${keys}`, `count(distinct ${keys})`])} ${from}`,
      () =>
        `select ${this.#pick(['id', 'id', 'concat(id)'])}, ${columns()} ${from} order by ${keys}${direction()} ${limit}`,
      () => `select ${columns()} ${from} ${this.#pick(['', `order by id${direction()}`])} ${limit}`,
    );
  }
}
