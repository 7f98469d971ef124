/**
 * Range analysis: converts a table's filters to conditions on single columns. It recognizes comparisons of a plain
 * column with values that are constant during the scan, combined with AND and OR, and pushes NOT down. Here `part` is a
 * column's offset in the table. `access-path.ts` matches the result against each index.
 */

import { flatMap, pushAll } from '../../../base/index.ts';
import {
  type CallExpression,
  type Collation,
  type ColumnExpression,
  type Expression,
  type FieldType,
  fieldTypes,
  isNumeric,
  isPadded,
  isTemporal,
  localTimeOperand,
  localTimeToTimestampBound,
  operandsOf,
  RowSet,
} from '../../../engine/index.ts';
import {
  argumentsOf,
  columnUids,
  combineConditions,
  integerConstant,
  isVolatile,
  NEGATED_OPERATORS,
  NULL_CONSTANT,
  readsAnyColumn,
  SWAPPED_OPERATORS,
  uidsOf,
} from '../plan/expressions.ts';
import { listedRow, MAX_RANGES } from '../plan/key-ranges.ts';
import type { DataSource } from '../plan/logical-plan.ts';
import type { KeyCondition, KeyPartCondition } from '../plan/physical-plan.ts';

export interface SargablePredicate {
  /** The filter that it was derived from. */
  readonly source: Expression;
  readonly condition: KeyCondition;
  /** True if it is equivalent to the filter, so that rows in its ranges need no recheck. */
  readonly exact: boolean;
}

export function sargablePredicates(source: DataSource): readonly SargablePredicate[] {
  const reader = new PredicateExtractor(source);
  return flatMap(source.conditions, (condition) => {
    const found = reader.extract(condition, false);
    return found === undefined ? [] : [{ source: condition, ...found }];
  });
}

type DerivedPredicate = Omit<SargablePredicate, 'source'>;

class PredicateExtractor {
  readonly #tableColumnIds: ReadonlySet<number>;
  readonly #offsetsByColumnId: ReadonlyMap<number, number>;
  readonly #tableStatistics: DataSource['figures'];

  constructor(source: DataSource) {
    this.#tableColumnIds = uidsOf(source.columns);
    this.#tableStatistics = source.figures;
    this.#offsetsByColumnId = new Map(source.columns.map((column, i) => [column.uid, source.offsets[i] as number]));
  }

  /**
   * Returns the key condition of an expression, or undefined if there is none. A NULL result rejects the row whether or
   * not it is negated.
   */
  extract(node: Expression, negated: boolean): DerivedPredicate | undefined {
    if (node.kind === 'column' && node.type.class === 'int')
      return this.#extractComparison(node, negated ? '=' : '<>', integerConstant(0));
    if (node.kind !== 'call') return undefined;
    const [first, second] = node.args;
    if (first === undefined) return undefined;
    switch (node.name) {
      case 'not':
        return this.extract(first, !negated);
      case 'and':
      case 'or':
        return (node.name === 'and') === negated
          ? this.#extractDisjunction(node, negated)
          : this.#extractConjunction(node, negated);
      case 'is null':
      case 'is not null':
        if (negated === (node.name === 'is null'))
          return this.#buildPredicate(first, [], (part) => ({ kind: 'bounds', part, low: undefined, high: undefined }));
        return this.#extractEqualities(first, [NULL_CONSTANT], true);
      case 'in': {
        const values = node.args.slice(1);
        return negated
          ? this.#buildPredicate(first, values, (part) => ({ kind: 'others', part, values }))
          : this.#extractEqualities(first, values, false);
      }
      case 'row in':
        return negated ? undefined : this.#extractRowSet(RowSet.of(node)!);
      case 'like':
        return negated ? undefined : this.#extractLike(node);
      default: {
        const operator = negated ? NEGATED_OPERATORS[node.name] : node.name;
        const swapped = operator === undefined ? undefined : SWAPPED_OPERATORS[operator];
        if (operator === undefined || swapped === undefined || second === undefined) return undefined;
        return this.#extractComparison(first, operator, second) ?? this.#extractComparison(second, swapped, first);
      }
    }
  }

  #extractConjunction(node: CallExpression, negated: boolean): DerivedPredicate | undefined {
    const facts = node.args.map((arg) => this.extract(arg, negated));
    const known = facts.filter((fact) => fact !== undefined);
    if (known.length === 0) return undefined;
    const exact = known.length === facts.length && known.every((fact) => fact.exact);
    return { condition: allOf(known.map((fact) => fact.condition)), exact };
  }

  #extractDisjunction(node: CallExpression, negated: boolean): DerivedPredicate | undefined {
    const facts: DerivedPredicate[] = [];
    const switches: Expression[] = [];
    for (const arg of operandsOf(node.name, node)) {
      const fact = this.extract(arg, negated);
      if (fact !== undefined) facts.push(fact);
      else if (!negated && isParameterOnlyCondition(arg) && this.#tableStatistics.isFalse(arg)) switches.push(arg);
      else return undefined;
    }
    if (facts.length === 0) return undefined;
    const condition = anyOf(facts.map((fact) => fact.condition));
    if (switches.length > 0) return { condition: withParameterGuards(condition, switches), exact: false };
    return { condition, exact: facts.every((fact) => fact.exact) };
  }

  #extractRowSet(set: RowSet): DerivedPredicate | undefined {
    const lists = set.impliedLists().flatMap((list) => this.extract(list, false) ?? []);
    if (lists.length < 2) return lists[0] && { ...lists[0], exact: false };
    const conditions = lists.map(({ condition }) => condition);
    if (conditions.every((list) => list.kind === 'points' && list.values.length === set.size))
      return { condition: { kind: 'and', conditions, listedRows: set.size }, exact: false };
    // In some TIMESTAMP and PAD SPACE comparisons, a value is more than one point.
    if (set.size > MAX_RANGES) return undefined;
    const rows = Array.from({ length: set.size }, (_, row) => set.equalityWith(row));
    return this.extract(combineConditions('or', rows), false);
  }

  #extractComparison(column: Expression, operator: string, value: Expression): DerivedPredicate | undefined {
    const bound = { value, open: operator === '<' || operator === '>' };
    switch (operator) {
      case '=':
      case '<=>':
        // See `evaluateBound`.
        if (operator === '=' && mayEqualSeveralIntegers(column, value))
          return this.#buildPredicate(column, [value], (part) => ({ kind: 'bounds', part, low: bound, high: bound }));
        return this.#extractEqualities(column, [value], operator === '<=>');
      case '<>':
        return this.#buildPredicate(column, [value], (part) => ({ kind: 'others', part, values: [value] }));
      default: {
        const [low, high] = operator.startsWith('<') ? [undefined, bound] : [bound, undefined];
        return this.#buildPredicate(column, [value], (part) => ({ kind: 'bounds', part, low, high }), true);
      }
    }
  }

  #extractEqualities(
    column: Expression,
    values: readonly Expression[],
    nullSafe: boolean,
  ): DerivedPredicate | undefined {
    if (values.some((value) => mayEqualSeveralIntegers(column, value))) return undefined;
    const make = (part: number): KeyPartCondition => ({ kind: 'points', part, values, nullSafe });
    const fact = this.#buildPredicate(column, values, make) ?? this.#extractCrossTypeEquality(column, values, make);
    return fact ?? (nullSafe ? undefined : this.#extractPadSpaceEquality(column, values));
  }

  /**
   * Handles a NO PAD column that is compared in a PAD SPACE binary collation, such as utf8mb4_bin. The equal strings
   * differ in their trailing spaces, so they all sort between the bare value and that value followed by '!'.
   */
  #extractPadSpaceEquality(compared: Expression, values: readonly Expression[]): DerivedPredicate | undefined {
    const column = withoutCasts(compared);
    const { type } = column;
    const part = column.kind === 'column' ? this.#offsetsByColumnId.get(column.index) : undefined;
    const { collation } = compared.type;
    if (part === undefined || type.class !== 'string' || isPadded(type) || !isPadded(compared.type)) return undefined;
    const isText = (value: Expression): boolean => value.type.class === 'string' && value.type.collation === collation;
    if (!collation.name.endsWith('_bin') || !values.every((value) => this.#isConstantForScan(value) && isText(value)))
      return undefined;
    const text = { ...fieldTypes.longtext(), collation: type.collation };
    const ranges = values.map((value): KeyCondition => {
      const bare: Expression = { kind: 'call', name: 'rtrim', args: [value], type: text };
      const args = [bare, { kind: 'constant', value: '!', type: text } as const];
      const end: Expression = { kind: 'call', name: 'concat', args, type: text };
      return { kind: 'bounds', part, low: { value: bare, open: false }, high: { value: end, open: false } };
    });
    return { condition: anyOf(ranges), exact: false };
  }

  /** Handles a column that is compared as another type, if equal values still map to one key. See `keyBound`. */
  #extractCrossTypeEquality(
    compared: Expression,
    values: readonly Expression[],
    make: (part: number) => KeyPartCondition,
  ): DerivedPredicate | undefined {
    const column = withoutCasts(compared);
    const offset = column.kind === 'column' ? this.#offsetsByColumnId.get(column.index) : undefined;
    const isAlike = ({ type }: Expression): boolean =>
      type.class === 'null' || (type.class === compared.type.class && type.collation === compared.type.collation);
    if (offset === undefined || !hasOneKeyPerValue(column.type, compared)) return undefined;
    const isKnown = values.every((value) => this.#isConstantForScan(value) && isAlike(value));
    return isKnown ? { condition: make(offset), exact: false } : undefined;
  }

  #isConstantForScan(value: Expression): boolean {
    return !readsAnyColumn(value, this.#tableColumnIds) && !isVolatile(value);
  }

  #extractLike({ args }: CallExpression): DerivedPredicate | undefined {
    const [text, pattern, escaping] = args;
    if (text === undefined || pattern === undefined) return undefined;
    const { class: kind, collation } = withoutCasts(text).type;
    if (kind !== 'bytes' && !(kind === 'string' && PREFIX_ORDER.test(collation.name))) return undefined;
    if (escaping !== undefined && (escaping.kind !== 'constant' || typeof escaping.value !== 'string'))
      return undefined;
    const mark = escaping === undefined ? '\\' : (escaping.value as string);
    // The collation of the column applies, not that of the pattern.
    const compared = { ...pattern, type: { ...pattern.type, collation: text.type.collation } };
    const make = (part: number): KeyPartCondition => ({ kind: 'like', part, pattern, mark });
    const fact = this.#buildPredicate(text, [compared], make) ?? this.#extractCrossTypeEquality(text, [compared], make);
    return fact && { ...fact, exact: false };
  }

  /** `isOrder` means that the comparison depends on key order, not only on equality. */
  #buildPredicate(
    column: Expression,
    values: readonly Expression[],
    make: (part: number) => KeyCondition,
    isOrder = false,
  ): DerivedPredicate | undefined {
    const timestamp = localTimeOperand(column);
    if (timestamp !== undefined) return this.#buildPredicate(timestamp, values, (part) => toUtcCondition(make(part)));
    const bare = bareColumn(column);
    const offset = bare === undefined ? undefined : this.#offsetsByColumnId.get(bare.index);
    if (bare === undefined || offset === undefined) return undefined;
    const { type } = bare;
    if (!values.every((value) => this.#isConstantForScan(value) && isComparable(type, value.type))) return undefined;
    const exact =
      bare === column &&
      !(isOrder && isPadded(type)) &&
      values.every((value) => comparesWithoutConversion(type, value.type));
    return { condition: make(offset), exact };
  }
}

/** Converts a condition on the local times of a TIMESTAMP column to one that covers their instants. */
function toUtcCondition(condition: KeyCondition): KeyCondition {
  switch (condition.kind) {
    case 'points': {
      // Under <=>, a NULL for a missing second occurrence would select the rows that are NULL.
      const second = condition.nullSafe ? 'latest' : 'repeated';
      const values = condition.values.flatMap((value) => [
        localTimeToTimestampBound('earliest', value),
        localTimeToTimestampBound(second, value),
      ]);
      return { ...condition, values };
    }
    case 'bounds': {
      const { low, high } = condition;
      return {
        ...condition,
        low: low && { ...low, value: localTimeToTimestampBound('earliest', low.value) },
        high: high && { ...high, value: localTimeToTimestampBound('latest', high.value) },
      };
    }
    default:
      return condition;
  }
}

/** Returns whether the expression is a boolean that depends only on the statement's parameters. */
function isParameterOnlyCondition(node: Expression): boolean {
  return (node.type.class === 'int' || node.type.class === 'null') && columnUids(node).size === 0 && !isVolatile(node);
}

/**
 * Adds the switches as OR alternatives, because a cached plan may run with parameters that make them true. Every leaf
 * gets them, since an index may use any leaf alone.
 */
function withParameterGuards(condition: KeyCondition, values: readonly Expression[]): KeyCondition {
  if (condition.kind === 'and' && condition.listedRows !== undefined) {
    const rows = Array.from({ length: condition.listedRows }, (_, row) => listedRow(condition.conditions, row));
    return withParameterGuards({ kind: 'or', conditions: rows }, values);
  }
  if (condition.kind === 'and' || condition.kind === 'or')
    return { ...condition, conditions: condition.conditions.map((part) => withParameterGuards(part, values)) };
  return { kind: 'or', conditions: [condition, { kind: 'switch', part: condition.part, values }] };
}

/** Collations without contractions, in which the sort key of a prefix is a prefix of the sort key. */
const PREFIX_ORDER = /^(\w+_bin|\w+_general_ci|utf8mb\d_unicode(_520)?_ci|utf8mb4_0900_\w+|latin1_swedish_ci)$/;

/** Returns the column if the node is a column or an order-preserving numeric cast of one. */
function bareColumn(node: Expression): ColumnExpression | undefined {
  if (node.kind === 'column') return node;
  const [inner] = argumentsOf(node, 'cast', 'to decimal');
  if (inner?.kind !== 'column') return undefined;
  const isAsDouble =
    inner.type.class === 'decimal' && inner.type.length <= DOUBLE_DIGITS && node.type.name === 'double';
  if (inner.type.class !== 'int' && !isAsDouble) return undefined;
  return node.type.class === 'real' || node.type.class === 'decimal' ? inner : undefined;
}

/** Returns true if a BIGINT column is compared as a double, so that one value may equal a range of its keys. */
function mayEqualSeveralIntegers(column: Expression, value: Expression): boolean {
  if (value.type.class !== 'real' || bareColumn(column)?.type.name !== 'bigint') return false;
  return value.kind !== 'constant' || Math.abs(value.value as number) > Number.MAX_SAFE_INTEGER;
}

/** Distinct decimals with at most this many digits convert to distinct doubles. */
const DOUBLE_DIGITS = 15;

/** Strips the implicit casts that comparisons add. Explicit casts may truncate, and have other names. */
function withoutCasts(node: Expression): Expression {
  if (node.type.vector !== undefined) return node;
  const [inner] = argumentsOf(node, 'cast');
  const isSameText = node.type.class === 'bytes' || node.type.collation.charset === inner?.type.collation.charset;
  return inner !== undefined && isSameText ? withoutCasts(inner) : node;
}

/** Character sets in which strings and byte sequences correspond one to one. */
const UNIQUE_ENCODING_CHARSETS = /^(utf8mb[34]|ascii|latin1)$/;

/**
 * Returns whether each compared value maps to one key of the column: an ENUM compared as a string, or a string compared
 * as bytes or with a binary collation.
 */
function hasOneKeyPerValue(column: FieldType, { type }: Expression): boolean {
  if (column.class === 'enum') return type.class === 'string' && areDistinct(['', ...column.elements], type.collation);
  if (column.class !== 'string' || !UNIQUE_ENCODING_CHARSETS.test(column.collation.charset)) return false;
  if (type.class === 'bytes') return true;
  return type.class === 'string' && type.collation.name.endsWith('_bin') && (isPadded(column) || !isPadded(type));
}

function areDistinct(texts: readonly string[], collation: Collation): boolean {
  return new Set(texts.map((text) => collation.groupKey(text))).size === texts.length;
}

/** Returns whether a value of this type can be converted to bounds in the column's key order. */
function isComparable(column: FieldType, value: FieldType): boolean {
  if (value.class === 'null') return true;
  if (column.class === 'int') return column.name === 'bit' ? value.class === 'int' : isNumeric(value.class);
  if (column.class === 'decimal' || column.class === 'real') return isNumeric(value.class) && column.name !== 'float';
  if (column.class === 'string') return value.class === 'string' && value.collation === column.collation;
  return value.class === column.class && (column.class === 'bytes' || isTemporal(column.class));
}

function comparesWithoutConversion(column: FieldType, value: FieldType): boolean {
  if (column.class !== value.class) return value.class === 'null';
  return column.class === 'int' || column.class === 'string' || column.class === 'bytes' || column.class === 'real';
}

/* ---- combining conditions ---- */

export function flattenConditions(kind: 'and' | 'or', conditions: readonly KeyCondition[]): readonly KeyCondition[] {
  if (!conditions.some((condition) => condition.kind === kind)) return conditions;
  return flatMap(conditions, (condition) =>
    condition.kind === kind && !('listedRows' in condition) ? condition.conditions : [condition],
  );
}

/** How far back a bound searches for its opposite bound. The limit keeps long chains of conditions linear. */
const MAX_BOUND_LOOKBACK = 8;

/** Returns the conjunction. A lower and an upper bound on one column are merged into one range. */
export function allOf(conditions: readonly KeyCondition[]): KeyCondition {
  const merged: KeyCondition[] = [];
  for (const next of flattenConditions('and', conditions)) {
    if (next.kind !== 'bounds') {
      merged.push(next);
      continue;
    }
    const nearby = merged.slice(-MAX_BOUND_LOOKBACK);
    const distance = nearby.findIndex((known) => mergeOppositeBounds(known, next) !== undefined);
    const both = distance < 0 ? undefined : mergeOppositeBounds(nearby[distance] as KeyCondition, next);
    if (both === undefined) merged.push(next);
    else merged[merged.length - nearby.length + distance] = both;
  }
  return merged.length === 1 ? (merged[0] as KeyCondition) : { kind: 'and', conditions: merged };
}

function mergeOppositeBounds(left: KeyCondition, right: KeyCondition): KeyCondition | undefined {
  if (left.kind !== 'bounds' || right.kind !== 'bounds' || left.part !== right.part) return undefined;
  const overlaps = (left.low && right.low) !== undefined || (left.high && right.high) !== undefined;
  return overlaps ? undefined : { ...left, low: left.low ?? right.low, high: left.high ?? right.high };
}

/** Returns the disjunction. Equalities on one column are merged, so a = 1 OR a IN (2, 3) becomes a IN (1, 2, 3). */
function anyOf(conditions: readonly KeyCondition[]): KeyCondition {
  const merged: KeyCondition[] = [];
  const values = new Map<number, Expression[]>();
  for (const next of flattenConditions('or', conditions)) {
    if (next.kind !== 'points' || next.nullSafe) {
      merged.push(next);
      continue;
    }
    const known = values.get(next.part);
    if (known !== undefined) {
      pushAll(known, next.values);
      continue;
    }
    const all = [...next.values];
    values.set(next.part, all);
    merged.push({ ...next, values: all });
  }
  return merged.length === 1 ? (merged[0] as KeyCondition) : { kind: 'or', conditions: merged };
}
