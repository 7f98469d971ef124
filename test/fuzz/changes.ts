/** Generates random DML statements whose outcome does not depend on the query plan. */

import type { Choices } from './choices.ts';
import type { ExpressionSource, Scope } from './expressions.ts';
import { clause, list, type Piece, piece } from './piece.ts';
import { scopeColumns, type Table, valueFor } from './tables.ts';

export interface Change {
  readonly sql: Piece;
  readonly table: Table;
}

export class Changes {
  readonly #choices: Choices;
  readonly #expressions: Pick<ExpressionSource, 'of'>;
  readonly #tables: readonly Table[];
  readonly #condition: (scope: Scope) => Piece;

  /** `condition` generates the WHERE clauses. */
  constructor(
    choices: Choices,
    expressions: Pick<ExpressionSource, 'of'>,
    tables: readonly Table[],
    condition = (scope: Scope): Piece => expressions.of('condition', scope, 2),
  ) {
    this.#condition = condition;
    this.#choices = choices;
    this.#expressions = expressions;
    this.#tables = tables;
  }

  next(): Change {
    const table = this.#choices.of(this.#tables);
    const sql = this.#choices.of([
      () => this.#insert(table),
      () => this.#insert(table),
      () => this.#update(table),
      () => this.#delete(table),
    ])();
    return { sql, table };
  }

  #insert(table: Table): Piece {
    const choices = this.#choices;
    const columns = table.columns.filter(
      ({ isGenerated, name }) => !isGenerated && (name === 'id' || !choices.once(6)),
    );
    const row = (): Piece =>
      piece(
        'other',
        '(',
        ...columns.flatMap((column, i) => [
          i === 0 ? '' : ', ',
          column.name === 'id'
            ? String(table.nextId())
            : choices.once(4)
              ? this.#expressions.of(column.kind, { columns: [] }, 1)
              : piece(column.kind, valueFor(column, choices)),
        ]),
        ')',
      );
    const verb = choices.of(['INSERT INTO', 'INSERT INTO', 'INSERT IGNORE INTO', 'REPLACE INTO']);
    const rows = list(choices.some(choices.between(1, 3), row));
    const assigned = choices.of(columns);
    const duplicate =
      verb === 'INSERT INTO' && assigned.name !== 'id' && choices.once(3)
        ? clause(
            ` ON DUPLICATE KEY UPDATE ${assigned.name} = `,
            this.#expressions.of(assigned.kind, { columns: scopeColumns(table, table.name) }, 1),
          )
        : '';
    return piece(
      'other',
      `${verb} ${table.name} (${columns.map(({ name }) => name).join(', ')}) VALUES `,
      rows,
      duplicate,
    );
  }

  #update(table: Table): Piece {
    const choices = this.#choices;
    const scope = { columns: scopeColumns(table, table.name) };
    const free = table.columns.filter(({ isGenerated, name }) => !isGenerated && name !== 'id');
    const assignments = list(
      choices.some(choices.between(1, 2), () => {
        const column = choices.of(free);
        return piece('other', `${column.name} = `, this.#expressions.of(column.kind, scope, choices.below(3)));
      }),
    );
    const ignore = choices.once(4) ? 'IGNORE ' : '';
    return piece(
      'other',
      `UPDATE ${ignore}${table.name} SET `,
      assignments,
      this.#where(table),
      ' ORDER BY id',
      this.#limit(),
    );
  }

  #delete(table: Table): Piece {
    return piece(
      'other',
      `DELETE FROM ${table.name}`,
      this.#where(table),
      ' ORDER BY id',
      clause(` LIMIT ${this.#choices.between(1, 4)}`),
    );
  }

  #where(table: Table): Piece {
    return clause(' WHERE ', this.#condition({ columns: scopeColumns(table, table.name) }));
  }

  #limit(): Piece | string {
    return this.#choices.once(3) ? clause(` LIMIT ${this.#choices.between(1, 6)}`) : '';
  }
}
