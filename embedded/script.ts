/** Splits the script of `run` into statements. */

import { SqlError } from '../engine/index.ts';
import { parse, type ScriptStatement, StatementText, splitScript } from '../parser/index.ts';

const PROGRAM = /\b(?:CREATE|ALTER)\b[^(]{0,400}?\b(?:PROCEDURE|FUNCTION|TRIGGER|EVENT)\b/i;
/** The keywords of a stored program are expected within this many bytes, which leaves room for a comment. */
const HEAD_BYTES = 4096;
const LINE_FEED = 0x0a;

function unlessInvalid<T>(parsing: () => T): T | undefined {
  try {
    return parsing();
  } catch (error) {
    if (error instanceof SqlError) return undefined;
    throw error;
  }
}

function isPartOfProgram({ sql }: ScriptStatement): boolean {
  const head = Buffer.from(sql.subarray(0, HEAD_BYTES)).toString('latin1');
  return PROGRAM.test(head) && unlessInvalid(() => parse(sql)) === undefined;
}

/**
 * Splits like the mysql client. In addition, a stored program needs no DELIMITER: if a semicolon in its body has split
 * it, the parser finds its end.
 */
export function* statementsOf(script: Uint8Array): Generator<ScriptStatement> {
  let whole: StatementText | undefined;
  let programEnd = 0;
  for (const statement of splitScript(script)) {
    const { offset, sql } = statement;
    if (offset < programEnd) continue;
    if (isPartOfProgram(statement)) {
      whole ??= new StatementText(script);
      programEnd = unlessInvalid(() => whole?.next(offset).end) ?? 0;
    }
    yield programEnd > offset + sql.length ? { offset, sql: script.subarray(offset, programEnd) } : statement;
  }
}

/** Returns the line of the statement's first word, after any white space and comments. */
export function lineOf(script: Uint8Array, { offset, sql }: ScriptStatement): number {
  const head = Buffer.from(sql.subarray(0, HEAD_BYTES)).toString('latin1');
  const skipped = /^(?:\s|(?:#|--(?=\s))[^\n]*|\/\*(?!!)[\s\S]*?\*\/)*/.exec(head)?.[0].length ?? 0;
  return script.subarray(0, offset + skipped).reduce((line, byte) => line + Number(byte === LINE_FEED), 1);
}
