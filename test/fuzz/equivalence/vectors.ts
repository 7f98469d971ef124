/**
 * Vector searches for the equivalence test. At the highest effort, an index must give the exact result. The elements come
 * from small sets, so that there are ties, duplicates, zero vectors and lengths that the index cannot represent.
 */

import type { Choices } from '../choices.ts';
import { parameter, sql } from '../piece.ts';
import type { Statement } from './workload.ts';

/** Enough for a segment with an index. */
const ROWS = 1100;
const ELEMENTS = [
  [0, 1, -1],
  [0, 0.1, -0.7, 2, 3.5, -40, 9],
  [1000, 1000.001, 1000.5, 999],
  [0, 1e-20, 1, 2, -3, 1e20],
];

export class VectorWorkload {
  readonly #choices: Choices;
  readonly #dimension: number;
  readonly #elements: readonly number[];
  readonly #function: string;
  readonly #load: string;

  constructor(choices: Choices) {
    this.#choices = choices;
    this.#dimension = choices.of([1, 3, 8, 17, 40]);
    this.#elements = choices.of(ELEMENTS);
    this.#function = choices.of(['VEC_COSINE_DISTANCE', 'VEC_L2_DISTANCE']);
    this.#load = `INSERT INTO vt VALUES ${choices.some(ROWS, (id) => this.#row(id))}`;
  }

  #vector(): string {
    return `'[${this.#choices.some(this.#dimension, () => this.#choices.of(this.#elements))}]'`;
  }

  #row(id: number): string {
    return `(${id}, ${id % 50}, ${this.#choices.once(400) ? 'NULL' : this.#vector()})`;
  }

  /** Returns the statements that create and fill the table. */
  setUp(hasIndexes: boolean): readonly string[] {
    const columns = `id INT NOT NULL, k INT NOT NULL, e VECTOR(${this.#dimension})`;
    if (!hasIndexes) return [`CREATE TABLE vt (${columns})`, this.#load];
    const key = this.#choices.of(['PRIMARY KEY (id)', 'PRIMARY KEY (k, id)', 'KEY (k)']);
    const partitions = this.#choices.of([
      '',
      'PARTITION BY RANGE (id) (PARTITION a VALUES LESS THAN (50), PARTITION b VALUES LESS THAN MAXVALUE)',
    ]);
    return [`CREATE TABLE vt (${columns}, ${key}, VECTOR INDEX ((${this.#function}(e)))) ${partitions}`, this.#load];
  }

  /** Returns a change and two queries. */
  next(): readonly Statement[] {
    const choices = this.#choices;
    const change = choices.of([
      sql`DELETE FROM vt WHERE k = ${String(choices.below(50))}`,
      sql`UPDATE vt SET e = ${this.#vector()} WHERE id % 97 = ${String(choices.below(97))}`,
    ]);
    return [{ sql: change }, this.#query(), this.#query()];
  }

  #query(): Statement {
    const choices = this.#choices;
    const vector = parameter(() => this.#vector());
    const from = sql`(SELECT *, ${this.#function}(e, ${vector}) AS d FROM vt) s`;
    const where = choices.of([
      'TRUE',
      'k < 25',
      'k % 25 = 3',
      'id > 60',
      'e IS NOT NULL',
      'd < 0.5',
      'd > 0.5',
      `e > ${this.#vector()}`,
      'id IN (SELECT k FROM vt)',
    ]);
    const order = choices.of(['d', 'd', 'd', '-d DESC', 'd * -2 DESC', 'd / -2', 'd DESC', 'e']);
    const query = choices.once(8)
      ? sql`SELECT MIN(e), MAX(e), COUNT(DISTINCT e) FROM ${from} WHERE ${where}`
      : sql`SELECT id, e, d FROM ${from} WHERE ${where} ORDER BY ${order}, id LIMIT ${choices.of(['1', '10', '5, 30'])}`;
    return { sql: query, isOrdered: true };
  }
}
