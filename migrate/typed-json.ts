/**
 * JSON documents whose text is not exact. MySQL stores decimals, dates, times and binary strings in a document with
 * their types, but prints them as plain numbers and strings. Rows with such documents are copied with INSERT, which
 * sets each typed value again.
 */

import { quoteString } from '../parser/index.ts';

const TOKEN = /"[^"\\]*(?:\\.[^"\\]*)*"|[-\d][\d.e+-]*|[a-z]+|[{}[\],]/gs;
const PATH_KEY = /\.("[^"\\]*(?:\\.[^"\\]*)*"|[^.[]+)/gs;

/** Returns a condition that is true if the column's value changes when its text is parsed again. */
export function isTypedJson(column: string): string {
  const parsed = `CAST(CAST(${column} AS CHAR) AS JSON)`;
  return `NOT (${column} <=> ${parsed} AND CAST(${column} AS BINARY) <=> CAST(${parsed} AS BINARY))`;
}

/** Returns an expression for the paths of the real strings in a document. Other values only print like strings. */
export function stringPaths(column: string): string {
  return `JSON_SEARCH(${column}, 'all', '%')`;
}

function withQuotedKeys(path: string): string {
  return path.replace(PATH_KEY, (_, key: string) => `.${JSON.stringify(key.startsWith('"') ? JSON.parse(key) : key)}`);
}

/** Yields the path and the text of each scalar in a document. */
function* scalars(document: string): Generator<readonly [path: string, token: string]> {
  // An array index, an object key, or undefined before a key.
  const steps: (number | string | undefined)[] = [];
  for (const [token] of document.matchAll(TOKEN)) {
    const step = steps.at(-1);
    if (token === '[' || token === '{') steps.push(token === '[' ? 0 : undefined);
    else if (token === ']' || token === '}') steps.pop();
    else if (token === ',') steps[steps.length - 1] = typeof step === 'number' ? step + 1 : undefined;
    else if (step === undefined && steps.length > 0) steps[steps.length - 1] = JSON.stringify(JSON.parse(token));
    else yield [`$${steps.map((each) => (typeof each === 'number' ? `[${each}]` : `.${each}`)).join('')}`, token];
  }
}

/** A number is a decimal if neither a 64-bit integer nor a double would be printed like it. */
function isDecimal(token: string): boolean {
  if (/^-?\d+$/.test(token)) return BigInt(token) >= 2n ** 64n || BigInt(token) < -(2n ** 63n);
  return /^-?\d+\.\d+$/.test(token) && ![`${Number(token)}`, `${Number(token)}.0`].includes(token);
}

function typedString(text: string): string | undefined {
  if (/^\d{4}-\d\d-\d\d$/.test(text)) return `CAST('${text}' AS DATE)`;
  if (/^\d{4}-\d\d-\d\d [\d:.]+$/.test(text)) return `CAST('${text}' AS DATETIME(6))`;
  if (/^-?\d+:[\d:.]+$/.test(text)) return `CAST('${text}' AS TIME(6))`;
  const bytes = /^base64:type15:(.*)$/s.exec(text)?.[1];
  return bytes === undefined ? undefined : `x'${Buffer.from(bytes, 'base64').toString('hex')}'`;
}

/** Returns an expression for the document. `isExact` is false if it has a value that no SQL literal can produce. */
export function typedJsonExpression(document: string, paths: string | undefined): { sql: string; isExact: boolean } {
  const strings = new Set([JSON.parse(paths ?? '[]') as string | string[]].flat().map(withQuotedKeys));
  const changes: string[] = [];
  let isExact = true;
  for (const [path, token] of scalars(document)) {
    if (token.startsWith('"') && !strings.has(path)) {
      const value = typedString(JSON.parse(token) as string);
      if (value === undefined) isExact = false;
      else changes.push(quoteString(path), value);
    } else if (isDecimal(token)) changes.push(quoteString(path), token);
  }
  const parsed = `CAST(${quoteString(document)} AS JSON)`;
  return { sql: changes.length === 0 ? parsed : `JSON_SET(${parsed}, ${changes.join(', ')})`, isExact };
}
