/** Reads errors and warnings, and reduces them to what both servers have to agree on. */

import type { Answer } from '../answers.ts';

export function numberOf(message: string): number {
  return Number.parseInt(message, 10);
}

export function withoutLevel(message: string): string {
  return message.replace(/^(Warning|Note|Error) /, '');
}

/** Returns the errors or warnings in one side of a difference, each starting with its number. */
export function messagesIn(side: string): readonly string[] {
  if (side === 'none' || side === 'no error') return [];
  return side.split(/ \/ (?=(?:Warning|Note|Error) \d)/).map(withoutLevel);
}

export function messagesOf({ error, warnings }: Answer): readonly string[] {
  return error === undefined ? warnings.map(withoutLevel) : [error];
}

export function isNumeric(text: string): boolean {
  return /^ *[+-]?(\d+(\.\d*)?|\.\d+)(e[+-]?\d+)? *$/i.test(text);
}

/** What a message says of a value that could not be converted. */
export interface FailedConversion {
  /** `number`, `date`, `time`, or a string type with its length. */
  readonly target: string;
  readonly value: string;
}

const TARGETS: readonly (readonly [RegExp, string])[] = [
  [/^(double|decimal|integer|year)$/i, 'number'],
  [/^(date|datetime|timestamp)$/i, 'date'],
];

export function failedConversion(message: string): FailedConversion | undefined {
  const [, type, value] =
    /^(?:1292|1525) (?:Truncated i|I)ncorrect (\S+) value: '(.*?)'?(?: for column .*)?$/s.exec(message) ?? [];
  if (type === undefined || value === undefined) return undefined;
  return { target: TARGETS.find(([pattern]) => pattern.test(type))?.[1] ?? type, value };
}

const GARBLED = /(\\x[\dA-F]{2}|[^ -~]|\?).*/s;

/** MySQL cuts or garbles a value from its first character that is not printable ASCII, and prints numbers its own way. */
export function comparableValue(printed: string): string {
  const value = printed.replace(/^(-?\d+)\.0+$/, '$1');
  // The servers print a time beyond the range of TIME differently.
  if (Number(/^-?(\d+):\d\d:\d\d/.exec(value)?.[1]) > 838) return 'overlong time';
  // MySQL may print a large unsigned integer as a negative one.
  if (/^18446744073709551\d{3}$/.test(value)) return String(BigInt.asIntN(64, BigInt(value)));
  if (Math.abs(Number(value)) >= 1e60) return 'overlong number';
  if (isNumeric(value) && /[.e]/.test(value) && Math.abs(Number(value)) < 1e-60) return '0';
  if (isNumeric(value) && (value.length > 15 || /[.e]/.test(value)))
    return String(Number(Number(value).toPrecision(6)));
  return value
    .replace(GARBLED, '')
    .replace(/(:\d\d)\.0+$/, '$1')
    .slice(0, 120);
}

/** The parts of messages that name an expression, an operator, a temporary table or a row of a query. */
const NAMES: readonly (readonly [RegExp, string])[] = [
  [/^(1690 .*? in) '.*/s, '$1'],
  [/^(1264 .* for column) '([^']*\(.*|v)' at row \d+$/s, '$1'],
  [/^(315[56] .* for CAST to) (INTEGER|DECIMAL|DOUBLE) from column .*/s, '$1 a number'],
  [/^(3156 .* for CAST to) [DT]\S+ from column .*/s, '$1 a date or time'],
  [/^(1441 Datetime function:) \w+/, '$1'],
  [/^(1300 Invalid \w+ character string:) .*/, '$1'],
  [/^(1411 Incorrect \w+ value:) '.*[`"(?].*'( for function \w+)$/s, '$1$2'],
  [/^(12(?:67|70) .* for operation) .*/s, '$1'],
  // MySQL may give a number or a time the collation latin1_swedish_ci, and a NULL the collation binary.
  [/\(\w+(,(?:NUMERIC|IGNORABLE)\))/g, '($1'],
  [/^(3140 .* for column ')[^.']*\./s, '$1'],
  // MySQL writes no separator after empty parts at the start of a key.
  [/^(1062 Duplicate entry ')-+/, '$1'],
  [/^(3146 .* in argument) \d (to function member of)/, '$1 $2'],
  [/^1260 Row \d+/, '1260 Row'],
];

export function withoutNames(message: string): string {
  return NAMES.reduce((text, [pattern, kept]) => text.replace(pattern, kept), message);
}

/** Two messages with the same topic report the same problem with the same value. */
export function topicOf(message: string): string {
  const conversion = failedConversion(message);
  if (conversion === undefined) return withoutNames(message);
  // MySQL overwrites a constant at the position where it cuts it.
  const kept = /^(?:CHAR|BINARY)\((\d+)\)$/.exec(conversion.target)?.[1];
  const value = kept === undefined ? conversion.value : conversion.value.replace(GARBLED, '').slice(0, Number(kept));
  return `${conversion.target} ${comparableValue(value)}`;
}

export function raises(answer: Answer, message: string): boolean {
  const topic = topicOf(message);
  return messagesOf(answer).some((raised) => topicOf(raised) === topic);
}

export const hasUtf16 = (tables: string): boolean => /COLLATE[ =]utf16_/.test(tables);

/** Returns true if Shoal raises a message of MySQL's, which has a utf16 value only up to its first zero byte. */
export function raisesInFull(ours: Answer, message: string, tables: string): boolean {
  const isCut = hasUtf16(tables) && message.endsWith(" value: ''");
  return isCut && messagesOf(ours).some((own) => own.startsWith(message.slice(0, -1)));
}
