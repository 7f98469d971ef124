/** Generates random queries that nest sorts, limits, set operations, grouping sets, windows, joins and CTEs. */

import type { SeededRandom } from '../../../base/index.ts';

/** Expressions over table `t` of `TABLES`. Those of one list can stand in one column of a union. */
const NUMBERS = ['i', 'i', 'id', 'id % 7', 'i * 2', 'yr'];
const AMOUNTS = ['n', 'n', 'n * i', 'coalesce(n, 0)', 'i', 'null'];
const OTHERS = [
  ['s', 's', "concat(s, 'x')", "'ab'", 'null'],
  ['sb'],
  ['da', 'dt'],
  ['f', 'i'],
  ['u', 'id'],
  ['bl'],
  ['ti'],
  ['ts'],
];
const CONDITIONS = ['id < 200', 'i > 5', 'id >= 0', 'id < 0', 'n is not null', 'id between 100 and 140', "s >= 'b'"];
const FRAMES = [
  '',
  'rows unbounded preceding',
  'rows between 2 preceding and 1 following',
  'rows between current row and unbounded following',
  'rows between 3 preceding and 2 preceding',
  'rows between 1 following and 3 following',
  'range between current row and unbounded following',
];
const ROW_FUNCTIONS = [
  ...['row_number()', 'ntile(4)', 'lag(a)', 'lead(a, 2, -1)', 'first_value(a)', 'last_value(a)', 'nth_value(a, 2)'],
  ...['count(c)', 'count(*)', 'min(a)', 'max(a)'],
];
const RANKS = ['rank()', 'dense_rank()', 'floor(cume_dist() OVER * 100)', 'floor(percent_rank() OVER * 100)'];
const AMOUNT_FUNCTIONS = ['sum(b)', 'avg(b)', 'sum(a)', 'avg(a)', 'max(b)', 'lag(b, 1, 0)'];
const VALUE_FUNCTIONS = ['min(c)', 'max(c)', 'lead(c)', 'lag(c, 1, c)', 'first_value(c)'];

/** Every subquery has an integer `a`, an exact number `b`, and a value `c` whose kind is chosen for the whole query. */
export class OperatorQueryMaker {
  readonly #random: SeededRandom;
  #others: readonly string[] = [];

  constructor(random: SeededRandom) {
    this.#random = random;
  }

  #pick<T>(items: readonly T[]): T {
    return items[this.#random.below(items.length)]!;
  }

  /** The rows of the query have a defined order, except for values that compare as equal. */
  query(): string {
    this.#others = this.#pick(OTHERS);
    return `select a, b, c from (${this.#nested(1 + this.#random.below(3))}) q order by ${this.#order()}`;
  }

  #order(): string {
    return this.#pick(['abc', 'bca', 'cab', 'cba'])
      .split('')
      .map((column) => `${column}${this.#pick(['', ' desc'])}`)
      .join(', ');
  }

  #nested(depth: number): string {
    if (depth === 0) {
      const columns = `${this.#pick(NUMBERS)} a, ${this.#pick(AMOUNTS)} b, ${this.#pick(this.#others)} c`;
      return `select ${columns} from t where ${this.#pick(CONDITIONS)}`;
    }
    const input = (): string => `(${this.#nested(depth - 1)})`;
    const leaf = (): string => `(${this.#nested(0)})`;
    return this.#pick([
      () => `select * from ${input()} x order by ${this.#order()} limit ${this.#pick(['0', '1', '7', '5, 20', '900'])}`,
      () => `select count(*) a, 1 b, null c from (select * from ${input()} x limit ${this.#pick(['3', '40, 9'])}) y`,
      () => `${input()} ${this.#pick(['union all', 'union all', 'union', 'intersect', 'except'])} ${leaf()}`,
      () => `select distinct * from ${input()} x`,
      () => this.#grouped(input()),
      () => this.#window(input()),
      () => this.#joined(input(), leaf()),
      () => this.#joined(leaf(), input()),
      () => `with shared as ${input()} ${this.#joined('shared', 'shared')}`,
    ])();
  }

  #grouped(input: string): string {
    const amount = this.#pick(['sum(b)', 'avg(b)', 'avg(a)', 'count(b)', 'count(*)', 'min(b)', 'count(distinct b)']);
    const sets = this.#pick(['a, c', 'a, c with rollup', 'c, a with rollup', 'cube(a, c)', 'grouping sets (a, c, a)']);
    return `select a, ${amount} b, c from ${input} x group by ${sets}`;
  }

  #window(input: string): string {
    const partition = this.#pick(['', 'partition by c', 'partition by a % 3', 'partition by a']);
    const [ordered, whole] = [
      `over (${partition} order by ${this.#order()} ${this.#pick(FRAMES)})`,
      `over (${partition})`,
    ];
    const peers = `over (${partition} order by ${this.#pick(['a', 'b desc', 'c'])})`;
    const rank = this.#pick(RANKS);
    const a = this.#pick([
      `${this.#pick(ROW_FUNCTIONS)} ${ordered}`,
      rank.includes('OVER') ? rank.replace('OVER', peers) : `${rank} ${peers}`,
    ]);
    const amount = this.#pick(AMOUNT_FUNCTIONS);
    // Functions that tell equal rows apart share one window, so that their results stay together.
    const b = `${amount} ${amount.startsWith('lag') ? ordered : this.#pick([ordered, whole, peers])}`;
    const c = this.#pick(['c', `${this.#pick(VALUE_FUNCTIONS)} ${ordered}`]);
    return `select ${a} a, ${b} b, ${c} c from ${input} x`;
  }

  #joined(left: string, right: string): string {
    const condition = this.#pick([
      'x.a = y.a',
      'x.a = y.a and x.c = y.c',
      'x.c <=> y.c and x.a < 3',
      'x.a <=> y.a and x.b <=> y.b',
      'x.a > y.a + 25 and x.a < y.a + 28',
    ]);
    const join = this.#pick(['join', 'left join', 'exists', 'not exists']);
    if (join.endsWith('join'))
      return `select x.a, y.b, ${this.#pick(['x', 'y'])}.c from ${left} x ${join} ${right} y on ${condition}`;
    return `select * from ${left} x where ${join} (select 1 from ${right} y where ${condition})`;
  }
}
