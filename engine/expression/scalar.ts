/**
 * `scalar` and `variadic` build a function definition from its argument kinds and its body. `definition.ts` describes
 * the rules.
 */

import { binaryStringOf, bytesOfBinaryString } from '../encoding/text-bytes.ts';
import type { Datum } from '../types/datum.ts';
import { castTo } from './cast/implicit-cast.ts';
import { castToTextLossless } from './cast/lossless-cast.ts';
import { aggregateCollations, type CollationDerivation } from './collation-aggregation.ts';
import {
  type CompiledNode,
  liftMany,
  liftNullary,
  vectorizeBinary,
  vectorizeTernary,
  vectorizeUnary,
} from './compiled-node.ts';
import type {
  ArgumentKind,
  FunctionDefinition,
  ResolvedResultType,
  ResolveOptions,
  ResultTypeRule,
  ScalarImplementation,
  ValueByArgumentKind,
} from './definition.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import type { CallExpression, Expression } from './expression.ts';
import type { FunctionTraits } from './function-traits.ts';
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
  readonly evaluate: ScalarImplementation<K>;
}

export interface ScalarFactorySpec<K extends readonly ArgumentKind[]> extends Omit<ScalarSpec<K>, 'evaluate'> {
  /** For bodies that depend on argument types or the result's scale or collation. */
  readonly bind: (call: CallExpression) => ScalarImplementation<K>;
}

/** The result rule of a function that returns NULL only if an argument is NULL. */
export function nullableIfArgumentsNullable(type: ResolvedResultType['type']): ResultTypeRule {
  return ({ args }) =>
    withNullable(
      type,
      args.some((arg) => arg.type.nullable),
    );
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

export interface VariadicSpec<K extends ArgumentKind> {
  readonly name: string;
  readonly minArgs: number;
  readonly maxArgs?: number;
  /** The kind of all arguments, or a function of their position. */
  readonly kind: K | ((index: number, count: number) => K);
  readonly result: ResultTypeRule;
  readonly traits: FunctionTraits;
}

/** Defines a function with any number of arguments. It returns NULL if any argument is NULL. */
export function variadic<K extends ArgumentKind>(
  spec: VariadicSpec<K> & {
    readonly evaluate: (context: EvaluationContext, values: ValueByArgumentKind[K][]) => Datum;
  },
): FunctionDefinition {
  return defineVariadic(spec, 'propagate', () => spec.evaluate as ManyBody);
}

/** Defines a function with any number of arguments, whose body receives the NULLs. */
export function variadicWithNulls<K extends ArgumentKind>(
  spec: VariadicSpec<K> &
    (
      | { readonly evaluate: (context: EvaluationContext, values: (ValueByArgumentKind[K] | null)[]) => Datum }
      | {
          readonly bind: (
            call: CallExpression,
          ) => (context: EvaluationContext, values: (ValueByArgumentKind[K] | null)[]) => Datum;
        }
    ),
): FunctionDefinition {
  return defineVariadic(spec, 'pass', (call) => ('bind' in spec ? spec.bind(call) : spec.evaluate) as ManyBody);
}

type ManyBody = (context: EvaluationContext, values: Datum[]) => Datum;

function defineVariadic<K extends ArgumentKind>(
  spec: VariadicSpec<K>,
  nullRule: 'propagate' | 'pass',
  bodyOf: (call: CallExpression) => ManyBody,
): FunctionDefinition {
  const { name, traits } = spec;
  const pure = traits.volatility === 'immutable';
  const kindOf = (index: number, count: number) =>
    typeof spec.kind === 'function' ? spec.kind(index, count) : spec.kind;
  return {
    name,
    minArgs: spec.minArgs,
    maxArgs: spec.maxArgs ?? Number.POSITIVE_INFINITY,
    traits,
    resolve: (args, options) => resolveWithArgumentKinds(name, args, (i) => kindOf(i, args.length), spec, options),
    compile: (call, args) => {
      const plain = bodyOf(call);
      const textual = args.some((arg, i) => arg.type.class === 'bytes' && kindOf(i, args.length) === 'text');
      const body = textual ? bridgeMany(plain, (i, count) => kindOf(i, count) === 'text', call) : plain;
      return liftMany({ type: call.type, pure }, args, nullRule, body);
    },
  };
}

function bridgeMany(body: ManyBody, isText: (index: number, count: number) => boolean, call: CallExpression): ManyBody {
  const returnsBytes = call.type.class === 'bytes';
  return (context, values) => {
    for (let i = 0; i < values.length; i++) {
      const value = values[i]!;
      if (value instanceof Uint8Array && isText(i, values.length)) values[i] = binaryStringOf(value);
    }
    const answer = body(context, values);
    return returnsBytes && typeof answer === 'string' ? bytesOfBinaryString(answer) : answer;
  };
}

function resolveWithArgumentKinds(
  name: string,
  args: readonly Expression[],
  kindOf: (index: number) => ArgumentKind,
  { result: rule, followsFirst = false }: { readonly result: ResultTypeRule; readonly followsFirst?: boolean },
  options: ResolveOptions,
): Expression {
  const texts = args.filter((_, i) => (followsFirst ? i === 0 : kindOf(i) === 'text'));
  const shape: CollationDerivation =
    texts.length > 0
      ? aggregateCollations(texts, name, options, false)
      : { collation: options.collationConnection, coercibility: 4 };
  const converted = args.map((arg, i) =>
    followsFirst && kindOf(i) === 'text'
      ? castToTextLossless(arg, shape.collation)
      : castTo(arg, kindOf(i), shape.collation),
  );
  const answer = typeof rule === 'function' ? rule({ args: converted, originals: args, ...shape, options }) : rule;
  const { type, coercibility } = toResolvedResultType(answer);
  return {
    kind: 'call',
    name,
    args: converted,
    type,
    coercibility: coercibility ?? (texts.length > 0 ? shape.coercibility : undefined),
  };
}

function toResolvedResultType(answer: ResolvedResultType['type'] | ResolvedResultType): ResolvedResultType {
  return 'class' in answer ? { type: answer } : answer;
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
  const body = textual ? adaptForBinaryStrings(original, isText, call.type.class === 'bytes') : original;
  switch (args.length) {
    case 0:
      return liftNullary(traits, body as (context: EvaluationContext) => Datum);
    case 1:
      return vectorizeUnary(traits, args[0]!, body);
    case 2:
      return vectorizeBinary(traits, args[0]!, args[1]!, body);
    case 3:
      return vectorizeTernary(traits, args[0]!, args[1]!, args[2]!, body);
    default:
      return liftMany(traits, args, 'propagate', (context, values) => body(context, ...(values as never[])));
  }
}

function adaptForBinaryStrings(body: AnyBody, isText: (index: number) => boolean, returnsBytes: boolean): AnyBody {
  return (context, ...values) => {
    const inputs = (values as Datum[]).map((value, i) =>
      value instanceof Uint8Array && isText(i) ? binaryStringOf(value) : value,
    );
    const answer = body(context, ...(inputs as never[]));
    return returnsBytes && typeof answer === 'string' ? bytesOfBinaryString(answer) : answer;
  };
}
