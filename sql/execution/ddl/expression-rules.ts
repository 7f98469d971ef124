/**
 * Validates expressions that are stored in the schema. They may use the table's columns and deterministic functions,
 * but no subqueries or variables. Each kind of owner has its own MySQL errors.
 */

import { type ColumnInfo, functionTraits, type SqlError, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import {
  type Expression,
  type FunctionCall,
  quoteIdentifier,
  treeNodes,
  type WindowFunction,
} from '../../../parser/index.ts';
import { isCondition } from '../../planning/binder/expression-text.ts';
import { isStoredCall } from '../../planning/binder/stored-calls.ts';
import { findNamed } from '../../schema/find-named.ts';
import { computationOrder } from '../../schema/table/computed-order.ts';
import { hasExpressionDefault } from '../dml/assigned-value.ts';
import { columnNamesIn, referencedColumnNames } from './column-dependents.ts';

export interface ExpressionOwner {
  readonly kind: 'generated column' | 'default' | 'check' | 'functional index';
  /** The name of the column, constraint or index. */
  readonly name: string;
  /** The column that the expression belongs to: defaults, generated columns, and checks declared with a column. */
  readonly column?: ColumnInfo | undefined;
  /** True if it is being added to an existing table. */
  readonly isAdded?: boolean | undefined;
}

/** Each error takes the name of the owner. */
interface OwnerErrors {
  unknownColumn(owner: string, column: string, isAdded?: boolean): SqlError;
  query(owner: string): SqlError;
  namedFunction(owner: string, called: string): SqlError;
  row(owner: string): SqlError;
  variable(owner: string): SqlError;
  autoIncrement(owner: string): SqlError;
}

const ERRORS: Readonly<Record<ExpressionOwner['kind'], OwnerErrors>> = {
  'generated column': {
    unknownColumn: (_owner, column) => sqlErrors.badField(column, 'generated column function'),
    query: sqlErrors.generatedColumnFunctionIsNotAllowed,
    namedFunction: sqlErrors.generatedColumnNamedFunctionIsNotAllowed,
    row: sqlErrors.generatedColumnRowValue,
    variable: sqlErrors.defaultValGeneratedVariables,
    autoIncrement: sqlErrors.generatedColumnRefAutoInc,
  },
  default: {
    unknownColumn: (_owner, column) => sqlErrors.badField(column, 'default value expression'),
    query: sqlErrors.defaultValGeneratedFunctionIsNotAllowed,
    namedFunction: sqlErrors.defaultValGeneratedNamedFunctionIsNotAllowed,
    row: sqlErrors.defaultValGeneratedRowValue,
    variable: sqlErrors.defaultValGeneratedVariables,
    autoIncrement: sqlErrors.defaultValGeneratedRefAutoInc,
  },
  check: {
    unknownColumn: (owner, column, isAdded) =>
      isAdded
        ? sqlErrors.badField(column, `check constraint ${owner} expression`)
        : sqlErrors.checkConstraintRefersUnknownColumn(owner, column),
    query: sqlErrors.checkConstraintFunctionIsNotAllowed,
    namedFunction: sqlErrors.checkConstraintNamedFunctionIsNotAllowed,
    row: sqlErrors.checkConstraintRowValue,
    variable: sqlErrors.checkConstraintVariables,
    autoIncrement: sqlErrors.checkConstraintRefersAutoIncrementColumn,
  },
  'functional index': {
    unknownColumn: (_owner, column) => sqlErrors.badField(column, 'functional index'),
    query: sqlErrors.functionalIndexFunctionIsNotAllowed,
    namedFunction: (owner) => sqlErrors.functionalIndexFunctionIsNotAllowed(owner),
    row: sqlErrors.functionalIndexRowValueIsNotAllowed,
    variable: sqlErrors.defaultValGeneratedVariables,
    autoIncrement: sqlErrors.functionalIndexRefAutoIncrement,
  },
};

const SUBQUERY_NODE_KINDS: ReadonlySet<string> = new Set(['subquery', 'exists', 'in-subquery', 'quantified', 'match']);
const VARIABLE_NODE_KINDS: ReadonlySet<string> = new Set(['user-variable', 'system-variable', 'variable-assignment']);

export function checkExpression(owner: ExpressionOwner, expression: Expression, columns: readonly ColumnInfo[]): void {
  const errors = ERRORS[owner.kind];
  if (owner.kind === 'check' && !isCondition(expression)) throw sqlErrors.nonBooleanExprForCheckConstraint(owner.name);
  if (expression.kind === 'row') throw errors.row(owner.name);
  checkSubexpressions(owner, errors, expression);
  for (const name of referencedColumnNames(expression)) checkColumn(owner, errors, name, columns);
}

function checkSubexpressions(owner: ExpressionOwner, errors: OwnerErrors, tree: unknown): void {
  for (const value of treeNodes(tree)) {
    if (typeof value.kind !== 'string') continue;
    if (SUBQUERY_NODE_KINDS.has(value.kind)) throw errors.query(owner.name);
    if (VARIABLE_NODE_KINDS.has(value.kind)) throw errors.variable(owner.name);
    if (value.kind === 'aggregate') throw sqlErrors.invalidGroupFuncUse();
    if (value.kind === 'window-function') throw sqlErrors.windowInvalidWindowFuncUse((value as WindowFunction).name);
    if (value.kind === 'inserted-value') throw errors.namedFunction(owner.name, 'values');
    if (value.kind === 'call' && 'name' in value && typeof value.name === 'string') {
      const { name } = value;
      if (isStoredCall(value as FunctionCall)) throw errors.namedFunction(owner.name, quoteIdentifier(name));
      const use = functionTraits(name).inTableDefinitions;
      if (use === 'refused' || (use === 'defaults only' && owner.kind !== 'default'))
        throw errors.namedFunction(owner.name, name);
    }
  }
}

/** The other rules for the columns that an expression reads apply to the finished table: see `columnReferenceErrors`. */
function checkColumn(owner: ExpressionOwner, errors: OwnerErrors, name: string, columns: readonly ColumnInfo[]): void {
  const column = findNamed(columns, name);
  if (column === undefined) throw errors.unknownColumn(owner.name, name, owner.isAdded);
  if (column.autoIncrement && owner.kind === 'functional index') throw errors.autoIncrement(owner.name);
  if (owner.kind === 'check' && owner.column !== undefined && column.id !== owner.column.id)
    throw sqlErrors.columnCheckConstraintReferencesOtherColumn(owner.name);
}

function columnError(owner: ExpressionOwner, name: string, columns: readonly ColumnInfo[]): SqlError | undefined {
  const column = findNamed(columns, name);
  if (column?.autoIncrement === true) return ERRORS[owner.kind].autoIncrement(owner.name);
  if (column === undefined || owner.column === undefined || column.offset < owner.column.offset) return undefined;
  if (owner.kind === 'generated column' && column.generated !== undefined) return sqlErrors.generatedColumnNonPrior();
  const isComputed = column.generated !== undefined || hasExpressionDefault(column);
  return owner.kind === 'default' && isComputed ? sqlErrors.defaultValGeneratedNonPrior(owner.name) : undefined;
}

/**
 * Returns the errors of the table's stored expressions whose columns are unsuitable: they are computed later, or are
 * AUTO_INCREMENT. ALTER TABLE can cause that without changing the expression itself.
 */
export function columnReferenceErrors({ columns, checks }: TableInfo): SqlError[] {
  const owned = columns.flatMap((column): (readonly [ExpressionOwner, string])[] => {
    const { name, generated, default: given } = column;
    if (column.isIndexExpression === true) return [];
    if (generated !== undefined) return [[{ kind: 'generated column', name, column }, generated.text]];
    return given.kind === 'expression' ? [[{ kind: 'default', name, column }, given.text]] : [];
  });
  const ofChecks = checks.map(({ name, text }) => [{ kind: 'check', name }, text] as const);
  return [...owned, ...ofChecks].flatMap(([owner, text]) =>
    [...columnNamesIn(text)].flatMap((name) => columnError(owner, name, columns) ?? []),
  );
}

/** Returns whether a generated column reads a later column with an expression default, which MySQL refuses. */
export function readsLaterDefault({ columns }: TableInfo): boolean {
  const defaulted = columns.filter(hasExpressionDefault);
  if (defaulted.length === 0) return false;
  return columns.some(({ generated, offset }) => {
    const read = generated && columnNamesIn(generated.text);
    return defaulted.some((later) => later.offset > offset && read?.has(later.name.toLowerCase()) === true);
  });
}

/** Returns 3107 if an expression default depends on itself through generated columns. */
export function circularDefaultError({ columns }: TableInfo): SqlError | undefined {
  const offsets = new Map(columns.map(({ name, offset }) => [name.toLowerCase(), offset]));
  const inputs = new Map<number, readonly number[]>();
  for (const { offset, generated, default: given } of columns) {
    const text = generated?.text ?? (given.kind === 'expression' ? given.text : undefined);
    if (text !== undefined)
      inputs.set(
        offset,
        [...columnNamesIn(text)].flatMap((name) => offsets.get(name) ?? []),
      );
  }
  const pending = new Set(inputs.keys());
  for (const offset of computationOrder(inputs, inputs.keys())) {
    if (inputs.get(offset)?.some((input) => pending.has(input)) === true) return sqlErrors.generatedColumnNonPrior();
    pending.delete(offset);
  }
  return undefined;
}
