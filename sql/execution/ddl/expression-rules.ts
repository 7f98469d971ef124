/**
 * Validates expressions that are stored in the schema. They may use the table's columns and deterministic functions,
 * but no subqueries or variables. Each kind of owner has its own MySQL errors.
 */

import { type ColumnInfo, functionTraits, type SqlError, sqlErrors } from '../../../engine/index.ts';
import {
  type Expression,
  type FunctionCall,
  quoteIdentifier,
  treeNodes,
  type WindowFunction,
} from '../../../parser/index.ts';
import { isCondition } from '../../planning/binder/expression-text.ts';
import { isStoredCall } from '../../planning/binder/stored-calls.ts';
import { columnsOf } from './column-dependents.ts';

export interface ExpressionOwner {
  readonly kind: 'generated column' | 'default' | 'check' | 'functional index';
  /** The name of the column, constraint or index. */
  readonly name: string;
  /** The column that the expression belongs to: defaults, generated columns, and checks declared with a column. */
  readonly column?: ColumnInfo | undefined;
  /** True if it is being added to an existing table. */
  readonly isAdded?: boolean | undefined;
}

interface OwnerErrors {
  unknownColumn(name: string): SqlError;
  query(): SqlError;
  namedFunction(name: string): SqlError;
  row(): SqlError;
  variable(): SqlError;
  autoIncrement(): SqlError;
}

function errorsFor({ kind, name, isAdded }: ExpressionOwner): OwnerErrors {
  switch (kind) {
    case 'generated column':
      return {
        unknownColumn: (column) => sqlErrors.badField(column, 'generated column function'),
        query: () => sqlErrors.generatedColumnFunctionIsNotAllowed(name),
        namedFunction: (called) => sqlErrors.generatedColumnNamedFunctionIsNotAllowed(name, called),
        row: () => sqlErrors.generatedColumnRowValue(name),
        variable: () => sqlErrors.defaultValGeneratedVariables(name),
        autoIncrement: () => sqlErrors.generatedColumnRefAutoInc(name),
      };
    case 'default':
      return {
        unknownColumn: (column) => sqlErrors.badField(column, 'default value expression'),
        query: () => sqlErrors.defaultValGeneratedFunctionIsNotAllowed(name),
        namedFunction: (called) => sqlErrors.defaultValGeneratedNamedFunctionIsNotAllowed(name, called),
        row: () => sqlErrors.defaultValGeneratedRowValue(name),
        variable: () => sqlErrors.defaultValGeneratedVariables(name),
        autoIncrement: () => sqlErrors.defaultValGeneratedRefAutoInc(name),
      };
    case 'check':
      return {
        unknownColumn: (column) =>
          isAdded
            ? sqlErrors.badField(column, `check constraint ${name} expression`)
            : sqlErrors.checkConstraintRefersUnknownColumn(name, column),
        query: () => sqlErrors.checkConstraintFunctionIsNotAllowed(name),
        namedFunction: (called) => sqlErrors.checkConstraintNamedFunctionIsNotAllowed(name, called),
        row: () => sqlErrors.checkConstraintRowValue(name),
        variable: () => sqlErrors.checkConstraintVariables(name),
        autoIncrement: () => sqlErrors.checkConstraintRefersAutoIncrementColumn(name),
      };
    case 'functional index':
      return {
        unknownColumn: (column) => sqlErrors.badField(column, 'functional index'),
        query: () => sqlErrors.functionalIndexFunctionIsNotAllowed(name),
        namedFunction: () => sqlErrors.functionalIndexFunctionIsNotAllowed(name),
        row: () => sqlErrors.functionalIndexRowValueIsNotAllowed(name),
        variable: () => sqlErrors.defaultValGeneratedVariables(name),
        autoIncrement: () => sqlErrors.functionalIndexRefAutoIncrement(name),
      };
  }
}

const SUBQUERY_NODE_KINDS: ReadonlySet<string> = new Set(['subquery', 'exists', 'in-subquery', 'quantified', 'match']);
const VARIABLE_NODE_KINDS: ReadonlySet<string> = new Set(['user-variable', 'system-variable', 'variable-assignment']);

export function checkExpression(owner: ExpressionOwner, expression: Expression, columns: readonly ColumnInfo[]): void {
  const errors = errorsFor(owner);
  if (owner.kind === 'check' && !isCondition(expression)) throw sqlErrors.nonBooleanExprForCheckConstraint(owner.name);
  if (expression.kind === 'row') throw errors.row();
  checkSubexpressions(owner, errors, expression);
  for (const name of columnsOf(expression)) checkColumn(owner, errors, name, columns);
}

function checkSubexpressions(owner: ExpressionOwner, errors: OwnerErrors, tree: unknown): void {
  for (const value of treeNodes(tree)) {
    if (typeof value.kind !== 'string') continue;
    if (SUBQUERY_NODE_KINDS.has(value.kind)) throw errors.query();
    if (VARIABLE_NODE_KINDS.has(value.kind)) throw errors.variable();
    if (value.kind === 'aggregate') throw sqlErrors.invalidGroupFuncUse();
    if (value.kind === 'window-function') throw sqlErrors.windowInvalidWindowFuncUse((value as WindowFunction).name);
    if (value.kind === 'inserted-value') throw errors.namedFunction('values');
    if (value.kind === 'call' && 'name' in value && typeof value.name === 'string') {
      const { name } = value;
      if (isStoredCall(value as FunctionCall)) throw errors.namedFunction(quoteIdentifier(name));
      const use = functionTraits(name).inTableDefinitions;
      if (use === 'refused' || (use === 'defaults only' && owner.kind !== 'default')) throw errors.namedFunction(name);
    }
  }
}

function checkColumn(owner: ExpressionOwner, errors: OwnerErrors, name: string, columns: readonly ColumnInfo[]): void {
  const column = columns.find((candidate) => candidate.name.toLowerCase() === name);
  if (column === undefined) throw errors.unknownColumn(name);
  if (column.autoIncrement) throw errors.autoIncrement();
  const own = owner.column;
  if (own === undefined) return;
  if (owner.kind === 'check' && column.id !== own.id) {
    throw sqlErrors.columnCheckConstraintReferencesOtherColumn(owner.name);
  }
  const isLater = column.offset >= own.offset;
  if (owner.kind === 'generated column' && isLater && column.generated !== undefined) {
    throw sqlErrors.generatedColumnNonPrior();
  }
  const isComputed = column.generated !== undefined || column.default.kind === 'expression';
  if (owner.kind === 'default' && isLater && isComputed) throw sqlErrors.defaultValGeneratedNonPrior(owner.name);
}
