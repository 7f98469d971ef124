/** Generates random ALTER TABLE statements for a table that has rows. The `id` column is never changed. */

import type { Choices } from './choices.ts';
import { type Column, type ColumnOptions, randomColumn, type Table, valueFor } from './tables.ts';

export class Alterations {
  readonly #choices: Choices;
  readonly #options: ColumnOptions;
  readonly #table: Table;
  readonly #columns: Column[];
  /** Columns that the statement has not named yet. */
  #unnamed: Column[] = [];
  #names = 0;

  constructor(choices: Choices, options: ColumnOptions, table: Table) {
    this.#choices = choices;
    this.#options = options;
    this.#table = table;
    this.#columns = table.columns.filter(({ name }) => name !== 'id');
  }

  /** `present`: the names of the columns as they are now. */
  next(present: readonly string[]): string {
    this.#unnamed = present.flatMap((name) => this.#columns.findLast((column) => column.name === name) ?? []);
    const parts = this.#choices.some(this.#choices.once(6) ? 2 : 1, () => this.#part());
    return `ALTER TABLE ${this.#table.name} ${parts.join(', ')}`;
  }

  #part(): string {
    const choices = this.#choices;
    if (this.#unnamed.length === 0) return `ADD COLUMN ${this.#definition(this.#name('n'))}`;
    const keyParts = this.#keyParts();
    const column = choices.of(this.#unnamed);
    this.#unnamed = this.#unnamed.filter((other) => other !== column);
    return choices.of([
      () => `MODIFY ${this.#definition(column.name)}`,
      () => `MODIFY ${this.#definition(column.name)}`,
      () => `MODIFY ${this.#definition(column.name)}`,
      () => `CHANGE ${column.name} ${this.#definition(this.#name('n'))}`,
      () => `ADD COLUMN ${this.#definition(this.#name('n'))}`,
      () => `DROP COLUMN ${column.name}`,
      () => `ALTER COLUMN ${column.name} SET DEFAULT ${this.#default(column)}`,
      () => `ALTER COLUMN ${column.name} DROP DEFAULT`,
      () => `ADD ${choices.of(['', 'UNIQUE '])}KEY ${this.#name('k')} (${keyParts})`,
      () => `DROP KEY k${choices.below(3)}`,
      () => `ADD CONSTRAINT ${this.#table.name}_${this.#name('h')} CHECK (${column.name} IS NOT NULL OR id > 0)`,
    ])();
  }

  #name(letter: string): string {
    return `${letter}${++this.#names}`;
  }

  #definition(name: string): string {
    const choices = this.#choices;
    const column = randomColumn(name, choices, this.#options);
    this.#columns.push(column);
    const usual = choices.once(4) ? ` DEFAULT ${this.#default(column)}` : '';
    const place = choices.once(6) ? choices.of([' FIRST', ' AFTER id']) : '';
    return `${name} ${column.type}${choices.once(5) ? ' NOT NULL' : ' NULL'}${usual}${place}`;
  }

  /** MySQL takes no literals with a type here, and no calls. */
  #default(column: Column): string {
    return valueFor(column, this.#choices)
      .replace(/^[A-Z]+(?=')/, '')
      .replace(/^\w+\(.*/, 'NULL');
  }

  #keyParts(): string {
    const choices = this.#choices;
    const part = (): string => choices.of(this.#unnamed).name + choices.of(['', '', '', '', ' DESC', '(2)']);
    return choices.some(choices.between(1, 2), part).join(', ');
  }
}
