/**
 * Argument handling for JSON functions. A function declares the role of each argument, and `readerOf` converts the
 * values to documents, paths or JSON values according to their SQL types. SQL NULL is `undefined` here, because `null`
 * is the JSON null.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';
import type { Datum } from '../../types/datum.ts';
import { Json, type JsonNode } from '../../types/json.ts';
import { castDefinition } from '../cast/cast.ts';
import { castToText, conversionNode } from '../cast/implicit-cast.ts';
import { jsonNodeOf } from '../cast/json-cast.ts';
import { valueFormatterOf } from '../cast/text-of.ts';
import { coercibilityOf, jsonCollation } from '../collation-aggregation.ts';
import { vectorizeVariadic } from '../compiled-node.ts';
import type { FunctionDefinition, ResolvedResultType } from '../definition.ts';
import type { EvaluationContext } from '../evaluation-context.ts';
import type { CallExpression, Expression } from '../expression.ts';
import { IMMUTABLE } from '../function-traits.ts';
import { type JsonPath, parseJsonPath } from '../json/json-path.ts';
import { parseJsonText } from '../json/parse-json.ts';
import { jsonType, stringType } from '../result-types.ts';

/**
 * A 'document' is JSON or a string to be parsed. A 'value' is any SQL value, converted to a JSON scalar. A 'key' is
 * like a 'text', but must not be a binary string.
 */
export type JsonArgumentRole = 'document' | 'path' | 'value' | 'text' | 'key';

export type JsonArgument = JsonNode | JsonPath | undefined;

/** Typed access to the arguments of one call. */
export class JsonArguments {
  values: readonly JsonArgument[] = [];

  get count(): number {
    return this.values.length;
  }

  /** Returns a document or value, or undefined for SQL NULL. */
  node(index: number): JsonNode | undefined {
    return this.values[index] as JsonNode | undefined;
  }

  path(index: number): JsonPath | undefined {
    return this.values[index] as JsonPath | undefined;
  }

  text(index: number): string | undefined {
    return this.values[index] as string | undefined;
  }

  /** True when one of the arguments from … to − 1 is NULL. */
  hasNull(from = 0, to = this.values.length): boolean {
    for (let i = from; i < to; i++) if (this.values[i] === undefined) return true;
    return false;
  }
}

export interface JsonFunctionSpec {
  readonly name: string;
  readonly minArgs: number;
  readonly maxArgs?: number;
  readonly role: (index: number, count: number) => JsonArgumentRole;
  /** Returns the result type, or throws if the arguments are invalid. */
  readonly result: (args: readonly Expression[]) => ResolvedResultType;
  /** The body receives NULL arguments. Otherwise any NULL argument makes the result NULL. */
  readonly acceptsNull?: boolean;
  readonly evaluate: (args: JsonArguments, context: EvaluationContext, call: CallExpression) => Datum;
}

export function jsonFunction(spec: JsonFunctionSpec): FunctionDefinition {
  const { name, minArgs, maxArgs = Number.POSITIVE_INFINITY } = spec;
  return {
    name,
    minArgs,
    maxArgs,
    traits: IMMUTABLE,
    resolve: (args) => {
      const { type, coercibility } = spec.result(args);
      const converted = args.map((arg, i) => {
        const role = spec.role(i, args.length);
        const isText = role === 'path' || role === 'text' || (role === 'key' && arg.type.class !== 'bytes');
        return isText && arg.type.class !== 'null' ? castToText(arg, jsonCollation) : arg;
      });
      return { kind: 'call', name, args: converted, type, coercibility };
    },
    compile: (call, args) => {
      const refusals = call.args.map(
        (arg, i) => spec.role(i, call.args.length) === 'document' && isInvalidDocumentType(arg),
      );
      const readers = call.args.map((arg, i) => readerOf(arg, spec.role(i, call.args.length), i + 1, call));
      return vectorizeVariadic({ type: call.type, pure: true }, args, 'pass', (context, values) => {
        const read = new Array<JsonArgument>(values.length).fill(undefined);
        for (let i = 0; i < values.length; i++) {
          const value = values[i] as Datum;
          if (value !== null || refusals[i]) read[i] = readers[i]?.(value, context);
          else if (spec.acceptsNull !== true) return null;
        }
        const given = new JsonArguments();
        given.values = read;
        return spec.evaluate(given, context, call);
      });
    },
  };
}

type QuotingFunction = 'json_quote' | 'json_unquote';

/** JSON_QUOTE and JSON_UNQUOTE take character strings only. A value of another type is refused unless it is NULL. */
export function requireText(argument: Expression, functionName: QuotingFunction): Expression {
  // A string function of nothing but NULL has a binary type, and no value to refuse.
  if ((argument.kind === 'parameter' && argument.origin !== 'variable') || coercibilityOf(argument) === 6)
    return argument;
  if (['string', 'null', 'enum', 'set'].includes(argument.type.class)) return argument;
  if (!argument.type.nullable && argument.type.class !== 'bytes') throw refusalOf(argument, functionName);
  return conversionNode(`${functionName} refusal`, argument, stringType(0, jsonCollation));
}

/** Defines the conversion with which `requireText` refuses a value once it is known. */
export function defineTextRefusal(functionName: QuotingFunction): FunctionDefinition {
  return castDefinition(`${functionName} refusal`, (call) => () => {
    throw refusalOf(call.args[0]!, functionName);
  });
}

function refusalOf({ type }: Expression, functionName: QuotingFunction): Error {
  return type.class === 'bytes'
    ? sqlErrors.invalidJsonCharset('binary')
    : sqlErrors.incorrectArgumentType(1, functionName);
}

type Reader = (value: Datum, context: EvaluationContext) => JsonArgument;

/** Returns true for a type that is rejected as a document even if the value is NULL. */
function isInvalidDocumentType({ type }: Expression): boolean {
  return !['json', 'string', 'null', 'bytes', 'enum', 'set'].includes(type.class);
}

function readerOf(argument: Expression, role: JsonArgumentRole, position: number, call: CallExpression): Reader {
  switch (role) {
    case 'document':
      return documentReader(argument, position, call.name);
    case 'path':
      return memoizeLastParse(parseJsonPath);
    case 'value':
      return jsonNodeOf(argument) as Reader;
    case 'text':
    case 'key':
      return (value) => {
        if (value instanceof Uint8Array) throw sqlErrors.invalidJsonCharset('binary');
        return value as string;
      };
  }
}

/** Throws 3141 for text that is not JSON, 3146 for values that are neither text nor JSON. */
function documentReader(argument: Expression, position: number, functionName: string): Reader {
  switch (argument.type.class) {
    case 'json':
      return (value) => (value as Json).root;
    case 'string':
      return memoizeLastParse((text, { memory }) => parseJsonText(text, position, functionName, memory));
    case 'enum':
    case 'set': {
      const text = valueFormatterOf(argument.type);
      return (value) => parseJsonText(text(value as number), position, functionName);
    }
    case 'null':
      return () => undefined;
    case 'bytes':
      return () => {
        throw sqlErrors.invalidJsonCharset('binary');
      };
    default:
      return () => {
        throw sqlErrors.invalidTypeForJson(position, functionName);
      };
  }
}

/** Caches the last parsed string, because consecutive rows often have the same one. */
function memoizeLastParse<T extends JsonArgument>(parse: (text: string, context: EvaluationContext) => T): Reader {
  let text: string | undefined;
  let parsed: T;
  return (value, context) => {
    if (value !== text) {
      parsed = parse(value as string, context);
      text = value as string;
    }
    return parsed;
  };
}

/** Wraps a node as a JSON result. Undefined becomes SQL NULL. */
export function toJsonDatum(node: JsonNode | undefined): Datum {
  return node === undefined ? null : new Json(node);
}

export const JSON_RESULT = (): ResolvedResultType => ({ type: jsonType() });

export function jsonTextResult(length: number): ResolvedResultType {
  return { type: stringType(length, jsonCollation), coercibility: 4 };
}

/** Defines a function of one argument. */
export function unaryJsonFunction(
  name: string,
  role: JsonArgumentRole,
  result: JsonFunctionSpec['result'],
  body: (node: JsonNode) => Datum,
): FunctionDefinition {
  const evaluate = (args: JsonArguments): Datum => body(args.node(0) as JsonNode);
  return jsonFunction({ name, minArgs: 1, maxArgs: 1, role: () => role, result, evaluate });
}
