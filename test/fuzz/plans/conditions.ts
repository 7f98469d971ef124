/** Generates the conditions on one table for the plan fuzzer. */

import type { Choices } from '../choices.ts';
import type { Column, Table } from './schema.ts';

/** A table under its alias in a query. */
export interface Source {
  readonly table: Table;
  readonly alias: string;
}

const SHARE_STEPS = 1_000_000;

export class Conditions {
  readonly #choices: Choices;

  constructor(choices: Choices) {
    this.#choices = choices;
  }

  /** Returns a condition that an index can serve. Most of them match few rows. */
  indexed(source: Source): string {
    const choices = this.#choices;
    if (choices.once(8)) return `(${this.#onIndex(source)} OR ${this.#onIndex(source)})`;
    if (choices.once(12)) return `${this.#onIndex(source)} AND ${this.#onIndex(source)}`;
    return this.#onIndex(source);
  }

  /** Returns a condition on any column, which most often keeps a large part of the rows. */
  filter(source: Source): string {
    const choices = this.#choices;
    const column = choices.of(source.table.columns);
    const name = `${source.alias}.${column.name}`;
    if (column.isNullable === true && choices.once(2)) return `${name} IS ${choices.of(['', 'NOT '])}NULL`;
    if (column.hasFewValues === true) return `${name} ${choices.of(['=', '=', '<>'])} ${this.#value(column)}`;
    if (choices.once(8)) return `${name} NOT IN (${this.#values(column)})`;
    return `${name} ${choices.of(['<', '>', '>=', '<>'])} ${this.#value(column)}`;
  }

  /** Returns equalities on the named columns. */
  equalities(source: Source, names: readonly string[]): string[] {
    return names.map((name) => `${this.reference(source, name)} = ${this.#value(columnOf(source, name))}`);
  }

  /** Returns the condition of keyset pagination: the row comes after a given one in the order of the columns. */
  after(source: Source, names: readonly string[], isDescending: boolean): string {
    const operator = isDescending ? '<' : '>';
    const columns = names.map((name) => `${source.alias}.${name}`);
    const values = names.map((name) => this.#value(columnOf(source, name)));
    if (names.length > 1 && this.#choices.once(2)) return `(${columns.join(', ')}) ${operator} (${values.join(', ')})`;
    const from = (i: number): string => {
      const beyond = `${columns[i]} ${operator} ${values[i]}`;
      return i === names.length - 1 ? beyond : `(${beyond} OR (${columns[i]} = ${values[i]} AND ${from(i + 1)}))`;
    };
    return from(0);
  }

  /** Returns the column, or sometimes the expression that generates it. */
  reference(source: Source, name: string): string {
    const { expression } = columnOf(source, name);
    const isSpelledOut = expression !== undefined && this.#choices.once(2);
    return isSpelledOut ? expression.replaceAll('$', source.alias) : `${source.alias}.${name}`;
  }

  #onIndex(source: Source): string {
    const choices = this.#choices;
    const index = choices.of(source.table.indexes);
    if (index.length > 1 && choices.once(6)) {
      const row = (): string => `(${index.map((name) => this.#value(columnOf(source, name))).join(', ')})`;
      const columns = `(${index.map((name) => `${source.alias}.${name}`).join(', ')})`;
      if (choices.once(4)) return `${columns} = ${row()}`;
      return `${columns} IN (${choices.some(choices.between(2, 6), row).join(', ')})`;
    }
    // The entries of a secondary index end with the primary key.
    const parts = [...new Set([...index, ...source.table.key])];
    const isLeadingFew = columnOf(source, parts[0] as string).hasFewValues === true;
    const last = Math.min(parts.length - 1, isLeadingFew ? choices.of([0, 1, 1, 1]) : choices.of([0, 0, 0, 1]));
    // Without the first column, only a skip scan can use the index.
    const first = isLeadingFew && last > 0 && choices.once(6) ? 1 : 0;
    const leading = parts.slice(first, last).map((name) => this.#points(source, name));
    return [...leading, this.#narrow(source, parts[last] as string)].join(' AND ');
  }

  #points(source: Source, name: string): string {
    const column = columnOf(source, name);
    const reference = this.reference(source, name);
    return this.#choices.once(4)
      ? `${reference} IN (${this.#values(column)})`
      : `${reference} = ${this.#value(column)}`;
  }

  #narrow(source: Source, name: string): string {
    const choices = this.#choices;
    const column = columnOf(source, name);
    if (column.hasFewValues === true || choices.once(2)) return this.#points(source, name);
    const reference = this.reference(source, name);
    const share = this.#share();
    const width = choices.of([0.0002, 0.001, 0.005, 0.02]);
    const [low, high] = [column.at(share), column.at(Math.min(1, share + width))];
    const isInteger = /^\d+$/.test(low);
    return choices.of([
      `${reference} BETWEEN ${low} AND ${high}`,
      `${reference} >= ${low} AND ${reference} < ${high}`,
      `${reference} > ${column.at(1 - width)}`,
      `${reference} <= ${column.at(width)}`,
      `(${reference} = ${low} OR ${reference} = ${high})`,
      `${reference} <=> ${low}`,
      ...(column.isText === true ? [`${reference} LIKE ${low.slice(0, choices.between(5, 6))}%'`] : []),
      ...(column.isNullable === true ? [`(${reference} = ${low} OR ${reference} IS NULL)`] : []),
      ...(isInteger ? [`${reference} = '${low}'`, `${reference} = ${low} + 1`] : []),
    ]);
  }

  #values(column: Column): string {
    const count = column.hasFewValues === true ? 2 : this.#choices.of([2, 3, 5, 20]);
    return this.#choices.some(count, () => this.#value(column)).join(', ');
  }

  #value(column: Column): string {
    return column.at(this.#share());
  }

  #share(): number {
    return this.#choices.below(SHARE_STEPS) / SHARE_STEPS;
  }
}

export function columnOf({ table }: Source, name: string): Column {
  const column = table.columns.find((candidate) => candidate.name === name);
  if (column === undefined) throw new Error(`${table.name} has no column ${name}`);
  return column;
}
