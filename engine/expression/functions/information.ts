/** The information functions, such as USER() and LAST_INSERT_ID(), and access to user variables. */

import { defined } from '../../../base/index.ts';
import type { Collation } from '../../charset/collation.ts';
import { findCollation } from '../../charset/collations.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { canonicalInt, type Datum } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import { fieldTypes } from '../../types/field-types.ts';
import { converter } from '../cast/cast.ts';
import { castNode, castTo } from '../cast/implicit-cast.ts';
import { isRuntimeConstant } from '../cast/operand-cast.ts';
import { coercibilityOf, jsonCollation } from '../collation-aggregation.ts';
import { liftMany, liftNullary, liftRows } from '../compiled-node.ts';
import type { FunctionDefinition, ResolveOptions } from '../definition.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import type { CallExpression, Expression } from '../expression.ts';
import {
  BLOCKING_TRAITS,
  DEPENDS_ON_SETTINGS,
  type FunctionTraits,
  IMMUTABLE,
  READS_SESSION,
  STABLE,
  WRITES_SESSION,
} from '../function-traits.ts';
import { bigintType, binaryCollation, stringType, withNullable } from '../result-types.ts';
import { scalar } from '../scalar.ts';

/** A value that an earlier statement has set is constant in this one, so it can be the bound of an index range. */
const READS_PREVIOUS_STATEMENT: typeof STABLE = { ...STABLE, inTableDefinitions: 'refused' };

/** The collation of the names that CHARSET() and COLLATION() return. */
const NAME_COLLATION = defined(findCollation('utf8mb3_general_ci'), 'utf8mb3_general_ci exists');

interface SessionFunctionSpec {
  readonly name: string;
  readonly traits?: FunctionTraits;
  readonly type: (options: ResolveOptions) => FieldType;
  readonly evaluate: (context: EvaluationContext) => Datum;
}

/** Defines a function without arguments whose value is fixed within one execution. */
function sessionFunction(spec: SessionFunctionSpec): FunctionDefinition {
  return {
    name: spec.name,
    minArgs: 0,
    maxArgs: 0,
    traits: spec.traits ?? STABLE,
    resolve: (_args, options) => ({
      kind: 'call',
      name: spec.name,
      args: [],
      type: spec.type(options),
      coercibility: 3,
    }),
    compile: (call) => {
      const node = liftNullary({ type: call.type, pure: false, quiet: true }, spec.evaluate);
      return { ...node, constant: true };
    },
  };
}

/** max_digest_length. */
const MAX_DIGEST_TEXT_LENGTH = 1024;

function stringResultType(length: number, nullable = false) {
  return (options: ResolveOptions) => withNullable(stringType(length, options.collationConnection), nullable);
}

const signedResultType = () => withNullable(bigintType(false, 21), false);
const unsignedResultType = () => withNullable(bigintType(true, 21), false);

function defineUserFunction(name: string): FunctionDefinition {
  return sessionFunction({ name, type: stringResultType(288), evaluate: (context) => context.session.user() });
}

function defineDatabaseFunction(name: string): FunctionDefinition {
  return sessionFunction({ name, type: stringResultType(34, true), evaluate: (context) => context.session.database() });
}

/** LAST_INSERT_ID() returns the session's value, and LAST_INSERT_ID(n) sets it. */
const lastInsertId: FunctionDefinition = {
  name: 'last_insert_id',
  minArgs: 0,
  maxArgs: 1,
  traits: READS_SESSION,
  resolve: (args) => ({
    kind: 'call',
    name: 'last_insert_id',
    args: args.map((arg) => castTo(arg, 'int', binaryCollation)),
    type: withNullable(bigintType(true, 21), args.length > 0),
  }),
  compile: (call, args) => {
    const traits = { type: call.type, pure: false };
    if (args.length === 0) return liftNullary(traits, (context) => context.session.lastInsertId());
    return liftMany({ ...traits, sequential: true }, args, 'pass', (context, [value]) => {
      const id = value === null ? 0 : canonicalInt(BigInt.asUintN(64, BigInt(value as number)));
      context.session.setLastInsertId(id);
      return value === null ? null : id;
    });
  },
};

/** Defines a function that returns a property of its argument's type. It is resolved to a constant during binding. */
function typeProperty(name: string, length: number, property: (arg: Expression) => Datum): FunctionDefinition {
  return {
    name,
    minArgs: 1,
    maxArgs: 1,
    traits: IMMUTABLE,
    resolve: ([arg]) => {
      const value = property(arg!);
      const type =
        typeof value === 'number'
          ? { ...signedResultType(), length: 10 }
          : withNullable(stringType(length, NAME_COLLATION), false);
      return { kind: 'constant', value, type, coercibility: 4 };
    },
    compile: () => {
      throw new Error(`${name} must be replaced by a constant before it is evaluated`);
    },
  };
}

function collationOf({ kind, type }: Expression): Collation {
  if (type.class === 'json') return kind === 'column' ? binaryCollation : jsonCollation;
  return type.class === 'string' || type.class === 'enum' || type.class === 'set' ? type.collation : binaryCollation;
}

/** BENCHMARK(n, expression) evaluates the expression n times and returns 0. */
const benchmark: FunctionDefinition = {
  name: 'benchmark',
  minArgs: 2,
  maxArgs: 2,
  traits: { ...BLOCKING_TRAITS, runsOn: 'anywhere', duration: 'unbounded' },
  resolve: ([count, expression]) => ({
    kind: 'call',
    name: 'benchmark',
    args: [castTo(count!, 'int', binaryCollation), expression!],
    type: { ...signedResultType(), length: 1, nullable: true },
  }),
  compile: (call, [count, expression]) =>
    liftRows({ type: call.type, pure: false, sequential: true }, [count!, expression!], (row, context) => {
      const times = Number(count!.row(row, context) ?? 0);
      const evaluate = (): void => void expression!.row(row, context);
      if (context.session.repeat === undefined) repeat(times, evaluate, context);
      else context.session.repeat(times, evaluate);
      return 0;
    }),
};

function repeat(times: number, action: () => void, context: EvaluationContext): void {
  for (let i = 0; i < times; i++) {
    if (i % 1024 === 0) context.checkInterrupted();
    action();
  }
}

/** SLEEP(seconds). The session does the waiting. */
const sleep: FunctionDefinition = {
  name: 'sleep',
  minArgs: 1,
  maxArgs: 1,
  traits: BLOCKING_TRAITS,
  resolve: ([seconds]) => ({
    kind: 'call',
    name: 'sleep',
    args: [castTo(seconds!, 'real', binaryCollation)],
    type: signedResultType(),
  }),
  compile: (call, args) =>
    liftRows({ type: call.type, pure: false, sequential: true }, args, (row, context) => {
      const seconds = args[0]!.row(row, context);
      if (seconds === null || (seconds as number) < 0) throw sqlErrors.wrongArguments('sleep.');
      return context.session.sleep(seconds as number);
    }),
};

/** Returns the variable name, which is the constant first argument of the call. */
function variableNameOf(call: CallExpression): string {
  const [name] = call.args;
  return name?.kind === 'constant' ? String(name.value) : '';
}

function nameConstant(name: string, options: ResolveOptions): Expression {
  return { kind: 'constant', value: name, type: stringType(name.length, options.collationConnection) };
}

/** Binds `@name`. `type` is the type of its current value, and later values are converted to it. */
export function resolveUserVariable(name: string, type: FieldType, options: ResolveOptions): Expression {
  return {
    kind: 'call',
    name: '@',
    args: [nameConstant(name, options)],
    type: withNullable(widestTypeOfClass(type), true),
    coercibility: 2,
  };
}

/** Returns the widest type of the same class, as MySQL does, because the variable's next value may be longer. */
function widestTypeOfClass(type: FieldType): FieldType {
  if (type.vector !== undefined) return { ...type, vector: {} };
  switch (type.class) {
    case 'int':
      return { ...bigintType(type.unsigned), length: 21 };
    case 'decimal':
      return fieldTypes.decimal(65, 30);
    case 'string':
      return fieldTypes.longtext(type.collation);
    case 'bytes':
    case 'null':
      return fieldTypes.longblob();
    default:
      return type;
  }
}

/** `@name := value`. */
export function resolveAssignment(name: string, value: Expression, options: ResolveOptions): Expression {
  return setVariable(nameConstant(name, options), value, options);
}

function setVariable(name: Expression, value: Expression, options: ResolveOptions): Expression {
  const stored = castForUserVariable(value, options);
  return { kind: 'call', name: ':=', args: [name, stored], type: stored.type, coercibility: 2 };
}

/** Variables hold integers, decimals, doubles and strings; other values become strings. */
function castForUserVariable(value: Expression, options: ResolveOptions): Expression {
  switch (value.type.class) {
    case 'int':
      return value.type.name === 'bigint' ? value : castNode(value, bigintType(value.type.unsigned));
    case 'real':
    case 'decimal':
    case 'string':
    case 'bytes':
    case 'null':
      return value;
    default:
      return castTo(value, 'text', options.collationConnection);
  }
}

const getUserVariable: FunctionDefinition = {
  name: '@',
  minArgs: 1,
  maxArgs: 1,
  traits: READS_SESSION,
  resolve: (args) => args[0]!,
  compile: (call) => {
    const name = variableNameOf(call);
    return liftRows({ type: call.type, pure: false, sequential: true }, [], (_row, context) => {
      const { value, type } = context.session.userVariable(name);
      if (value === null || type.class === call.type.class) return value;
      return converter({ kind: 'constant', value, type }, call.type)(context, value);
    });
  },
};

const setUserVariable: FunctionDefinition = {
  name: ':=',
  minArgs: 2,
  maxArgs: 2,
  traits: WRITES_SESSION,
  resolve: ([name, value], options) => setVariable(name!, value!, options),
  compile: (call, [, source]) => {
    const name = variableNameOf(call);
    const { type } = source!;
    return liftRows({ type: call.type, pure: false, sequential: true }, [source!], (row, context) => {
      const value = source!.row(row, context);
      context.session.setUserVariable(name, { value, type });
      return value;
    });
  },
};

/** Outside an aggregation, ANY_VALUE returns its argument. */
const anyValue: FunctionDefinition = {
  name: 'any_value',
  minArgs: 1,
  maxArgs: 1,
  traits: IMMUTABLE,
  resolve: ([arg]) => arg!,
  compile: (_call, [arg]) => arg!,
};

/** NAME_CONST(name, value) returns the value. The planner uses the name as the column name. */
const nameConst: FunctionDefinition = {
  ...anyValue,
  name: 'name_const',
  traits: { ...IMMUTABLE, inTableDefinitions: 'refused' },
  minArgs: 2,
  maxArgs: 2,
  resolve: ([name, value]) => {
    if (!isRuntimeConstant(name!) || !isRuntimeConstant(value!)) throw sqlErrors.wrongArguments('NAME_CONST');
    return value!;
  },
};

export const informationFunctions: readonly FunctionDefinition[] = [
  defineDatabaseFunction('database'),
  defineDatabaseFunction('schema'),
  defineUserFunction('user'),
  defineUserFunction('session_user'),
  defineUserFunction('system_user'),
  sessionFunction({
    name: 'current_user',
    type: stringResultType(288),
    evaluate: (context) => context.session.currentUser(),
  }),
  sessionFunction({
    name: 'current_role',
    type: stringResultType(288),
    evaluate: (context) => context.session.currentRole(),
  }),
  scalar({
    name: 'statement_digest_text',
    args: ['text'],
    traits: DEPENDS_ON_SETTINGS,
    result: ({ options }) => stringResultType(MAX_DIGEST_TEXT_LENGTH, true)(options),
    evaluate: (context, statement) => context.session.statementDigestText?.(statement) ?? null,
  }),
  scalar({
    name: 'statement_digest',
    args: ['text'],
    traits: DEPENDS_ON_SETTINGS,
    result: ({ options }) => stringResultType(64, true)(options),
    evaluate: (context, statement) => {
      const shown = context.session.statementDigestText?.(statement);
      return shown === undefined ? null : Buffer.from(context.digest('sha256', Buffer.from(shown))).toString('hex');
    },
  }),
  sessionFunction({ name: 'version', type: stringResultType(60), evaluate: (context) => context.session.version() }),
  sessionFunction({
    name: 'connection_id',
    type: unsignedResultType,
    evaluate: (context) => context.session.connectionId(),
  }),
  sessionFunction({
    name: 'ps_current_thread_id',
    traits: DEPENDS_ON_SETTINGS,
    type: unsignedResultType,
    evaluate: (context) => context.session.connectionId(),
  }),
  sessionFunction({
    name: 'row_count',
    traits: READS_PREVIOUS_STATEMENT,
    type: signedResultType,
    evaluate: (context) => context.session.rowCount(),
  }),
  sessionFunction({
    name: 'found_rows',
    traits: READS_PREVIOUS_STATEMENT,
    type: signedResultType,
    evaluate: (context) => context.session.foundRows(),
  }),
  sessionFunction({ name: 'icu_version', type: stringResultType(60), evaluate: () => '77.1' }),
  anyValue,
  nameConst,
  lastInsertId,
  // The binder uses this form of LAST_INSERT_ID() in the conditions of a statement that does not set the value.
  sessionFunction({
    name: 'last insert id',
    traits: READS_PREVIOUS_STATEMENT,
    type: unsignedResultType,
    evaluate: (context) => context.session.lastInsertId(),
  }),
  typeProperty('charset', 64, (arg) => collationOf(arg).charset),
  typeProperty('collation', 64, (arg) => collationOf(arg).name),
  typeProperty('coercibility', 0, coercibilityOf),
  benchmark,
  sleep,
  getUserVariable,
  setUserVariable,
];
