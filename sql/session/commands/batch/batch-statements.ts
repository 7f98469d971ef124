/** Composes the statements that BATCH runs: the dividing query, and the user's statement restricted to one range. */

import { defined } from '../../../../base/index.ts';
import { type TypedValue, valueFormatterOf } from '../../../../engine/index.ts';
import {
  type BatchStatement,
  plainQuery,
  plainSelect,
  printExpression,
  type QueryExpression,
  quoteStringFor,
} from '../../../../parser/index.ts';
import { placeholdersOf } from '../../state/binlog-metadata.ts';
import type { BatchRange } from './batch-ranges.ts';
import type { BatchTarget } from './batch-target.ts';

/** Pieces of SQL text with values between them. The user's text stays in bytes, because its literals may be binary. */
export type Template = readonly (string | Buffer | TypedValue)[];

/** Returns the query for the sorted values of the batch column. It shares the statement's placeholders. */
export function batchColumnValuesQuery({ selection: { from, where }, reference }: BatchTarget): QueryExpression {
  const item = { kind: 'expression', expression: reference, alias: undefined, name: reference.name.name } as const;
  const select = { ...plainSelect([item], from, reference), where };
  return { ...plainQuery(select), orderBy: [{ expression: reference, descending: false }] };
}

export function rangeCondition({ reference }: BatchTarget, { low, high }: BatchRange): Template {
  const column = printExpression(reference);
  if (high.value === null) return [`${column} IS NULL`];
  return low.value === null
    ? [`(${column} IS NULL OR ${column} <= `, high, ')']
    : [`${column} BETWEEN `, low, ' AND ', high];
}

/** Returns a function that adds a condition to the statement. Placeholders and local variables become their values. */
export function rangeRestrictedStatement(
  { statement, commentMarkers }: BatchStatement,
  { selection: { where, end } }: BatchTarget,
  source: Buffer,
  parameters: readonly TypedValue[],
): (condition: Template) => Template {
  const markers = [
    ...placeholdersOf(statement).map((marker) => ({
      ...marker,
      replacement: defined(parameters[marker.index], 'a placeholder has a value'),
    })),
    ...commentMarkers.map((marker) => ({ ...marker, replacement: ' ' })),
  ].sort((left, right) => left.start - right.start);
  const slice = (from: number, to: number): Template => {
    const pieces: (string | Buffer | TypedValue)[] = [];
    let at = from;
    for (const marker of markers.filter(({ start }) => start >= from && start < to)) {
      pieces.push(source.subarray(at, marker.start), marker.replacement);
      at = marker.end;
    }
    return [...pieces, source.subarray(at, to)];
  };
  const head = [...slice(statement.start, where?.start ?? end), where === undefined ? ' WHERE ' : ''];
  const own = where === undefined ? [] : [' AND (', ...slice(where.start, where.end), ')'];
  const tail = slice(where?.end ?? end, statement.end);
  return (condition) => [...head, ...condition, ...own, ...tail];
}

function isValue(piece: Template[number]): piece is TypedValue {
  return typeof piece !== 'string' && !Buffer.isBuffer(piece);
}

/** Returns the text with a placeholder for each value, and the values. */
export function withPlaceholders(template: Template): {
  readonly text: Buffer;
  readonly values: readonly TypedValue[];
} {
  return {
    text: Buffer.concat(template.map((piece) => Buffer.from(isValue(piece) ? '?' : piece))),
    values: template.filter(isValue),
  };
}

/** Returns the text with a literal for each value, for the user to read or to run. */
export function withLiterals(template: Template, mode: { readonly noBackslashEscapes: boolean }): string {
  const literal = ({ value, type }: TypedValue): string => {
    if (value === null) return 'NULL';
    if (value instanceof Uint8Array) return `X'${Buffer.from(value).toString('hex')}'`;
    // A FLOAT is compared as a DOUBLE, so it needs all the digits of one.
    if (type.class === 'int' || type.class === 'real') return String(value);
    const text = valueFormatterOf(type)(value);
    return type.class === 'decimal' ? text : quoteStringFor(mode, text);
  };
  return template.map((piece) => (isValue(piece) ? literal(piece) : piece.toString())).join('');
}
