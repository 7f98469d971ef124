/**
 * The definition of a built-in function: how its arguments are cast, what type it returns, and how it is compiled.
 *
 * Most functions are created by `scalar` and `variadic`. They declare the kind of each argument, `resolve` inserts the
 * casts, and the body receives typed JavaScript values that are never NULL. All `text` arguments share one aggregated
 * collation. If that is binary, the body receives binary strings (one character per byte) and its result is converted
 * back to bytes, so one body serves both character and binary strings.
 */

import type { Collation } from '../charset/collation.ts';
import type { SqlError } from '../errors/sql-error.ts';
import type { DateTime } from '../types/date-time.ts';
import type { Datum, NonNullDatum } from '../types/datum.ts';
import type { Decimal } from '../types/decimal.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Json } from '../types/json.ts';
import {
  type BinaryScalar,
  type CompiledNode,
  type UnaryScalar,
  vectorizeBinary,
  vectorizeUnary,
} from './compiled-node.ts';
import type { EvaluationContext, SqlMode } from './evaluation-context.ts';
import type { CallExpression, Coercibility, Expression } from './expression.ts';
import { type FunctionTraits, IMMUTABLE } from './function-traits.ts';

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
  /** Absent for expressions outside a statement. */
  readonly strings?: StringChecks;
  /** Returns false in the definitions of tables and views, which must stay usable if an earlier version accepted them. */
  readonly isInStatement?: () => boolean;
  /**
   * Has each execution of the statement pass the operand's value to `check` before it reads any row. It does nothing
   * in a definition, if the value is not known by then, or if it is NULL.
   */
  readonly checkAtStart?: (operand: Expression, check: OperandCheck) => void;
  /** Returns the value of a computation over literals, for result types that depend on it. */
  readonly evaluateNumber?: (expression: Expression) => Datum | undefined;
}

export type OperandCheck = (context: EvaluationContext, value: NonNullDatum) => void;

/** The checks of a statement's strings that need to know where the values come from. */
export interface StringChecks {
  /** False in the definitions of tables and views, which must stay usable if an earlier version accepted them. */
  readonly isEnabled: boolean;
  /**
   * Checks a literal or parameter that is converted to a character set which may lack some of its characters. With
   * `isTolerated`, the characters are kept, and only strict compatibility refuses them.
   */
  requireEncodable(operand: Expression, collation: Collation, mixError: () => SqlError, isTolerated: boolean): void;
  /**
   * Withdraws that tolerance from the literals and parameters inside a string that is compared in `collation`, or
   * converted to bytes if it is binary, because the characters would be read as question marks.
   */
  requireExact(operand: Expression, collation: Collation): void;
  /** Returns whether the value is unknown until it is computed, so that `requireEncodable` cannot check it. */
  isComputed(operand: Expression): boolean;
  /** Returns the collation that a value of a stored program takes to resolve an illegal mix. */
  fallbackDerivation(operand: Expression): CollationDerivation | undefined;
  /** Reports the error with which MySQL refuses a mix that `fallbackDerivation` has resolved. */
  tolerateMix(error: SqlError, chosen: Collation): void;
}

export interface CollationDerivation {
  readonly collation: Collation;
  readonly coercibility: Coercibility;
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
  readonly any: NonNullDatum;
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

export type ResultTypeRule = FieldType | ((request: ResultTypeInputs) => FieldType);

export type ScalarImplementation<K extends readonly ArgumentKind[]> = (
  context: EvaluationContext,
  ...values: ArgumentValues<K>
) => Datum;

/** An immutable function that chooses its own casts. It returns NULL if an argument is NULL. */
interface OverloadedSpec<Args, Body> {
  resolve(args: Args, options: ResolveOptions): Expression;
  /** Returns the implementation for the types of a resolved call. */
  bind(call: CallExpression): Body;
  /** The implementation can neither warn nor throw. */
  readonly quiet?: boolean;
}

export function immutableUnary(name: string, spec: OverloadedSpec<Expression, UnaryScalar>): FunctionDefinition {
  const { resolve, bind, quiet = false } = spec;
  return {
    name,
    minArgs: 1,
    maxArgs: 1,
    traits: IMMUTABLE,
    resolve: (args, options) => resolve(args[0]!, options),
    compile: (call, args) => vectorizeUnary({ type: call.type, pure: true, quiet }, args[0]!, bind(call)),
  };
}

type Operands = readonly [Expression, Expression];

export function immutableBinary(name: string, spec: OverloadedSpec<Operands, BinaryScalar>): FunctionDefinition {
  const { resolve, bind, quiet = false } = spec;
  return {
    name,
    minArgs: 2,
    maxArgs: 2,
    traits: IMMUTABLE,
    resolve: (args, options) => resolve(args as Operands, options),
    compile: (call, args) => vectorizeBinary({ type: call.type, pure: true, quiet }, args[0]!, args[1]!, bind(call)),
  };
}

/** Defines a function that returns its argument. */
export function identityFunction(name: string): FunctionDefinition {
  return { name, minArgs: 1, maxArgs: 1, traits: IMMUTABLE, resolve: ([arg]) => arg!, compile: (_call, [arg]) => arg! };
}
