/** Binds function calls, and the special SQL syntax (LIKE, CASE, CAST, ...) that is implemented by functions. */

import { assertNever } from '../../../base/index.ts';
import {
  type Collation,
  coercibilityOf,
  Decimal,
  defaultCollation,
  type Expression,
  type FieldType,
  fieldTypes,
  findCollation,
  hasInexactOrder,
  INDEX_FUNCTIONS,
  isVectorFunction,
  isVectorIndex,
  type JsonNode,
  jsonValueCollation,
  type OnEmptyOrErrorAction,
  parseJsonText,
  resolveAssignment,
  resolveCast,
  resolveCollate,
  resolveConvertUsing,
  resolveJsonValue,
  resolveUserVariable,
  sqlErrors,
  vectorType,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { refuseUnlessReplayed } from '../../statement/compatibility.ts';
import { setNamesBinaryCollation } from '../../statement/literal-collation.ts';
import { containsNode } from './ast-walk.ts';
import type { ExpressionBinder } from './bind-expression.ts';
import { bindMatch, columnNamed } from './bind-match.ts';
import { bindLoadFile, bindStoredCall } from './bind-stored-call.ts';
import {
  checkedCollation,
  checkedDecimalType,
  collationForCharset,
  fractionalSecondsPrecision,
} from './column-type.ts';
import { inferTypeFromCast, inferTypeFromCollate } from './parameter-types.ts';
import { tableOfOrigin } from './result-columns.ts';
import { isStoredCall } from './stored-calls.ts';
import { inexactOrder } from './string-checks.ts';

type SpecialSyntaxFunction =
  | ast.LikeExpression
  | ast.RegexpExpression
  | ast.IsExpression
  | ast.MemberOfExpression
  | ast.CaseExpression
  | ast.CastExpression
  | ast.ConvertUsing
  | ast.CollateExpression
  | ast.FunctionCall
  | ast.TrimFunction
  | ast.ExtractFunction
  | ast.TimestampFunction
  | ast.DateArithmetic
  | ast.CharFunction
  | ast.WeightStringFunction
  | ast.JsonValueFunction
  | ast.JsonExtractOperator
  | ast.MatchAgainst
  | ast.UserVariable
  | ast.SystemVariable
  | ast.VariableAssignment;

/** The literals in these have the mode of their clause, like those beside any other operator. */
const OPERATORS: ReadonlySet<ast.Expression['kind']> = new Set(['like', 'regexp', 'is', 'member-of', 'collate']);

export function bindSpecialSyntaxFunction(outer: ExpressionBinder, node: SpecialSyntaxFunction): Expression {
  const choosesMode = node.kind === 'call' || node.kind === 'match' || OPERATORS.has(node.kind);
  const binder = choosesMode ? outer : outer.forArgument(node);
  switch (node.kind) {
    case 'like':
      return bindLike(binder, node);
    case 'regexp':
      return binder.negate(binder.call('regexp', [binder.bind(node.operand), binder.bind(node.pattern)]), node.negated);
    case 'is':
      return binder.call(`is ${node.negated ? 'not ' : ''}${node.test}`, [binder.bind(node.operand)]);
    case 'member-of':
      return binder.call('member of', [binder.bind(node.operand), binder.bind(node.array)]);
    case 'case':
      return bindCase(binder, node);
    case 'cast':
      if (node.type.array && !binder.context.isOfTable) throw sqlErrors.notSupportedYet(ARRAY_CAST_ERROR_TEXT);
      if (GEOMETRY_KIND.test(node.type.name))
        return binder.call(`cast as ${node.type.name}`, [binder.bind(node.operand)]);
      return bindCast(binder, node);
    case 'convert-using':
      return bindConvertUsing(binder, node.operand, collationForCharset(node.charset));
    case 'collate':
      return bindCollate(binder, node);
    case 'call':
      return bindCall(binder, node);
    case 'trim':
      return bindTrim(binder, node);
    case 'extract':
      return binder.call('extract', [stringConstant(binder, node.unit), binder.bind(node.operand)]);
    case 'timestamp-function':
      return binder.call(node.name, [stringConstant(binder, node.unit), ...binder.bindAll([node.left, node.right])]);
    case 'date-arithmetic': {
      const name = node.operator === '+' ? 'date_add' : 'date_sub';
      return binder.call(name, [...binder.bindAll([node.operand, node.amount]), stringConstant(binder, node.unit)]);
    }
    case 'char': {
      const bytes = binder.call('char', binder.bindAll(node.args));
      return node.charset === undefined ? bytes : resolveConvertUsing(bytes, collationForCharset(node.charset), 4);
    }
    case 'weight-string':
      return bindWeightString(binder, node);
    case 'json-value':
      return bindJsonValue(binder, node);
    case 'json-extract': {
      const extracted = binder.call('json_extract', [binder.bind(node.column), binder.bind(node.path)]);
      return node.unquote ? binder.call('json_unquote', [extracted]) : extracted;
    }
    case 'match':
      return bindMatch(binder, node);
    case 'user-variable':
      return bindUserVariable(binder, node);
    case 'system-variable':
      return bindSystemVariable(binder, node);
    case 'variable-assignment':
      return resolveAssignment(node.name, binder.bind(node.value), binder.context.resolveOptions);
    default:
      return assertNever(node);
  }
}

/**
 * WEIGHT_STRING(x AS CHAR(n)) uses n characters and pads shorter strings with spaces. Binary strings are not padded.
 */
function bindWeightString(binder: ExpressionBinder, node: ast.WeightStringFunction): Expression {
  const { as, length = 1 } = node;
  const bound = binder.bind(node.operand);
  if (as === undefined) return binder.call('weight_string', [bound]);
  const characters: Expression = { kind: 'constant', value: length, type: binder.context.rowIdType };
  if (as === 'binary') return binder.call('weight_string', [resolveCast(bound, fieldTypes.binary(length))]);
  const { class: kind, collation } = bound.type;
  if (kind === 'bytes') return binder.call('weight_string', [binder.call('left', [bound, characters])]);
  const type = fieldTypes.char(length, kind === 'string' ? collation : binder.context.environment.collationConnection);
  return binder.call('weight_string', [resolveCast(bound, type), characters]);
}

function bindConvertUsing(binder: ExpressionBinder, node: ast.Expression, collation: Collation): Expression {
  const operand = binder.bind(node);
  binder.context.strings.requireExact(operand, collation);
  return resolveConvertUsing(operand, collation);
}

function bindCast(binder: ExpressionBinder, node: ast.CastExpression): Expression {
  const [operand, type] = [castOperand(binder, node), castType(binder, node.type)];
  if (type.class === 'bytes' || type.class === 'string') binder.context.strings.requireExact(operand, type.collation);
  return resolveCast(inferTypeFromCast(binder.context, type, operand), type);
}

/**
 * Applies AT TIME ZONE, which converts a TIMESTAMP to UTC, the only zone that MySQL allows there. Throws 1298 or 3998.
 */
function castOperand(binder: ExpressionBinder, { operand, timeZone }: ast.CastExpression): Expression {
  const bound = binder.bind(operand);
  if (timeZone === undefined) return bound;
  if (timeZone !== '+00:00' && timeZone.toUpperCase() !== 'UTC') throw sqlErrors.unknownTimeZone(timeZone);
  const isTimestamp = bound.type.name === 'timestamp' || (operand.kind === 'temporal' && operand.type === 'timestamp');
  if (!isTimestamp) throw sqlErrors.invalidCast('TIMESTAMP WITH TIME ZONE');
  const { value } = binder.context.environment.variable('session', 'time_zone');
  return binder.call('convert_tz', [bound, stringConstant(binder, String(value)), stringConstant(binder, '+00:00')]);
}

function stringConstant(binder: ExpressionBinder, value: string): Expression {
  const type = fieldTypes.varchar(value.length, binder.context.environment.collationConnection);
  return { kind: 'constant', value, type: { ...type, nullable: false } };
}

function constantLiteralBinder(binder: ExpressionBinder): ExpressionBinder {
  return binder.with({ literals: 'constant' });
}

/** Throws 1210 if the escape character is empty under NO_BACKSLASH_ESCAPES. */
function likeEscapeOf(mark: Expression, needsOne: boolean): Expression {
  if (needsOne && mark.kind === 'constant' && mark.value === '') throw sqlErrors.wrongArguments('ESCAPE');
  return mark;
}

function bindLike(binder: ExpressionBinder, node: ast.LikeExpression): Expression {
  const args = [binder.bind(node.operand), binder.bind(node.pattern)];
  const hasNone = binder.context.environment.sqlMode.noBackslashEscapes;
  if (node.escape !== undefined) args.push(likeEscapeOf(constantLiteralBinder(binder).bind(node.escape), hasNone));
  else if (hasNone) args.push(stringConstant(binder, ''));
  return binder.negate(binder.call('like', args), node.negated);
}

function bindCase(binder: ExpressionBinder, node: ast.CaseExpression): Expression {
  const args: Expression[] = [];
  if (node.operand !== undefined) args.push(binder.bind(node.operand));
  for (const branch of node.branches) args.push(binder.bind(branch.when), binder.bind(branch.result));
  if (node.otherwise !== undefined) args.push(binder.bind(node.otherwise));
  return binder.call(node.operand === undefined ? 'case' : 'simple case', args);
}

function bindCall(binder: ExpressionBinder, node: ast.FunctionCall): Expression {
  const vectorCall = bindVectorCall(binder, node);
  if (vectorCall !== undefined) return vectorCall;
  if (isStoredCall(node)) return bindStoredCall(binder, node);
  if (node.name === 'load_file') return bindLoadFile(binder, node);
  if (node.name === 'last_insert_id' && isConstantInsertId(binder)) return binder.call('last insert id', []);
  if (node.name === 'grouping' && binder.aggregates === undefined) throw sqlErrors.invalidGroupFuncUse();
  const args = node.args.map((arg, i) => binder.forArgument(node, i).bind(arg));
  if (node.name !== 'any_value' && node.name !== 'grouping') return binder.call(node.name, args);
  if (binder.aggregates === undefined && args[0] !== undefined) return args[0];
  const type = node.name === 'grouping' ? fieldTypes.bigint() : (args[0] as Expression).type;
  return {
    kind: 'call',
    name: node.name,
    args,
    type,
    coercibility: node.name === 'grouping' ? undefined : coercibilityOf(args[0] as Expression),
  };
}

function bindTrim(binder: ExpressionBinder, node: ast.TrimFunction): Expression {
  const name = node.side === 'both' ? 'trim' : node.side === 'leading' ? 'ltrim' : 'rtrim';
  const operand = binder.bind(node.operand);
  if (node.remove === undefined) return binder.call(name, [operand]);
  return binder.call(name, [operand, constantLiteralBinder(binder).bind(node.remove)]);
}

function bindCollate(binder: ExpressionBinder, node: ast.CollateExpression): Expression {
  const collation = checkedCollation(node.collation, undefined);
  const { strings, isInView, environment } = binder.context;
  if (hasInexactOrder(collation) && strings.isEnabled && !isInView)
    environment.checks?.set(collation.name, (statement) => refuseUnlessReplayed(statement, inexactOrder(collation)));
  const operand = inferTypeFromCollate(binder.context, binder.bind(node.operand));
  const own = operand.type.collation;
  // MySQL meets a mix inside the operand before it finds that the collation does not suit it.
  if (own.charset !== collation.charset) strings.requireExact(operand, own);
  return resolveCollate(operand, collation);
}

function bindJsonValue(binder: ExpressionBinder, node: ast.JsonValueFunction): Expression {
  if (node.returning?.name === 'vector') throw sqlErrors.notSupportedYet('JSON_VALUE with RETURNING VECTOR');
  const returning = node.returning === undefined ? undefined : jsonValueType(binder, node.returning);
  const responseOf = (clause: ast.JsonOnEmptyOrError = { kind: 'null' }): OnEmptyOrErrorAction =>
    clause.kind === 'default' ? { kind: 'default', value: jsonValueDefault(clause.value, returning) } : clause;
  return resolveJsonValue(binder.bind(node.document), binder.bind(node.path), {
    returning,
    onEmpty: responseOf(node.onEmpty),
    onError: responseOf(node.onError),
  });
}

function jsonValueType(binder: ExpressionBinder, type: ast.CastType): FieldType {
  if (type.name !== 'char' || type.charset !== undefined || type.binaryCollation) return castType(binder, type);
  return { ...castType(binder, { ...type, charset: 'utf8mb4' }), collation: jsonValueCollation };
}

/** Converts a DEFAULT literal. If the result type is JSON, a string is parsed as a JSON document. */
function jsonValueDefault(value: ast.Expression, returning: FieldType | undefined): JsonNode {
  const isNegative = value.kind === 'unary' && value.operator === '-';
  const literal = isNegative ? value.operand : value;
  if (literal.kind === 'string') {
    return returning?.class === 'json' ? parseJsonText(literal.value, 1, 'json_value') : literal.value;
  }
  const sign = isNegative ? '-' : '';
  if (literal.kind === 'integer' || literal.kind === 'decimal') return Decimal.parseLiteral(`${sign}${literal.text}`);
  if (literal.kind === 'null') return null;
  throw sqlErrors.notSupportedYet('a JSON_VALUE default that is not a literal');
}

/* ------------------------------------------------------------------ vectors */

const METRIC_POSITION = 2;

/** Returns undefined for any other function. The literals stay constants, so that a distance equals the one in ORDER BY. */
function bindVectorCall(binder: ExpressionBinder, node: ast.FunctionCall): Expression | undefined {
  if (node.schema !== undefined || !isVectorFunction(node.name)) return undefined;
  if (isStoredCall(node) && !isBuiltinDistanceCall(binder, node)) return undefined;
  const args = constantLiteralBinder(binder).bindAll(node.args);
  return binder.call(node.name === 'vec_distance' ? indexedDistanceFunction(binder, node) : node.name, args);
}

/** Returns the distance function of the arguments' vector index, or the call's own name unless there is exactly one. */
function indexedDistanceFunction(binder: ExpressionBinder, { name, args }: ast.FunctionCall): string {
  const functions = args.flatMap((arg) => {
    const named = arg.kind === 'column' ? columnNamed(binder, arg)?.origin : undefined;
    const origin = named?.stored ?? named;
    const table = origin && tableOfOrigin(binder.context.environment, origin);
    return (table?.indexes ?? [])
      .filter(isVectorIndex)
      .filter(({ columns }) => table?.columns[columns[0]!.columnOffset]?.name === origin?.column)
      .map(({ metric }) => INDEX_FUNCTIONS[metric]);
  });
  return new Set(functions).size === 1 ? functions[0]! : name;
}

/** Lets DISTANCE report an unknown metric, instead of a missing function. */
function isBuiltinDistanceCall({ context }: ExpressionBinder, { name, args }: ast.FunctionCall): boolean {
  const { catalog, currentDatabase } = context.environment;
  return args.length === METRIC_POSITION + 1 && catalog.program('function', currentDatabase ?? '', name) === undefined;
}

/* ------------------------------------------------------------------ variables */

function bindUserVariable(binder: ExpressionBinder, node: ast.UserVariable): Expression {
  const { type, value } = binder.context.environment.userVariable(node.name.toLowerCase());
  const read = resolveUserVariable(node.name, type, binder.context.resolveOptions);
  const { context, clause } = binder;
  const mayChange = context.setsVariables || (clause === 'field list' && context.callsStoredFunctions);
  return mayChange && !isConstantVariable(binder, node.name)
    ? read
    : { kind: 'constant', value, type: read.type, coercibility: 2 };
}

function bindSystemVariable(binder: ExpressionBinder, node: ast.SystemVariable): Expression {
  const scope = node.scope === 'persist' || node.scope === 'persist_only' ? 'global' : node.scope;
  const { type, value } = binder.context.environment.variable(scope, node.name);
  return { kind: 'constant', value, type: { ...type, nullable: true }, coercibility: 3 };
}

/* ------------------------------------------------------------------ cast types */

function castType(binder: ExpressionBinder, type: ast.CastType): FieldType {
  const nullable = (field: FieldType): FieldType => ({ ...field, nullable: true });
  checkCastLength(type);
  switch (type.name) {
    case 'signed':
    case 'unsigned':
      return nullable({ ...fieldTypes.bigint({ unsigned: type.name === 'unsigned' }), length: 21 });
    case 'decimal':
      return nullable(checkedDecimalType('', type.length ?? 10, type.scale ?? 0));
    case 'float':
      return nullable((type.length ?? 0) > 24 ? fieldTypes.double() : fieldTypes.float());
    case 'double':
    case 'date':
    case 'year':
    case 'json':
      return nullable(fieldTypes[type.name]());
    case 'datetime':
    case 'time':
      return nullable(fieldTypes[type.name](fractionalSecondsPrecision('CAST', type.length)));
    case 'vector':
      return nullable(vectorType(type.length));
    case 'binary':
      return nullable({ ...fieldTypes.varbinary(type.length ?? 0), length: type.length ?? -1 });
    case 'char': {
      const collation = castCollation(binder, type);
      if (collation === setNamesBinaryCollation) return castType(binder, { ...type, name: 'binary' });
      return nullable({ ...fieldTypes.varchar(type.length ?? 0, collation), length: type.length ?? -1 });
    }
    default:
      throw sqlErrors.notSupportedYet(`CAST to ${type.name.toUpperCase()}`);
  }
}

const ARRAY_CAST_ERROR_TEXT =
  'Use of CAST( .. AS .. ARRAY) outside of functional index in CREATE(non-SELECT)/ALTER TABLE or in general expressions';
const GEOMETRY_KIND = /^((multi)?(point|linestring|polygon)|geometrycollection)$/;
const MAX_CAST_LENGTH = 2 ** 32 - 1;

function checkCastLength({ name, length = 0 }: ast.CastType): void {
  if (name === 'float' && length > 53) throw sqlErrors.tooBigPrecision(length, 'CAST', 53);
  if ((name === 'char' || name === 'binary') && length > MAX_CAST_LENGTH) {
    throw sqlErrors.tooBigDisplayWidth('cast as char', MAX_CAST_LENGTH);
  }
}

function castCollation(binder: ExpressionBinder, type: ast.CastType): Collation {
  const { collationConnection } = binder.context.environment;
  const charset = type.charset ?? collationConnection.charset;
  if (type.binaryCollation) return findCollation(`${charset}_bin`) ?? defaultCollation;
  return type.charset === undefined ? collationConnection : collationForCharset(type.charset);
}

/* ------------------------------------------------------------------ session constants */

// Finds the session values that are constant in a statement's conditions, because the statement does not assign them.
// Such a value can be the bound of an index range.

function isConstantVariable(binder: ExpressionBinder, name: string): boolean {
  return isUnassigned(
    binder,
    (node) => node.kind === 'variable-assignment' && node.name.toLowerCase() === name.toLowerCase(),
  );
}

function isConstantInsertId(binder: ExpressionBinder): boolean {
  return isUnassigned(binder, (node) => node.kind === 'call' && node.name === 'last_insert_id' && node.args.length > 0);
}

function isUnassigned({ context, clause }: ExpressionBinder, assigns: (node: ast.Expression) => boolean): boolean {
  const statement = context.statement ?? context.write;
  if (statement === undefined || (clause !== 'where clause' && clause !== 'on clause')) return false;
  return !containsNode(statement, (node) => assigns(node as ast.Expression));
}
