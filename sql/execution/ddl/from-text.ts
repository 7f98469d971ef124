/** Prints the FROM clause of a view in its canonical stored form, and lists the columns of each table in it. */

import {
  type Join,
  type JsonTableColumn,
  printReference,
  quoteIdentifier,
  type TableReference,
} from '../../../parser/index.ts';
import { findNamed } from '../../schema/find-named.ts';

/** A column that a query may reference, with its qualified name. */
export interface NamedColumn {
  readonly name: string;
  readonly text: string;
}

export interface Relation {
  readonly alias: string;
  /** Undefined if the table has an alias or is derived. */
  readonly database: string | undefined;
  readonly columns: readonly NamedColumn[];
}

export interface FromText {
  readonly text: string;
  readonly relations: readonly Relation[];
  /** The expansion of `*`. */
  readonly star: readonly NamedColumn[];
  /** The columns that USING and NATURAL joins coalesce, by lower-case name. */
  readonly merged: ReadonlyMap<string, NamedColumn>;
}

export interface TableNames {
  readonly database: string | undefined;
  /** Whether the table name is printed with its database. */
  readonly isShown: boolean;
  readonly columns: readonly string[];
}

export interface PrintedQuery {
  readonly text: string;
  readonly columns: readonly string[];
}

/** The callbacks that printing a FROM clause needs. */
export interface FromContext {
  /** Returns the visible columns of a table, view or CTE, and the database of a table or view. */
  table(schema: string | undefined, name: string): TableNames;
  /** Prints a derived table. `left` holds the preceding tables, for LATERAL. */
  derived(reference: Extract<TableReference, { kind: 'derived-table' }>, left: FromText | undefined): PrintedQuery;
  condition(expression: NonNullable<Join['on']>, from: FromText): string;
}

/** `prefix` qualifies the columns. */
function relationText(
  { text, columns: names }: PrintedQuery,
  alias: string,
  prefix = quoteIdentifier(alias),
  database?: string,
): FromText {
  const columns = names.map((name) => ({ name, text: `${prefix}.${quoteIdentifier(name)}` }));
  return { text, relations: [{ alias, database, columns }], star: columns, merged: new Map() };
}

export function printFromClause(context: FromContext, references: readonly TableReference[]): FromText | undefined {
  let all: FromText | undefined;
  for (const reference of references) {
    const next = referenceText(context, reference, all);
    all = all === undefined ? next : combineFromClauses(all, next, `(${all.text} join ${next.text})`);
  }
  return all;
}

function combineFromClauses(left: FromText, right: FromText, text: string): FromText {
  return {
    text,
    relations: [...left.relations, ...right.relations],
    star: [...left.star, ...right.star],
    merged: new Map([...left.merged, ...right.merged]),
  };
}

function referenceText(context: FromContext, reference: TableReference, left: FromText | undefined): FromText {
  switch (reference.kind) {
    case 'table': {
      const { table, alias, indexHints, partitions } = reference;
      const { database, isShown, columns } = context.table(table.schema?.name, table.name.name);
      const qualifier = database !== undefined && isShown ? `${quoteIdentifier(database)}.` : '';
      const named = qualifier + quoteIdentifier(table.name.name);
      const hints = indexHints.map(({ action, scope, indexes }) => {
        const list = indexes.map(({ name }) => quoteIdentifier(name)).join(',');
        return ` ${action.toUpperCase()} INDEX ${scope === undefined ? '' : `FOR ${scope.toUpperCase()} `}(${list})`;
      });
      const parts = partitions.map(({ name }) => quoteIdentifier(name)).join(',');
      const read = parts === '' ? named : `${named} PARTITION (${parts})`;
      const text = (alias === undefined ? read : `${read} ${quoteIdentifier(alias.name)}`) + hints.join('');
      if (alias !== undefined) return relationText({ text, columns }, alias.name);
      return relationText({ text, columns }, table.name.name, named, database);
    }
    case 'derived-table':
      return relationText(context.derived(reference, left), reference.alias.name);
    case 'json-table': {
      const columns = reference.columns.flatMap(jsonColumns);
      return relationText({ text: printReference(reference), columns }, reference.alias.name);
    }
    case 'join':
      return joinText(context, reference, left);
  }
}

function jsonColumns(column: JsonTableColumn): readonly string[] {
  return column.kind === 'nested' ? column.columns.flatMap(jsonColumns) : [column.name.name];
}

const JOIN_WORDS: Readonly<Record<Join['type'], string>> = {
  inner: 'join',
  cross: 'join',
  left: 'left join',
  right: 'left join',
  full: 'full outer join',
  straight: 'straight_join',
};

function joinText(context: FromContext, join: Join, outerLeft: FromText | undefined): FromText {
  const first = referenceText(context, join.left, outerLeft);
  const second = referenceText(context, join.right, first);
  // A right join is printed as the equivalent left join.
  const isRight = join.type === 'right';
  const [left, right] = isRight ? [second, first] : [first, second];
  const word = JOIN_WORDS[join.type];
  const common = commonColumns(join, left, right);
  const both = combineFromClauses(first, second, '');
  const on = join.on === undefined ? commonColumnJoinCondition(common) : context.condition(join.on, both);
  const text = `(${left.text} ${word} ${right.text}${on === '' ? '' : ` on(${on})`})`;
  if (common.length === 0) return { ...both, text };
  const kept = common.map(([one, other]) =>
    join.type === 'full' ? { name: one.name, text: `coalesce(${one.text},${other.text})` } : one,
  );
  const merged = new Map([...both.merged, ...kept.map((column) => [column.name.toLowerCase(), column] as const)]);
  const star = [...kept, ...[...left.star, ...right.star].filter(({ name }) => findNamed(kept, name) === undefined)];
  return { ...both, text, merged, star };
}

/** Returns the column pairs that USING or NATURAL compares. The first of each pair stays visible. */
function commonColumns(join: Join, left: FromText, right: FromText): readonly (readonly [NamedColumn, NamedColumn])[] {
  return left.star.flatMap((column) => {
    const isWanted = join.natural || findNamed(join.using, column.name) !== undefined;
    const twin = isWanted ? findNamed(right.star, column.name) : undefined;
    return twin === undefined ? [] : [[column, twin] as const];
  });
}

function commonColumnJoinCondition(common: readonly (readonly [NamedColumn, NamedColumn])[]): string {
  const equal = common.map(([left, right]) => `(${left.text} = ${right.text})`);
  return equal.length > 1 ? `(${equal.join(' and ')})` : (equal[0] ?? '');
}
