/**
 * `scalar` and `variadic` build a function definition from its argument kinds and its body. `definition.ts` describes
 * the rules.
 */

import { binaryStringOf, bytesOfBinaryString } from '../encoding/text-bytes.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import { castTo } from './cast/implicit-cast.ts';
import { castToTextLossless } from './cast/lossless-cast.ts';
import { aggregateCollations } from './collation-aggregation.ts';
import {
  type CompiledNode,
  nodeFromRowFunction,
  nullaryNode,
  vectorizeBinary,
  vectorizeTernary,
  vectorizeUnary,
  vectorizeVariadic,
} from './compiled-node.ts';
import type {
  ArgumentKind,
  CollationDerivation,
  FunctionDefinition,
  ResolveOptions,
  ResultTypeRule,
  ScalarImplementation,
  ValueByArgumentKind,
} from './definition.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import { type CallExpression, callOf, type Expression, isAnyNullable } from './expression.ts';
import type { FunctionTraits } from './function-traits.ts';
import { isTextual } from './functions/type-groups.ts';
import { withNullable } from './result-types.ts';

export interface ScalarSpec<K extends readonly ArgumentKind[]> {
  readonly name: string;
  readonly args: K;
  /** The number of trailing `args` that are optional. */
  readonly optional?: number;
  readonly result: ResultTypeRule;
  readonly traits: FunctionTraits;
  /** Whether the other string arguments take the collation of the first, which the function modifies. */
  readonly followsFirst?: boolean;
  /** The result does not take its collation from the arguments, and has the coercibility of a literal. */
  readonly isCoercible?: boolean;
  readonly evaluate: ScalarImplementation<K>;
}

export interface ScalarFactorySpec<K extends readonly ArgumentKind[]> extends Omit<ScalarSpec<K>, 'evaluate'> {
  /** For bodies that depend on argument types or the result's scale or collation. */
  readonly bind: (call: CallExpression) => ScalarImplementation<K>;
}

/** The result rule of a function that returns NULL only if an argument is NULL. */
export function nullableIfArgumentsNullable(type: FieldType): ResultTypeRule {
  return ({ args }) => withNullable(type, isAnyNullable(args));
}

type AnyBody = (context: EvaluationContext, ...values: never[]) => Datum;

/** Defines a function with a fixed list of arguments. It returns NULL if any argument is NULL. */
export function scalar<const K extends readonly ArgumentKind[]>(
  spec: ScalarSpec<K> | ScalarFactorySpec<K>,
): FunctionDefinition {
  const { name, args: kinds, optional = 0, traits } = spec;
  const pure = traits.volatility === 'immutable';
  return {
    name,
    minArgs: kinds.length - optional,
    maxArgs: kinds.length,
    traits,
    resolve: (args, options) => resolveWithArgumentKinds(name, args, (i) => kinds[i]!, spec, options),
    compile: (call, args) => {
      const body = ('bind' in spec ? spec.bind(call) : spec.evaluate) as unknown as AnyBody;
      return vectorizeBody(call, args, pure, body, (i) => kinds[i] === 'text');
    },
  };
}

export interface VariadicSpec<K extends ArgumentKind, Value> {
  readonly name: string;
  readonly minArgs: number;
  readonly maxArgs?: number;
  /** The kind of all arguments, or a function of their position. */
  readonly kind: K | ((index: number) => K);
  readonly result: ResultTypeRule;
  readonly traits: FunctionTraits;
  readonly evaluate: (context: EvaluationContext, values: Value[]) => Datum;
}

/** Defines a function with any number of arguments. It returns NULL if any argument is NULL. */
export function variadic<K extends ArgumentKind>(spec: VariadicSpec<K, ValueByArgumentKind[K]>): FunctionDefinition {
  return defineVariadic(spec, 'propagate');
}

/** Defines a function with any number of arguments, whose body receives the NULLs. */
export function variadicWithNulls<K extends ArgumentKind>(
  spec: VariadicSpec<K, ValueByArgumentKind[K] | null>,
): FunctionDefinition {
  return defineVariadic(spec, 'pass');
}

type VariadicBody = (context: EvaluationContext, values: Datum[]) => Datum;

function defineVariadic(spec: VariadicSpec<ArgumentKind, never>, nullRule: 'propagate' | 'pass'): FunctionDefinition {
  const { name, traits, kind } = spec;
  const pure = traits.volatility === 'immutable';
  const kindOf = typeof kind === 'function' ? kind : () => kind;
  return {
    name,
    minArgs: spec.minArgs,
    maxArgs: spec.maxArgs ?? Number.POSITIVE_INFINITY,
    traits,
    resolve: (args, options) => resolveWithArgumentKinds(name, args, kindOf, spec, options),
    compile: (call, args) => {
      const plain = spec.evaluate as VariadicBody;
      const textual = args.some((arg, i) => arg.type.class === 'bytes' && kindOf(i) === 'text');
      const body = textual ? bytesAwareVariadic(plain, (i) => kindOf(i) === 'text', call) : plain;
      return vectorizeVariadic({ type: call.type, pure }, args, nullRule, body);
    },
  };
}

function bytesAwareVariadic(
  body: VariadicBody,
  isText: (index: number) => boolean,
  call: CallExpression,
): VariadicBody {
  const returnsBytes = call.type.class === 'bytes';
  return (context, values) => {
    for (let i = 0; i < values.length; i++) {
      const value = values[i]!;
      if (value instanceof Uint8Array && isText(i)) values[i] = binaryStringOf(value);
    }
    const answer = body(context, values);
    return returnsBytes && typeof answer === 'string' ? bytesOfBinaryString(answer) : answer;
  };
}

interface RowByRowFunctionSpec
  extends Pick<ScalarSpec<readonly ArgumentKind[]>, 'name' | 'args' | 'optional' | 'traits'> {
  readonly result: FieldType;
  /** `argument` evaluates an argument, and returns undefined if it was omitted. */
  readonly evaluate: (context: EvaluationContext, argument: (index: number) => Datum | undefined) => Datum;
}

/** Defines a function that waits or changes the session, and is therefore called for one row at a time. */
export function defineRowByRowFunction(spec: RowByRowFunctionSpec): FunctionDefinition {
  const { name, args: kinds, optional = 0, traits, result, evaluate } = spec;
  return {
    name,
    minArgs: kinds.length - optional,
    maxArgs: kinds.length,
    traits,
    resolve: (args, options) => {
      const converted = args.map((arg, i) => castTo(arg, kinds[i]!, options.collationConnection));
      return callOf(name, converted, result);
    },
    compile: ({ type }, args) =>
      nodeFromRowFunction({ type, pure: false, sequential: true }, args, (row, context) =>
        evaluate(context, (index) => args[index]?.row(row, context)),
      ),
  };
}

function resolveWithArgumentKinds(
  name: string,
  args: readonly Expression[],
  kindOf: (index: number) => ArgumentKind,
  {
    result: rule,
    followsFirst = false,
    isCoercible = false,
  }: Pick<ScalarSpec<[]>, 'result' | 'followsFirst' | 'isCoercible'>,
  options: ResolveOptions,
): Expression {
  const texts = args.filter((_, i) => (followsFirst ? i === 0 : kindOf(i) === 'text'));
  const shape: CollationDerivation =
    texts.length > 0
      ? aggregateCollations(texts, name, options, false)
      : { collation: options.collationConnection, coercibility: 4 };
  if (followsFirst) for (const arg of args.slice(1)) options.strings?.requireExact(arg, shape.collation);
  const converted = args.map((arg, i) =>
    followsFirst && kindOf(i) === 'text'
      ? castToTextLossless(arg, shape.collation)
      : castTo(arg, kindOf(i), shape.collation),
  );
  const type = typeof rule === 'function' ? rule({ args: converted, originals: args, ...shape, options }) : rule;
  const inherits = texts.length > 0 && !isCoercible && isTextual(type.class);
  return { kind: 'call', name, args: converted, type, coercibility: inherits ? shape.coercibility : undefined };
}

/** Chooses the `lift` function for the argument count. The body sees byte arrays as binary strings. */
function vectorizeBody(
  call: CallExpression,
  args: readonly CompiledNode[],
  pure: boolean,
  original: AnyBody,
  isText: (index: number) => boolean,
): CompiledNode {
  const traits = { type: call.type, pure };
  const textual = args.some((arg, i) => isText(i) && arg.type.class === 'bytes');
  const body = textual ? adaptForBinaryStrings(original, isText, call) : original;
  switch (args.length) {
    case 0:
      return nullaryNode(traits, body as (context: EvaluationContext) => Datum);
    case 1:
      return vectorizeUnary(traits, args[0]!, body);
    case 2:
      return vectorizeBinary(traits, args[0]!, args[1]!, body);
    case 3:
      return vectorizeTernary(traits, args[0]!, args[1]!, args[2]!, body);
    default:
      return vectorizeVariadic(traits, args, 'propagate', (context, values) => body(context, ...(values as never[])));
  }
}

function adaptForBinaryStrings(body: AnyBody, isText: (index: number) => boolean, call: CallExpression): AnyBody {
  const adapted = bytesAwareVariadic((context, values) => body(context, ...(values as never[])), isText, call);
  return (context, ...values) => adapted(context, values);
}
