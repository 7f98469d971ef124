/** The information functions, such as USER() and LAST_INSERT_ID(), and access to user variables. */

import type { Collation } from '../../charset/collation.ts';
import { systemCollation } from '../../charset/collations.ts';
import { sqlErrors } from '../../errors/sql-errors.ts';
import { canonicalInt, type Datum } from '../../types/datum.ts';
import type { FieldType } from '../../types/field-type.ts';
import { fieldTypes } from '../../types/field-types.ts';
import { converter } from '../cast/cast.ts';
import { castNode, castTo } from '../cast/implicit-cast.ts';
import { isRuntimeConstant } from '../cast/operand-cast.ts';
import { coercibilityOf, jsonCollation } from '../collation-aggregation.ts';
import { constantNode, nodeFromRowFunction, nullaryNode, vectorizeVariadic } from '../compiled-node.ts';
import { type FunctionDefinition, identityFunction, type ResolveOptions } from '../definition.ts';
import type { EvaluationContext, SessionFunctions } from '../evaluation-context.ts';
import { callOf, constantText, type Expression } from '../expression.ts';
import {
  BLOCKING_TRAITS,
  DEPENDS_ON_SETTINGS,
  type FunctionTraits,
  IMMUTABLE,
  READS_SESSION,
  STABLE,
  WRITES_SESSION,
} from '../function-traits.ts';
import { bigintType, binaryCollation, stringType, textConstant, withNullable } from '../result-types.ts';
import { defineRowByRowFunction, scalar } from '../scalar.ts';

/** A value that an earlier statement has set is constant in this one, so it can be the bound of an index range. */
const READS_PREVIOUS_STATEMENT: typeof STABLE = { ...STABLE, inTableDefinitions: 'refused' };

/** Defines a function without arguments whose value is fixed within one execution. */
function sessionFunction(
  name: string,
  traits: FunctionTraits,
  typeOf: () => FieldType,
  evaluate: (session: SessionFunctions) => Datum,
): FunctionDefinition {
  return {
    name,
    minArgs: 0,
    maxArgs: 0,
    traits,
    resolve: (args) => ({ kind: 'call', name, args, type: typeOf(), coercibility: 3 }),
    compile: (call) => constantNode(call.type, (_row, context) => evaluate(context.session)),
  };
}

/** max_digest_length. */
const MAX_DIGEST_TEXT_LENGTH = 1024;

function stringResultType(length: number, nullable = false) {
  return () => withNullable(stringType(length, systemCollation), nullable);
}

const signedResultType = () => withNullable(bigintType(false, 21), false);
const unsignedResultType = () => withNullable(bigintType(true, 21), false);

/** LAST_INSERT_ID() returns the session's value, and LAST_INSERT_ID(n) sets it. */
const lastInsertId: FunctionDefinition = {
  name: 'last_insert_id',
  minArgs: 0,
  maxArgs: 1,
  traits: READS_SESSION,
  resolve: (args) =>
    callOf(
      'last_insert_id',
      args.map((arg) => castTo(arg, 'int', binaryCollation)),
      withNullable(bigintType(true, 21), args.length > 0),
    ),
  compile: (call, args) => {
    const traits = { type: call.type, pure: false };
    if (args.length === 0) return nullaryNode(traits, (context) => context.session.lastInsertId());
    return vectorizeVariadic({ ...traits, sequential: true }, args, 'pass', (context, [value]) => {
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
          : withNullable(stringType(length, systemCollation), false);
      return { kind: 'constant', value, type, coercibility: 4 };
    },
    compile: () => {
      throw new Error(`${name} must be replaced by a constant before it is evaluated`);
    },
  };
}

function collationOf(expression: Expression): Collation {
  const { type } = expression;
  const isStored =
    expression.kind === 'column'
      ? expression.source !== undefined
      : expression.kind === 'parameter' && expression.origin === 'variable';
  if (type.class === 'json') return isStored ? binaryCollation : jsonCollation;
  return type.class === 'string' || type.class === 'enum' || type.class === 'set' ? type.collation : binaryCollation;
}

/** BENCHMARK(n, expression) evaluates the expression n times and returns 0. */
const benchmark = defineRowByRowFunction({
  name: 'benchmark',
  traits: { ...BLOCKING_TRAITS, runsOn: 'anywhere', duration: 'unbounded' },
  args: ['int', 'any'],
  result: bigintType(false, 1),
  evaluate: (context, argument) => {
    const times = Number(argument(0) ?? 0);
    const evaluate = (): void => void argument(1);
    if (context.session.repeat === undefined) repeat(times, evaluate, context);
    else context.session.repeat(times, evaluate);
    return 0;
  },
});

function repeat(times: number, action: () => void, context: EvaluationContext): void {
  for (let i = 0; i < times; i++) {
    if (i % 1024 === 0) context.checkInterrupted();
    action();
  }
}

/** SLEEP(seconds). The session does the waiting. */
const sleep = defineRowByRowFunction({
  name: 'sleep',
  traits: BLOCKING_TRAITS,
  args: ['real'],
  result: signedResultType(),
  evaluate: (context, argument) => {
    const seconds = argument(0) as number | null;
    if (seconds === null || seconds < 0) throw sqlErrors.wrongArguments('sleep.');
    return context.session.sleep(seconds);
  },
});

/** Binds `@name`. `type` is the type of its current value, and later values are converted to it. */
export function resolveUserVariable(name: string, type: FieldType, options: ResolveOptions): Expression {
  return {
    kind: 'call',
    name: '@',
    args: [textConstant(name, options.collationConnection)],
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
  return setVariable(textConstant(name, options.collationConnection), value, options);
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
    case 'json':
      return castTo(value, 'text', jsonCollation);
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
    const name = constantText(call.args[0]);
    return nodeFromRowFunction({ type: call.type, pure: false, sequential: true }, [], (_row, context) => {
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
    const name = constantText(call.args[0]);
    const { type } = source!;
    return nodeFromRowFunction({ type: call.type, pure: false, sequential: true }, [source!], (row, context) => {
      const value = source!.row(row, context);
      context.session.setUserVariable(name, { value, type });
      return value;
    });
  },
};

/** Outside an aggregation, ANY_VALUE returns its argument. */
const anyValue = identityFunction('any_value');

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
  ...['database', 'schema'].map((name) =>
    sessionFunction(name, STABLE, stringResultType(34, true), (session) => session.database()),
  ),
  ...['user', 'session_user', 'system_user'].map((name) =>
    sessionFunction(name, STABLE, stringResultType(288), (session) => session.user()),
  ),
  sessionFunction('current_user', STABLE, stringResultType(288), (session) => session.currentUser()),
  sessionFunction('current_role', STABLE, stringResultType(288), (session) => session.currentRole()),
  scalar({
    name: 'statement_digest_text',
    args: ['text'],
    traits: DEPENDS_ON_SETTINGS,
    result: ({ collation }) => withNullable(stringType(MAX_DIGEST_TEXT_LENGTH, collation), true),
    evaluate: (context, statement) => context.session.statementDigestText?.(statement) ?? null,
  }),
  scalar({
    name: 'statement_digest',
    isCoercible: true,
    args: ['text'],
    traits: DEPENDS_ON_SETTINGS,
    result: ({ options }) => withNullable(stringType(64, options.collationConnection), true),
    evaluate: (context, statement) => {
      // Without its final semicolon, the statement has the digest under which it was executed.
      const shown = context.session.statementDigestText?.(statement).replace(/ ;$/, '');
      return shown === undefined ? null : Buffer.from(context.digest('sha256', Buffer.from(shown))).toString('hex');
    },
  }),
  sessionFunction('version', STABLE, stringResultType(60), (session) => session.version()),
  sessionFunction('connection_id', STABLE, unsignedResultType, (session) => session.connectionId()),
  sessionFunction('ps_current_thread_id', DEPENDS_ON_SETTINGS, unsignedResultType, (session) => session.connectionId()),
  sessionFunction('row_count', READS_PREVIOUS_STATEMENT, signedResultType, (session) => session.rowCount()),
  sessionFunction('found_rows', READS_PREVIOUS_STATEMENT, signedResultType, (session) => session.foundRows()),
  sessionFunction('icu_version', STABLE, stringResultType(60), () => '77.1'),
  anyValue,
  nameConst,
  lastInsertId,
  // The binder uses this form of LAST_INSERT_ID() in the conditions of a statement that does not set the value.
  sessionFunction('last insert id', READS_PREVIOUS_STATEMENT, unsignedResultType, (session) => session.lastInsertId()),
  typeProperty('charset', 64, (arg) => collationOf(arg).charset),
  typeProperty('collation', 64, (arg) => collationOf(arg).name),
  typeProperty('coercibility', 0, coercibilityOf),
  benchmark,
  sleep,
  getUserVariable,
  setUserVariable,
];
