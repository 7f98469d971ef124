/**
 * Gives `?` placeholders and the variables of stored programs their types.
 *
 * A variable has its declared type, like a column. A placeholder has the type of its context: that of the other operand,
 * of the function's argument, or of the target column (`parameter-contexts.ts`). PREPARE reports this type, and client
 * libraries use it to choose how to send a value. At execution, a string is converted to it, because drivers send
 * decimals, large integers and dates as strings. A number that may be returned in place of a date is converted too. Any
 * other value keeps its type, like a literal.
 */

import {
  asNullable,
  castBoundDate,
  castForTimeComparison,
  castNode,
  castToOwnDigits,
  coercibilityOf,
  type Expression,
  type FieldType,
  fieldTypes,
  isNumeric,
  isPlaceholder,
  isTemporal,
  isTextual,
  type ParameterExpression,
  resolveCast,
  resolveFunction,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { PARAMETER_TYPES, type ParameterRole } from '../../statement/string-parameters.ts';
import { COMPARISON_OPERATORS } from '../plan/expressions.ts';
import type { BindContext } from './bind-context.ts';
import {
  neighborType,
  OPERAND_GROUPS,
  type OperandGroup,
  operandType,
  STRING_CONTEXT,
  temporalArgumentTypes,
  widestTypeOf,
} from './parameter-contexts.ts';

/** Binds a placeholder with the type of its value, or a variable with its declared type. */
export function parameterOf({ environment }: BindContext, { index, isVariable }: ast.ParameterMarker): Expression {
  const given = environment.parameterTypes[index];
  if (isVariable === true && given !== undefined) {
    const type = asNullable(variableType(given));
    const coercibility = coercibilityOf({ kind: 'column', index, type, name: '' });
    return { kind: 'parameter', index, type, origin: 'variable', coercibility };
  }
  const { collationConnection } = environment;
  // A string has the connection's character set, even if it came from a user variable with another one.
  const isOther = given?.class === 'string' && given.collation.name !== collationConnection.name;
  const type =
    given === undefined || isOther ? fieldTypes.varchar(given?.length ?? 65_535, collationConnection) : given;
  return { kind: 'parameter', index, type: asNullable(type), origin: 'marker' };
}

/** MySQL reports small integers as INT, INT as BIGINT, and CHAR as VARCHAR. */
function variableType(type: FieldType): FieldType {
  const { name, unsigned, zerofill, length } = type;
  if (name === 'char') return fieldTypes.varchar(length, type.collation);
  if (type.class !== 'int' || !name.endsWith('int') || name === 'bigint') return type;
  const wider = (name === 'int' ? fieldTypes.bigint : fieldTypes.int)({ unsigned });
  return zerofill ? { ...wider, zerofill, length } : wider;
}

/** A call that can be bound again once its own context is known. */
export interface PlaceholderCall {
  readonly name: string;
  readonly args: readonly Expression[];
  /** All operands are placeholders, so the context decides their type. */
  readonly isOpen: boolean;
}

function dependsOnContext({ placeholderCalls }: BindContext, expression: Expression): boolean {
  return isPlaceholder(expression) || placeholderCalls?.has(expression) === true;
}

function awaitsContext({ placeholderCalls }: BindContext, expression: Expression): boolean {
  return isPlaceholder(expression) || placeholderCalls?.get(expression)?.isOpen === true;
}

function describe({ environment }: BindContext, { index }: ParameterExpression, type: FieldType | undefined): void {
  if (type !== undefined) environment.describePlaceholder?.(index, asNullable(type));
}

/** The number of decimal digits that survive a conversion to DOUBLE. */
const DOUBLE_DIGITS = 15;
const CONVERTED_TYPES: ReadonlySet<FieldType | undefined> = new Set(Object.values(PARAMETER_TYPES));

/** Gives a placeholder, or a call of placeholders, the type of its context. Any other expression stays as it is. */
function inContext(
  context: BindContext,
  expression: Expression,
  type: FieldType | undefined,
  role: ParameterRole = 'operand',
): Expression {
  if (type === undefined) return expression;
  // A string that is compared with JSON is a JSON string, and is not parsed.
  const isKept = !CONVERTED_TYPES.has(type) || (type.class === 'json' && role !== 'branch' && role !== 'printed');
  if (!isPlaceholder(expression)) {
    const call = isKept ? undefined : context.placeholderCalls?.get(expression);
    return call?.isOpen === true ? callWithPlaceholders(context, call.name, call.args, type) : expression;
  }
  describe(context, expression, type);
  // A choice between a date and a number would be a string.
  const isReturned = role === 'result' || role === 'branch';
  if (isReturned && isTemporal(type.class) && isNumeric(expression.type.class))
    return converted(expression, type, role);
  if (isKept || !isTextual(expression.type.class)) return expression;
  const { stringParameters } = context.environment;
  const target =
    stringParameters === undefined ? type : stringParameters.typeOf({ index: expression.index, context: type, role });
  return target === undefined ? expression : converted(expression, target, role);
}

function converted(placeholder: Expression, target: FieldType, role: ParameterRole): Expression {
  switch (target.class) {
    case 'json':
      return resolveCast(placeholder, target);
    case 'decimal':
      return castToOwnDigits(placeholder, target);
    case 'datetime':
      return castBoundDate(placeholder, target, role === 'limit' || role === 'null-safe' ? role : 'value');
    case 'time':
      return role === 'null-safe' ? castForTimeComparison(placeholder) : castNode(placeholder, target);
    default:
      return castNode(placeholder, target);
  }
}

function roleOf(name: string, group: OperandGroup, operands: readonly Expression[], isPrinted: boolean): ParameterRole {
  if (group.isArithmetic === true) return 'arithmetic';
  if (group.isBranch === true) return isPrinted ? 'printed' : 'branch';
  if (group.isResult === true) return 'result';
  if (name === '<=>') return 'null-safe';
  const isBinary = operands.length === 2 && (name === 'in' || COMPARISON_OPERATORS.includes(name));
  return isBinary && operands.some((operand) => operand.kind === 'column') ? 'limit' : 'operand';
}

/**
 * Returns the arguments of a function with the placeholders among its operands typed. `outer` is the type that the
 * context of the call expects. `isOpen` is true if the types still depend on it.
 */
export function typeOperands(
  context: BindContext,
  name: string,
  given: readonly Expression[],
  outer?: FieldType,
): { readonly args: readonly Expression[]; readonly isOpen: boolean } {
  let [args, isOpen] = [given, false];
  const isPrinted = outer === STRING_CONTEXT;
  for (const group of OPERAND_GROUPS.get(name) ?? []) {
    if (isPrinted && group.isBranch === true)
      args = args.map((arg, i) => (group.has(i, given.length) ? asPrinted(context, arg) : arg));
    const operands = args.filter((_, i) => group.has(i, given.length));
    if (!operands.some((operand) => awaitsContext(context, operand))) continue;
    const typed = operands.filter((operand) => operand.type.class !== 'null' && !awaitsContext(context, operand));
    const neighbor = neighborType(group, typed) ?? (group.isResult === true ? outer : undefined);
    const type = neighbor === undefined ? group.otherwise : operandType(group, neighbor);
    const waits = neighbor === undefined && group.isResult === true;
    isOpen ||= waits;
    const role = roleOf(name, group, operands, isPrinted);
    // Nested calls that wait are typed once, by the outermost context.
    const isTypedNow = (arg: Expression, i: number): boolean =>
      group.has(i, given.length) && (!waits || isPlaceholder(arg));
    args = args.map((arg, i) => (isTypedNow(arg, i) ? inContext(context, arg, type, role) : arg));
  }
  return { args, isOpen };
}

/** These functions leave the conversion of the chosen branch to their caller. */
const CHOICES: ReadonlySet<string> = new Set(['if', 'case', 'simple case']);

/** Binds a call again whose result is read as a string. In a choice, a string that is no number then stays as it is. */
function asPrinted(context: BindContext, expression: Expression): Expression {
  const call = context.placeholderCalls?.get(expression);
  if (call === undefined || call.isOpen) return expression;
  return callWithPlaceholders(context, call.name, call.args, STRING_CONTEXT);
}

/** Binds a call whose arguments may be placeholders. */
export function callWithPlaceholders(
  context: BindContext,
  name: string,
  given: readonly Expression[],
  outer?: FieldType,
): Expression {
  if (!given.some((arg) => dependsOnContext(context, arg))) return resolveFunction(name, given, context.resolveOptions);
  const { args: operands, isOpen } = typeOperands(context, name, given, outer);
  const args = typeTemporalArguments(context, name, operands);
  const call = withTypedArguments(context, name, args, resolveFunction(name, args, context.resolveOptions));
  // As in MySQL, a time that is added to a placeholder gives a time, unless the result is read as a string.
  const [first] = given as [Expression];
  const isTimeOfDay = (name === 'addtime' || name === 'subtime') && isPlaceholder(first) && first.type.name !== 'date';
  const differsAsString =
    outer !== STRING_CONTEXT && (isTimeOfDay || (CHOICES.has(name) && isNumeric(call.type.class)));
  const result = isTimeOfDay && differsAsString ? resolveCast(call, PARAMETER_TYPES.time) : call;
  if (isOpen || differsAsString)
    (context.placeholderCalls ??= new WeakMap()).set(result, { name, args: given, isOpen });
  return result;
}

/** Binds `call` again if the types to which it converts its arguments change a placeholder. */
function withTypedArguments(
  context: BindContext,
  name: string,
  args: readonly Expression[],
  call: Expression,
): Expression {
  const groups = OPERAND_GROUPS.get(name) ?? [];
  const isOperand = (position: number): boolean => groups.some((group) => group.has(position, args.length));
  const isPending = (arg: Expression, position: number): boolean =>
    isOperand(position) ? context.placeholderCalls?.get(arg)?.isOpen === false : dependsOnContext(context, arg);
  if (!args.some(isPending)) return call;
  const conversions = conversionsIn(call, new Set(args), new Map());
  const typed = args.map((arg, i) => {
    const type = conversions.get(arg);
    if (type === undefined || !isPending(arg, i)) return arg;
    return isTextual(type.class) ? asPrinted(context, arg) : asArgument(context, arg, type);
  });
  return typed.some((arg, i) => arg !== args[i]) ? resolveFunction(name, typed, context.resolveOptions) : call;
}

/** Adds the types to which a bound call converts its arguments. */
function conversionsIn(
  node: Expression,
  args: ReadonlySet<Expression>,
  found: Map<Expression, FieldType>,
): ReadonlyMap<Expression, FieldType> {
  if (node.kind !== 'call' || args.has(node)) return found;
  if (node.name === 'cast') found.set(node.args[0] as Expression, node.type);
  for (const child of node.args) conversionsIn(child, args, found);
  return found;
}

function asArgument(context: BindContext, expression: Expression, type: FieldType): Expression {
  return inContext(context, expression, widestTypeOf(type), 'argument');
}

function typeTemporalArguments(context: BindContext, name: string, args: readonly Expression[]): readonly Expression[] {
  const types = temporalArgumentTypes(name, args);
  if (types === undefined) return args;
  return args.map((arg, i) => {
    const type = types[i];
    if (type === undefined || !isPlaceholder(arg)) return arg;
    const typed = inContext(context, arg, type, name === 'time' || name === 'date' ? 'argument' : 'moment');
    // A number or a date gets all fraction digits of the derived type.
    const isWidened = type.name !== 'date' && (isNumeric(arg.type.class) || arg.type.class === type.class);
    return isWidened || (name === 'time' && typed === arg) ? resolveCast(arg, type) : typed;
  });
}

/** Types the placeholders in a value for a column of the type `type`. The assignment itself converts a bare one. */
export function inferTypeFromColumn(context: BindContext, type: FieldType | undefined, value: Expression): Expression {
  if (type === undefined || !context.hasPlaceholders) return value;
  if (!isPlaceholder(value)) {
    const typed = inContext(context, value, widestTypeOf(type));
    return isWiderThanDouble(type) ? withExactBranches(context, typed) : typed;
  }
  if (context.environment.describePlaceholder !== undefined) describe(context, value, widestTypeOf(type));
  const isTimeAsText = isTemporal(value.type.class) && value.type.scale > 0 && isTextual(type.class);
  return isTimeAsText ? withoutZeroFraction(context, value) : value;
}

function isWiderThanDouble(type: FieldType): boolean {
  return type.name === 'bigint' || (type.class === 'decimal' && type.length > DOUBLE_DIGITS);
}

/**
 * A DOUBLE in one branch makes a choice return DOUBLE, so that `SET owner = IF(id = ?, ?, owner)` would round the values
 * of all other rows. MySQL does round them. Here the choice is computed exactly if its only DOUBLEs are placeholders.
 */
function withExactBranches(context: BindContext, choice: Expression): Expression {
  if (choice.kind !== 'call' || choice.type.class !== 'real') return choice;
  const group = OPERAND_GROUPS.get(choice.name)?.at(-1);
  if (group?.isResult !== true || group.isArithmetic === true || choice.name === 'nullif') return choice;
  const isBranch = (i: number): boolean => group.has(i, choice.args.length);
  const args = choice.args.map((arg, i) => {
    if (!isBranch(i)) return arg;
    const branch =
      arg.kind === 'call' && arg.name === 'cast' ? (arg.args[0] as Expression) : withExactBranches(context, arg);
    const isDouble = isPlaceholder(branch) && branch.type.class === 'real';
    return isDouble ? castToOwnDigits(branch, PARAMETER_TYPES.decimal) : branch;
  });
  const exact = context.call(choice.name, args);
  return exact.type.class === 'decimal' ? exact : choice;
}

/** A bound time has no declared precision, so its text has a fraction only if the value has one. */
function withoutZeroFraction(context: BindContext, time: Expression): Expression {
  const value = `.${'0'.repeat(time.type.scale)}`;
  const type = fieldTypes.varchar(value.length, context.environment.collationConnection);
  return context.call('rtrim', [time, { kind: 'constant', value, type }]);
}

/** Types the placeholders in the operand of a CAST. Without this, "1.5" would be cut off instead of rounded to an integer. */
export function inferTypeFromCast(context: BindContext, type: FieldType, operand: Expression): Expression {
  if (isTemporal(type.class)) return asArgument(context, operand, type);
  if (isTextual(type.class) && !isPlaceholder(operand)) return asPrinted(context, operand);
  const isOwn = isPlaceholder(operand) && type.name !== 'bigint';
  return isOwn ? inferTypeFromColumn(context, type, operand) : inContext(context, operand, widestTypeOf(type));
}

/** A placeholder before COLLATE is a character string, even if it is bound as NULL or as a BLOB. */
export function inferTypeFromCollate({ environment }: BindContext, operand: Expression): Expression {
  const { class: typeClass, length } = operand.type;
  if (!isPlaceholder(operand) || (typeClass !== 'null' && typeClass !== 'bytes')) return operand;
  return castNode(operand, { ...fieldTypes.longtext(environment.collationConnection), length });
}

/** Returns the row count `value`. If it is a placeholder, infers an unsigned integer type. */
export function inferRowCountType(context: BindContext, value: Expression): Expression {
  if (isPlaceholder(value)) describe(context, value, PARAMETER_TYPES.unsigned);
  return value;
}
