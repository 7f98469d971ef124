/** Compiles the functions that depend on time zones: UNIX_TIMESTAMP, FROM_UNIXTIME and CONVERT_TZ. */

import { type CallExpression, MAX_UNIX_SECONDS, resolveTimeZoneName } from '../../../../engine/index.ts';
import { withInterpreterFallback } from '../terms/boxed.ts';
import { exactDecimal, padToScale } from '../terms/numbers.ts';
import { type CompiledTerm, exactTerm, INT, rangeOf, type TermContext, withTemporaries } from '../terms/term-code.ts';
import {
  applyZoneOffset,
  epochToPackedTime,
  floorDivideTerm,
  fractionDigitsOf,
  inLocalTime,
  packedTimeToEpoch,
  withExactDivisionBounds,
  withFractionDigits,
  zoneOffsetsVariable,
} from './time-code.ts';

export function zoneConversionCall(context: TermContext, call: CallExpression): CompiledTerm | undefined {
  if (call.name === 'unix_timestamp') return unixTimestamp(context, call);
  if (call.name === 'from_unixtime' && call.args.length === 1) return fromUnixTime(context, call);
  return call.name === 'convert_tz' ? convertZone(context, call) : undefined;
}

/** Compiles the first argument as an instant or a DATETIME with the digits of the result, unless it may warn. */
function timeArgument(context: TermContext, { args: [value], type }: CallExpression): CompiledTerm | undefined {
  const { effects } = context;
  const given = value && context.operand(value);
  const term = withExactDivisionBounds(given?.form.kind === 'instant' ? given : withFractionDigits(given, type.scale));
  return term && fractionDigitsOf(term) === type.scale && context.effects === effects ? term : undefined;
}

/** Returns code that replaces an epoch number by `otherwise`, unless it is from `firstSecond` to the end of Unix time. */
function inUnixRange(
  { writer }: TermContext,
  epoch: CompiledTerm,
  digits: number,
  firstSecond: number,
  otherwise: string,
): CompiledTerm {
  const [first, end] = [firstSecond * 10 ** digits, (MAX_UNIX_SECONDS + 1) * 10 ** digits];
  const code = withTemporaries(writer, [epoch.code], (x) => `${x} >= ${first} && ${x} < ${end} ? ${x} : ${otherwise}`);
  const [least, greatest] = rangeOf(epoch).map((bound) => Math.min(Math.max(bound, 0), end)) as [number, number];
  return { ...epoch, code, least, greatest };
}

function unixTimestamp(context: TermContext, call: CallExpression): CompiledTerm | undefined {
  const { writer, evaluation } = context;
  const value = call.args[1]?.type.class === 'datetime' ? timeArgument(context, call) : undefined;
  if (value === undefined) return undefined;
  const { scale } = call.type;
  const secondsOf = (code: string): CompiledTerm => {
    const epoch = packedTimeToEpoch(writer, { ...value, code });
    const utc =
      value.form.kind === 'instant' ? epoch : applyZoneOffset(writer, epoch, scale, evaluation.timeZone, 'to UTC');
    return inUnixRange(context, utc, scale, 0, '0');
  };
  const code = withTemporaries(writer, [value.code], (x) => `${x} === ${x} ? ${secondsOf(x).code} : NaN`);
  const form = scale === 0 ? INT : ({ kind: 'decimal', scale } as const);
  return exactTerm(code, form, value.nullable, [0, secondsOf(value.code).greatest]);
}

function fromUnixTime(context: TermContext, { args, type: { scale } }: CallExpression): CompiledTerm | undefined {
  const { writer, evaluation } = context;
  const seconds = exactDecimal(context, args[0]!);
  const epoch = seconds && padToScale(seconds, scale);
  if (epoch === undefined) return undefined;
  const utc = inUnixRange(context, epoch, scale, 0, 'NaN');
  return withExactDivisionBounds(
    epochToPackedTime(writer, applyZoneOffset(writer, utc, scale, evaluation.timeZone, 'to local'), scale),
  );
}

function convertZone(context: TermContext, call: CallExpression): CompiledTerm | undefined {
  const { writer, evaluation } = context;
  const [from, to] = context.sharedState(call, 'zones', () =>
    call.args.slice(1).map((arg) => {
      const name = context.tryFoldConstant(arg);
      return typeof name === 'string' ? resolveTimeZoneName(evaluation, name) : undefined;
    }),
  );
  const value = timeArgument(context, call);
  if (value === undefined || from === undefined || to === undefined) return undefined;
  const { scale } = call.type;
  const utcOf = (term: CompiledTerm): CompiledTerm =>
    applyZoneOffset(writer, packedTimeToEpoch(writer, inLocalTime(writer, term)), scale, from, 'to UTC');
  const localOf = (utc: CompiledTerm): CompiledTerm =>
    epochToPackedTime(writer, applyZoneOffset(writer, utc, scale, to, 'to local'), scale);
  // The bounds include the times outside the range of Unix time, which are returned as they are.
  const shape = withExactDivisionBounds(localOf(utcOf(value)));
  if (shape === undefined) return undefined;
  return withInterpreterFallback(context, call, value, shape, (term) => {
    const { code } = localOf(inUnixRange(context, utcOf(term), scale, 1, 'NaN'));
    if (term.form.kind !== 'instant' || term.form.zone.isFixed || from.isFixed) return code;
    // The second occurrence of a local time keeps its instant, which its encoding as a DATETIME would lose.
    const seconds = floorDivideTerm(packedTimeToEpoch(writer, term), 10 ** scale);
    return `${zoneOffsetsVariable(writer, term.form.zone)}.isRepeatedLocalTime(${seconds.code}) ? NaN : ${code}`;
  });
}
