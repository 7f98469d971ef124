/**
 * Binds AST expressions to typed engine expressions. One binder serves one clause of one query block. The clause
 * determines which names are visible and whether aggregates and window functions are allowed.
 *
 * A correlated subquery becomes an Apply operator, which runs it for each outer row. An uncorrelated one becomes an
 * "initial subquery", which runs once before the main plan.
 */

import { runToCompletion, type Steps } from '../../../base/index.ts';
import {
  binaryCollation,
  coercibilityOf,
  defaultCollation,
  type Expression,
  fieldTypes,
  resolveConvertUsing,
  sqlErrors,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { isLiteral, quoteIdentifier } from '../../../parser/index.ts';
import { setNamesBinaryCollation } from '../../statement/literal-collation.ts';
import {
  COMPARISON_OPERATORS,
  columnOf,
  columnUids,
  isVolatile,
  readsOnlyColumns,
  uidsOf,
} from '../plan/expressions.ts';
import type { PlanColumn } from '../plan/logical-plan.ts';
import { type PendingApply, pendingApplyOfValue } from '../plan/plan-builders.ts';
import { bindAggregate } from './bind-aggregate.ts';
import type { BindContext } from './bind-context.ts';
import { bindSpecialSyntaxFunction } from './bind-functions.ts';
import { bindIndexedExpression, INDEXABLE_CLAUSES, withMultiValuedIndexColumns } from './bind-indexed-expression.ts';
import { bindAssignedLiteral, bindLiteral, callWithLiterals } from './bind-literal.ts';
import { bindComparison, bindInList } from './bind-rows.ts';
import { bindSubquery } from './bind-subquery.ts';
import { bindWindowCall } from './bind-window.ts';
import {
  type AggregateCollector,
  type EnclosingClause,
  type QueryBlock,
  resolveOutwards,
  type WindowCollector,
} from './block.ts';
import { columnDefault } from './column-default.ts';
import { argumentMode, type LiteralMode } from './literal-mode.ts';
import { callWithPlaceholders } from './parameter-types.ts';
import { plainOperands } from './plain-operands.ts';
import { tableOfOrigin } from './result-columns.ts';
import { type ClauseName, displayName, type FromScope, type ScopeColumn } from './scope.ts';

export interface ExpressionBinderOptions {
  readonly context: BindContext;
  readonly block: QueryBlock;
  readonly clause: ClauseName;
  /** Collects the Apply operators for the subqueries of this clause. */
  readonly applies: PendingApply[];
  /** If absent, an aggregate raises error 1111. */
  readonly aggregates?: AggregateCollector | undefined;
  /** True while the arguments of an aggregate are being bound. */
  readonly isInAggregate?: boolean | undefined;
  /** If absent, a window function raises error 3593. */
  readonly windows?: WindowCollector | undefined;
  /**
   * Whether select list aliases are tried before ('first') or after ('fallback') the columns of FROM. 'of rows' is like
   * 'fallback', but allows only aliases that are computed from a single row.
   */
  readonly aliases?: 'first' | 'fallback' | 'of rows' | 'none' | undefined;
  /** The only columns of FROM that are visible in HAVING. */
  readonly having?: HavingColumns | undefined;
  /** Resolves DEFAULT, DEFAULT(c) and VALUES(c) in statements that allow them. */
  readonly special?: DefaultAndValuesResolver | undefined;
  /** The default is 'parameter'. */
  readonly literals?: LiteralMode | undefined;
  /** The expression must have one value for the whole statement, as the argument of AGAINST does. */
  readonly isConstant?: boolean | undefined;
  /** Each expression is evaluated for a single row, so a call of LOAD_FILE() may suspend the statement. */
  readonly callsOnce?: boolean | undefined;
}

export interface DefaultAndValuesResolver {
  defaultOf(column: ast.ColumnReference | undefined): Expression;
  insertedValue(column: ast.ColumnReference): Expression;
}

/** The FROM columns that HAVING may reference: the grouped ones and the selected ones. */
export interface HavingColumns {
  readonly grouped: FromScope;
  readonly selected: FromScope;
}

/** The clauses whose subqueries may reference select list aliases. */
const CLAUSES_EXPOSING_ALIASES: ReadonlySet<ClauseName> = new Set([
  'field list',
  'group statement',
  'having clause',
  'qualify clause',
  'order clause',
]);

const CONDITION_CLAUSES: ReadonlySet<ClauseName> = new Set([
  'where clause',
  'on clause',
  'having clause',
  'qualify clause',
  'a table function argument',
]);

const BRANCHING_FUNCTIONS: ReadonlySet<string> = new Set(['if', 'ifnull', 'coalesce', 'elt']);

function hasBranches(node: ast.Expression): boolean {
  if (node.kind === 'call') return BRANCHING_FUNCTIONS.has(node.name);
  return node.kind === 'case' || (node.kind === 'logical' && node.operator === 'or');
}

/** Under SET NAMES binary, converts literals and function results in the connection character set to binary strings. */
export function toBinaryUnderNamesBinary(expression: Expression): Expression {
  if (expression.type.collation !== setNamesBinaryCollation) return expression;
  const coercibility = coercibilityOf(expression);
  if (coercibility === 3) return { ...expression, type: { ...expression.type, collation: defaultCollation } };
  if (expression.kind !== 'constant') {
    const bytes = resolveConvertUsing(expression, binaryCollation, coercibility);
    // A function result has one byte per character.
    return expression.kind === 'call' ? { ...bytes, type: { ...bytes.type, length: expression.type.length } } : bytes;
  }
  const value = expression.value === null ? null : Buffer.from(expression.value as string, 'utf8');
  return { ...expression, value, type: { ...fieldTypes.varbinary(value?.length ?? 0), nullable: value === null } };
}

/** An expression with a shorter text is bound in one step. */
const MAX_STEP_BYTES = 1024;
const NO_STEPS: readonly undefined[] = [];

export class ExpressionBinder implements EnclosingClause {
  readonly context: BindContext;
  readonly block: QueryBlock;
  readonly clause: ClauseName;
  readonly aggregates: AggregateCollector | undefined;
  readonly options: ExpressionBinderOptions;
  /** The results of `bindAhead`. */
  #boundAhead: Map<ast.Expression, Expression> | undefined;

  constructor(options: ExpressionBinderOptions) {
    this.context = options.context;
    this.block = options.block;
    this.clause = options.clause;
    this.aggregates = options.aggregates;
    this.options = options;
  }

  /**
   * Returns a binder for the same clause with different options, such as for the arguments of aggregates and window
   * functions.
   */
  with(changes: Partial<ExpressionBinderOptions>): ExpressionBinder {
    return new ExpressionBinder({ ...this.options, ...changes });
  }

  /** Returns the binder for the argument of `node` at `position`. */
  forArgument(node: ast.Expression, position = 0): ExpressionBinder {
    if (this.context.environment.literals === undefined) return this;
    const outer = this.options.literals ?? 'parameter';
    // A call must have the same constants as the index or the group that it stands for.
    const mayBeMatched = this.block.scope.indexed.length > 0 && INDEXABLE_CLAUSES.has(this.clause);
    const literals = mayBeMatched || this.clause === 'having clause' ? 'constant' : argumentMode(outer, node, position);
    return literals === outer ? this : this.with({ literals });
  }

  /** Whether the expression selects rows, so that an index may need its constant parts before any row is read. */
  get isCondition(): boolean {
    return CONDITION_CLAUSES.has(this.clause) || this.options.isConstant === true;
  }

  /** Whether the statement may finish without evaluating the expression, although it reads rows. */
  get mayBeSkipped(): boolean {
    return this.options.isConstant !== true && (!this.isCondition || this.context.branchDepth > 0);
  }

  call(name: string, args: readonly Expression[]): Expression {
    return this.context.hasPlaceholders
      ? callWithPlaceholders(this.context, name, args)
      : callWithLiterals(this.context, name, args);
  }

  /**
   * `bind` is recursive and cannot yield. This binds a long expression in steps, from its operands up, and keeps the result for
   * the call of `bind` that must follow.
   */
  bindAhead(node: ast.Expression): Iterable<void> {
    return node.end - node.start < MAX_STEP_BYTES ? NO_STEPS : this.#bindInSteps(node);
  }

  *#bindInSteps(node: ast.Expression): Steps<void> {
    const ahead = (this.#boundAhead ??= new Map());
    const isAggregate = node.kind === 'aggregate' && node.over === undefined;
    const own = 'query' in node ? bindSubquery(this, node) : isAggregate ? bindAggregate(this, node) : undefined;
    if (own !== undefined) {
      ahead.set(node, toBinaryUnderNamesBinary(this.context.expansion.expression(yield* own)));
      return;
    }
    const branches = hasBranches(node) ? 1 : 0;
    this.context.branchDepth += branches;
    try {
      let stepEnd = node.start + MAX_STEP_BYTES;
      for (const operand of plainOperands(node, this.context)) {
        if (operand.end - operand.start < MAX_STEP_BYTES) ahead.set(operand, this.bind(operand));
        else yield* this.#bindInSteps(operand);
        if (operand.end < stepEnd) continue;
        stepEnd = operand.end + MAX_STEP_BYTES;
        yield;
      }
    } finally {
      this.context.branchDepth -= branches;
    }
    ahead.set(node, this.bind(node));
  }

  /** Binds a scalar expression. A row constructor raises error 1241. */
  bind(node: ast.Expression): Expression {
    const known = this.#boundAhead?.get(node);
    if (known !== undefined) return known;
    const { indexed } = this.block.scope;
    const branches = hasBranches(node) ? 1 : 0;
    this.context.branchDepth += branches;
    try {
      const bound =
        indexed.length === 0
          ? this.#bindNode(node)
          : (bindIndexedExpression(this, indexed, node, () => this.#bindNode(node)) ??
            withMultiValuedIndexColumns(this, node, this.#bindNode(node)));
      return toBinaryUnderNamesBinary(this.context.expansion.expression(bound));
    } finally {
      this.context.branchDepth -= branches;
    }
  }

  /**
   * Binds a value that is assigned to a column. Under SET NAMES binary, a string literal need not be converted to bytes
   * first.
   */
  bindValue(node: ast.Expression): Expression {
    return bindAssignedLiteral(node, this.context) ?? (node.kind === 'string' ? this.#bindNode(node) : this.bind(node));
  }

  #bindNode(node: ast.Expression): Expression {
    if (isLiteral(node) || node.kind === 'parameter')
      return bindLiteral(node, this.context, this.options.literals ?? 'parameter');
    switch (node.kind) {
      case 'column':
        return this.#bindColumn(node);
      case 'default':
        if (this.options.special === undefined) return this.#defaultOf(node.column);
        return this.options.special.defaultOf(node.column);
      case 'inserted-value':
        return this.insertedValue(node.column) ?? this.#bindOuterValuesReference(node.column);
      case 'logical':
        return this.balancedLogicalCall(node.operator, this.bindAll(node.operands));
      case 'unary':
        return this.#bindUnary(node);
      case 'binary':
        return this.#bindBinary(node);
      case 'quantified':
      case 'in-subquery':
      case 'exists':
      case 'subquery':
        return runToCompletion(bindSubquery(this, node));
      case 'in-list':
        return this.negate(bindInList(this, node), node.negated);
      case 'between':
        return this.negate(this.call('between', this.bindAll([node.operand, node.low, node.high])), node.negated);
      case 'row':
        throw sqlErrors.operandColumns(1);
      case 'aggregate':
        return node.over === undefined ? this.bindAggregate(node) : bindWindowCall(this, node);
      case 'window-function':
        return bindWindowCall(this, node);
      default:
        return bindSpecialSyntaxFunction(this, node);
    }
  }

  bindAll(nodes: readonly ast.Expression[]): Expression[] {
    return nodes.map((node) => this.bind(node));
  }

  negate(expression: Expression, negated: boolean): Expression {
    return negated ? this.call('not', [expression]) : expression;
  }

  /** Folds the flat operand list into a balanced tree, so that long chains stay shallow. */
  balancedLogicalCall(
    operator: 'and' | 'or',
    operands: readonly Expression[],
    from = 0,
    to = operands.length,
  ): Expression {
    if (to - from === 1) return operands[from] as Expression;
    const middle = (from + to) >> 1;
    const left = this.balancedLogicalCall(operator, operands, from, middle);
    return this.call(operator, [left, this.balancedLogicalCall(operator, operands, middle, to)]);
  }

  #bindUnary(node: ast.UnaryExpression): Expression {
    const { operator, operand } = node;
    if (operator === '-' && (operand.kind === 'integer' || operand.kind === 'decimal' || operand.kind === 'float')) {
      return bindLiteral(operand, this.context, this.options.literals ?? 'parameter', true);
    }
    const bound = this.bind(operand);
    return this.call(operator === '-' ? 'unary -' : operator, [bound]);
  }

  #bindBinary({ operator, left, right }: ast.BinaryExpression): Expression {
    if (COMPARISON_OPERATORS.includes(operator)) return bindComparison(this, operator, left, right);
    if (operator === 'sounds like')
      return this.call('=', [this.call('soundex', [this.bind(left)]), this.call('soundex', [this.bind(right)])]);
    return this.call(operator === '||' ? 'concat' : operator, [this.bind(left), this.bind(right)]);
  }

  #bindColumn(reference: ast.ColumnReference): Expression {
    const { having } = this.options;
    if (having !== undefined) return this.#bindHavingColumn(reference, having) ?? this.#bindOuterColumn(reference);
    const aliases = this.options.aliases ?? 'none';
    const aliased = aliases === 'first' ? this.#resolveSelectAlias(reference) : undefined;
    if (aliased !== undefined) return aliased;
    const found = this.block.scope.find(reference, this.clause);
    if (found !== undefined) return this.#columnOf(found);
    if (aliases === 'of rows') return this.#resolveUngroupedAlias(reference) ?? this.#bindOuterColumn(reference);
    const fallback = aliases === 'fallback' ? this.#resolveSelectAlias(reference) : undefined;
    return fallback ?? this.#bindOuterColumn(reference);
  }

  /**
   * Resolves an alias in the arguments of an aggregate. Throws 1111 if it cannot be computed from the FROM columns
   * alone.
   */
  #resolveUngroupedAlias(reference: ast.ColumnReference): Expression | undefined {
    const aliased = this.#resolveSelectAlias(reference);
    if (aliased === undefined || readsOnlyColumns(aliased, uidsOf(this.block.scope.columns))) return aliased;
    throw sqlErrors.invalidGroupFuncUse();
  }

  /**
   * Binds VALUES(c) in a query. It is NULL unless the query is inside the ON DUPLICATE KEY UPDATE clause of c's table.
   */
  #bindOuterValuesReference(reference: ast.ColumnReference): Expression {
    const { type } = this.#bindColumn(reference);
    const crossed: QueryBlock[] = [];
    for (let block = this.block; block.outer !== undefined; block = block.outer) {
      if (block.scope.find(reference, this.clause) !== undefined) break;
      crossed.push(block);
      const value = block.enclosing?.insertedValue(reference);
      if (value === undefined) continue;
      for (const inner of crossed) columnUids(value, inner.correlated);
      return value;
    }
    return { kind: 'constant', value: null, type: { ...type, nullable: true } };
  }

  /** Binds DEFAULT(c) in a query, where c is a table column. */
  #defaultOf(reference: ast.ColumnReference | undefined): Expression {
    const found = reference === undefined ? undefined : this.block.scope.find(reference, this.clause);
    if (found !== undefined) this.context.requireColumnAccess(found);
    const origin = found?.origin;
    if (reference === undefined || origin === undefined) {
      throw sqlErrors.badField(reference === undefined ? 'DEFAULT' : displayName(reference), this.clause);
    }
    const table = tableOfOrigin(this.context.environment, origin);
    const column = table?.columns.find(({ name }) => name === origin.column);
    return columnDefault(column, reference.name.name, this.context.environment);
  }

  #resolveSelectAlias(reference: ast.ColumnReference): Expression | undefined {
    return reference.table === undefined ? this.block.aliases.find(reference.name.name, this.clause) : undefined;
  }

  /**
   * Resolves a name in HAVING. A grouped column takes precedence over an alias, and an alias over a selected column.
   */
  #bindHavingColumn(reference: ast.ColumnReference, { grouped, selected }: HavingColumns): Expression | undefined {
    const aliased = this.#resolveSelectAlias(reference);
    const group = grouped.find(reference, this.clause);
    if (group !== undefined) {
      const column = this.#columnOf(group);
      const { name } = reference.name;
      if (reference.table === undefined) {
        this.block.aliases.warnIfAmbiguous(column, name, this.clause, this.context.warnings);
      }
      return column;
    }
    if (aliased !== undefined) return this.#rejectWindowAlias(aliased, reference);
    const column = selected.find(reference, this.clause);
    return column === undefined ? undefined : this.#columnOf(column);
  }

  #columnOf(found: ScopeColumn): Expression {
    this.context.requireColumnAccess(found);
    const column: Expression = {
      kind: 'column',
      index: found.uid,
      type: found.type,
      name: found.name,
      source: qualifiedNameOf(found),
      isStored: found.origin !== undefined,
    };
    if (found.origin?.isUniqueTimestamp === true) return { ...column, isUniqueTimestamp: true };
    return found.coercibility === undefined ? column : { ...column, coercibility: found.coercibility };
  }

  #bindOuterColumn(reference: ast.ColumnReference): Expression {
    const found = resolveOutwards(this.block, ({ outer, enclosing }) => {
      const column = outer?.scope.find(reference, this.clause);
      return column === undefined ? enclosing?.findAlias(reference, this.clause) : this.#columnOf(column);
    });
    if (found !== undefined) return found;
    if (this.block.outer === undefined && reference.table === undefined) {
      // SELECT is required on an unknown column of the first table, so that a user who may not read the whole table
      // cannot learn which columns exist.
      this.context.requireNamedColumnAccess(this.block.scope.relations[0]?.guarded, reference.name.name, 'SELECT');
    }
    const hasTables = this.block.outer !== undefined || this.block.scope.relations.length > 0;
    if (reference.table !== undefined && !hasTables) throw sqlErrors.unknownTable(reference.table.name, this.clause);
    throw sqlErrors.badField(displayName(reference), this.clause);
  }

  // ---- Used by the subqueries of this clause ----

  get isInAggregate(): boolean {
    return this.options.isInAggregate === true;
  }

  bindAggregate(node: ast.AggregateFunction): Expression {
    return runToCompletion(bindAggregate(this, node));
  }

  insertedValue(reference: ast.ColumnReference): Expression | undefined {
    return this.options.special?.insertedValue(reference);
  }

  /**
   * Resolves an alias for the clause `from` of a subquery. Throws 1247 or 3594 if its value is computed after the
   * subquery.
   */
  findAlias(reference: ast.ColumnReference, from: ClauseName): Expression | undefined {
    const found = CLAUSES_EXPOSING_ALIASES.has(this.clause) ? this.#resolveSelectAlias(reference) : undefined;
    if (found === undefined) {
      if (reference.table === undefined) this.block.aliases.rejectForwardReference(reference.name.name);
      return undefined;
    }
    const uids = columnUids(found);
    const isGrouped = this.clause === 'having clause' && from === 'having clause';
    if (!isGrouped && this.aggregates?.calls.some((call) => uids.has(call.uid)) === true) {
      throw sqlErrors.illegalReference(reference.name.name, 'reference to group function');
    }
    const value = this.#rejectWindowAlias(found, reference);
    if (!isVolatile(value) || this.clause === 'group statement') return value;
    // The subquery compares all its rows with one value, even if it assigns the variable that the alias reads.
    const step = pendingApplyOfValue(value, () => this.context.nextUid());
    this.options.applies.push(step);
    return { ...columnOf(step.output[0] as PlanColumn), coercibility: coercibilityOf(value) };
  }

  /** Throws 3594 if the alias refers to the result of a window function. */
  #rejectWindowAlias(aliased: Expression, reference: ast.ColumnReference): Expression {
    const uids = columnUids(aliased);
    if (this.options.windows?.windows.some(({ calls }) => calls.some((call) => uids.has(call.uid))) === true) {
      throw sqlErrors.windowInvalidWindowFuncAliasUse(reference.name.name);
    }
    return aliased;
  }
}

function qualifiedNameOf({ relation, name }: ScopeColumn): string {
  const prefixOf = (part: string): string => (part === '' ? '' : `${quoteIdentifier(part)}.`);
  return prefixOf(relation.database) + prefixOf(relation.alias) + quoteIdentifier(name);
}
