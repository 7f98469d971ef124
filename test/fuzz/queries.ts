/** Generates random queries whose result does not depend on the query plan. */

import type { Choices } from './choices.ts';
import { type ExpressionSource, type Scope, type ScopeColumn, several, type ValueKind } from './expressions.ts';
import { clause, list, type Piece, piece } from './piece.ts';
import { scopeColumns, type Table } from './tables.ts';

export interface Query {
  readonly sql: Piece;
  /** Whether the order of the rows is part of the answer. */
  readonly isOrdered: boolean;
}

export interface Source {
  readonly sql: Piece;
  readonly columns: readonly ScopeColumn[];
  readonly keys: readonly string[];
}

const DEPTH = 3;

export class Queries {
  readonly #choices: Choices;
  readonly #expressions: ExpressionSource;
  readonly #tables: readonly Table[];
  #aliases = 0;

  constructor(choices: Choices, expressions: ExpressionSource, tables: readonly Table[]) {
    this.#choices = choices;
    this.#expressions = expressions;
    this.#tables = tables;
  }

  next(): Query {
    this.#aliases = 0;
    const choices = this.#choices;
    if (choices.once(4)) return this.#constants();
    if (choices.once(5)) return this.#grouped();
    if (choices.once(8)) return this.#united();
    if (choices.once(8)) return this.#withWindows();
    return this.#plain();
  }

  #scope({ columns, keys }: Source): Scope {
    const subquery = (kind: ValueKind, outer: Scope, rows: 'one' | 'many'): Piece => this.#subquery(kind, outer, rows);
    return { columns, order: keys.join(', '), subquery };
  }

  /** Expressions alone. */
  #constants(): Query {
    const values = several(this.#choices, 3, () =>
      this.#expressions.of(this.#expressions.anyKind(), { columns: [] }, DEPTH),
    );
    return { sql: piece('other', 'SELECT ', values), isOrdered: true };
  }

  #plain(): Query {
    const choices = this.#choices;
    const source = this.#source();
    const scope = this.#scope(source);
    const items = several(choices, 4, () =>
      this.#expressions.of(this.#expressions.anyKind(), scope, choices.below(DEPTH)),
    );
    const isOrdered = choices.once(2);
    const order = isOrdered ? this.#order(scope) : '';
    const limit = isOrdered && choices.once(2) ? clause(` LIMIT ${choices.between(0, 5)}`) : '';
    return { sql: piece('other', 'SELECT ', items, ' FROM ', source.sql, this.#where(scope), order, limit), isOrdered };
  }

  #withWindows(): Query {
    const source = this.#source();
    const scope = this.#scope(source);
    const items = several(this.#choices, 2, () => this.#expressions.window(scope, 2));
    return {
      sql: piece('other', 'SELECT ', items, clause(' FROM ', source.sql, this.#where(scope))),
      isOrdered: false,
    };
  }

  /** Grouping keys are numbers, because any of several equal strings could represent a group. */
  #grouped(): Query {
    const choices = this.#choices;
    const source = this.#source();
    const scope = this.#scope(source);
    const aggregates = several(choices, 3, () => this.#expressions.aggregate(scope, choices.below(DEPTH)));
    const having = choices.once(4) ? clause(' HAVING ', this.#expressions.aggregate(scope, 1, true), ' > 1') : '';
    if (choices.once(3)) {
      return {
        sql: piece('other', 'SELECT ', aggregates, clause(' FROM ', source.sql, this.#where(scope), having)),
        isOrdered: false,
      };
    }
    const key = choices.of([
      ...source.columns.filter(({ kind }) => kind === 'number').map(({ sql }) => sql),
      ...source.keys.map((name) => `${name} % 3`),
    ]);
    const rollup = choices.once(6) ? clause(' WITH ROLLUP') : '';
    const sql = piece(
      'other',
      `SELECT ${key}, `,
      aggregates,
      ' FROM ',
      source.sql,
      this.#where(scope),
      ` GROUP BY ${key}`,
      rollup,
      having,
    );
    return { sql, isOrdered: false };
  }

  #united(): Query {
    const choices = this.#choices;
    const kinds = choices.some(choices.between(1, 2), () => choices.of(['number', 'text', 'moment', 'time'] as const));
    const half = (): Piece => {
      const source = this.#source();
      const scope = this.#scope(source);
      return piece(
        'other',
        'SELECT ',
        list(kinds.map((kind) => this.#expressions.of(kind, scope, 1))),
        ' FROM ',
        source.sql,
        this.#where(scope),
      );
    };
    return { sql: piece('other', half(), ' UNION ALL ', half()), isOrdered: false };
  }

  #where(scope: Scope): Piece | string {
    if (this.#choices.once(3)) return '';
    return clause(' WHERE ', this.#expressions.of('condition', scope, this.#choices.between(1, DEPTH)));
  }

  #order(scope: Scope): Piece {
    const direction = this.#choices.of(['', ' DESC']);
    const value = this.#expressions.of(this.#expressions.anyKind(), scope, 1);
    return piece('other', ' ORDER BY ', clause('(', value, `)${direction}, `), scope.order ?? '1');
  }

  #source(): Source {
    const choices = this.#choices;
    const first = this.#table();
    if (!choices.once(3)) return first;
    const second = this.#table();
    const columns = [...first.columns, ...second.columns];
    const keys = [...first.keys, ...second.keys];
    const kind = choices.of(['JOIN', 'LEFT JOIN', 'RIGHT JOIN', 'STRAIGHT_JOIN']);
    const condition = choices.once(2)
      ? piece('condition', `${first.keys[0]} = ${second.keys[0]}`)
      : this.#expressions.of('condition', { columns }, 1);
    return { sql: piece('other', first.sql, clause(` ${kind} `, second.sql, ' ON ', condition)), columns, keys };
  }

  #table(): Source {
    const table = this.#choices.of(this.#tables);
    const alias = `t${++this.#aliases}`;
    const from = this.#choices.once(6) ? `(SELECT * FROM ${table.name})` : table.name;
    return { sql: piece('other', `${from} ${alias}`), columns: scopeColumns(table, alias), keys: [`${alias}.id`] };
  }

  /** One value for each row of the query around it, or several where only a condition asks. */
  #subquery(kind: ValueKind, outer: Scope, rows: 'one' | 'many'): Piece {
    const { sql, columns, keys } = this.#table();
    const scope: Scope = { columns: [...columns, ...outer.columns] };
    const value = this.#expressions.of(kind, scope, 1);
    const where = clause(' WHERE ', this.#expressions.of('condition', scope, 1));
    return piece('other', 'SELECT ', value, ' FROM ', sql, where, rows === 'one' ? ` ORDER BY ${keys[0]} LIMIT 1` : '');
  }
}
