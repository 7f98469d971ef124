/**
 * The definition of a built-in function: how its arguments are cast, what type it returns, and how it is compiled.
 *
 * Most functions are created by `scalar` and `variadic`. They declare the kind of each argument, `resolve` inserts the
 * casts, and the body receives typed JavaScript values that are never NULL. All `text` arguments share one aggregated
 * collation. If that is binary, the body receives binary strings (one character per byte) and its result is converted
 * back to bytes, so one body serves both character and binary strings.
 */

import type { Collation } from '../charset/collation.ts';
import type { DateTime } from '../types/date-time.ts';
import type { Datum } from '../types/datum.ts';
import type { Decimal } from '../types/decimal.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Json } from '../types/json.ts';
import type { CompiledNode } from './compiled-node.ts';
import type { EvaluationContext, SqlMode } from './evaluation-context.ts';
import type { CallExpression, Coercibility, Expression } from './expression.ts';
import type { FunctionTraits } from './function-traits.ts';

/** The session settings that binding an expression depends on. */
export interface ResolveOptions {
  /** collation_connection: the collation of strings made from numbers, dates and literals. */
  readonly collationConnection: Collation;
  readonly sqlMode: Pick<SqlMode, 'noUnsignedSubtraction'> & Partial<Pick<SqlMode, 'allowInvalidDates'>>;
  /** div_precision_increment, usually 4. */
  readonly divPrecisionIncrement: number;
  /** group_concat_max_len in characters. The default is 1024. */
  readonly groupConcatMaxLength?: number;
  /** True if the expression is only evaluated in a time zone whose offset never changes. */
  readonly hasFixedTimeZone?: boolean;
  /** The locale of DAYNAME and MONTHNAME, if it is not the lc_time_names of the execution. */
  readonly timeLocale?: string | undefined;
  /** The default database, for the message "FUNCTION db.f does not exist". */
  readonly database: string | null;
  /** Called for a string that is compared in a character set which may lack some of its characters. */
  requireEncodable?(operand: Expression, collation: Collation, mixError: () => Error): void;
}

export interface FunctionDefinition {
  readonly name: string;
  readonly minArgs: number;
  readonly maxArgs: number;
  readonly traits: FunctionTraits;
  resolve(args: readonly Expression[], options: ResolveOptions): Expression;
  compile(call: CallExpression, args: readonly CompiledNode[]): CompiledNode;
}

export type ArgumentKind = 'int' | 'real' | 'decimal' | 'text' | 'bytes' | 'datetime' | 'time' | 'json' | 'any';

export interface ValueByArgumentKind {
  readonly int: number | bigint;
  readonly real: number;
  readonly decimal: Decimal;
  readonly text: string;
  readonly bytes: Uint8Array;
  readonly datetime: DateTime;
  readonly time: number;
  readonly json: Json;
  readonly any: Exclude<Datum, null>;
}

export type ArgumentValues<K extends readonly ArgumentKind[]> = { [I in keyof K]: ValueByArgumentKind[K[I]] };

/** A result type and, for strings, its coercibility. */
export interface ResolvedResultType {
  readonly type: FieldType;
  readonly coercibility?: Coercibility | undefined;
}

export interface ResultTypeInputs {
  /** The arguments after implicit casts. */
  readonly args: readonly Expression[];
  /** The arguments as written. */
  readonly originals: readonly Expression[];
  /** The collation aggregated over the `text` arguments, or the connection's collation if there are none. */
  readonly collation: Collation;
  readonly coercibility: Coercibility;
  readonly options: ResolveOptions;
}

export type ResultTypeRule = FieldType | ((request: ResultTypeInputs) => FieldType | ResolvedResultType);

export type ScalarImplementation<K extends readonly ArgumentKind[]> = (
  context: EvaluationContext,
  ...values: ArgumentValues<K>
) => Datum;
