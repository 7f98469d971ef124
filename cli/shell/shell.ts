/** `shoal shell`: a command-line client for any MySQL server. It reads statements from a terminal, a pipe or `-e`. */

import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { createInterface, type Interface } from 'node:readline';
import type { Connection, FieldPacket, ResultSetHeader } from 'mysql2/promise';
import { firstStatement, indexOfDelimiter, type TypedStatement } from '../../parser/index.ts';
import { logIn } from './log-in.ts';
import type { LoginFlags } from './login-flags.ts';
import { scriptLines } from './script-lines.ts';
import { type TextResult, tabbedText, tableText, verticalText } from './table-text.ts';

export interface ShellOptions extends LoginFlags {
  readonly database: string | undefined;
  /** Statements to run instead of reading standard input. */
  readonly execute: string | undefined;
  /** Print tables even if the output is not a terminal. */
  readonly table: boolean;
}

interface ServerError extends Error {
  readonly errno?: number;
  readonly sqlState?: string;
}

const HISTORY = join(homedir(), '.shoal_history');
const MAX_HISTORY = 1000;
/** Lines that match may contain a password, and are not saved in the history file. */
const SECRET = /\b(identified|password)\b/i;
const LEAVING = /^\s*(exit|quit|\\q)\s*;?\s*$/i;
const ASKING = /^\s*(help|\\h|\\?\?)\s*;?\s*$/i;
const HELP = `Statements may span several lines and end with ; or with \\G, which prints rows vertically.
To explore: SHOW DATABASES;  USE name;  SHOW TABLES;  DESCRIBE name;
Ctrl-C clears the current statement. Type exit or press Ctrl-D to quit.

`;
const NUMBER_TYPES: ReadonlySet<number> = new Set([0, 1, 2, 3, 4, 5, 8, 9, 13, 246]);
/** BIT, the BLOBs, VARBINARY, BINARY and GEOMETRY, where their character set is `binary`. */
const BYTES_TYPES: ReadonlySet<number> = new Set([16, 249, 250, 251, 252, 253, 254, 255]);
const BINARY = 63;

/** Runs the shell and returns the exit code. */
export async function runShell(options: ShellOptions): Promise<number> {
  let connection: Connection;
  try {
    connection = await logIn(options, options.database);
  } catch (error) {
    const { message, code } = error as { readonly message: string; readonly code?: string };
    const reason = code === 'ECONNREFUSED' ? 'connection refused; start a server with `shoal start`' : message;
    process.stderr.write(`shoal: cannot connect to ${options.host}:${options.port}: ${reason}\n`);
    return 1;
  }
  const isTabular = options.table || process.stdout.isTTY === true;
  const shell = new Shell(connection, isTabular);
  try {
    if (options.execute !== undefined) return (await shell.run(binaryOf(`${options.execute};`))) ? 0 : 1;
    if (process.stdin.isTTY === true) return await converse(shell, connection);
    return await readAll(shell);
  } finally {
    await connection.end().catch(() => connection.destroy());
  }
}

/** The shell holds statements as binary strings, with one character for each byte, so that bytes that are not UTF-8 reach the server. */
function binaryOf(text: string): string {
  return Buffer.from(text).toString('latin1');
}

/** Removes ASCII white space and a byte-order mark. `trim` would also remove the byte A0, with which many UTF-8 characters end. */
function trimmed(binary: string): string {
  let end = binary.length;
  while (end > 0 && ' \t\r\n\f\v'.includes(binary[end - 1]!)) end--;
  return binary.slice(0, end).replace(/^(?:\xef\xbb\xbf|[ \t\r\n\f\v])+/, '');
}

class Shell {
  #text = '';
  #delimiter = ';';
  readonly #connection: Connection;
  readonly #isTabular: boolean;

  constructor(connection: Connection, isTabular: boolean) {
    this.#connection = connection;
    this.#isTabular = isTabular;
  }

  get isInStatement(): boolean {
    return trimmed(this.#text) !== '';
  }

  forget(): void {
    this.#text = '';
  }

  /**
   * Adds a binary string to the input and runs every statement that is now complete. Returns false as soon as one
   * fails.
   */
  async run(text: string): Promise<boolean> {
    const command = /^delimiter[ \t]+([^ \t\r\n]+)$/i.exec(trimmed(text));
    if (command !== null && !this.isInStatement) {
      this.#delimiter = command[1] as string;
      return true;
    }
    this.#text += text;
    // Avoid rescanning a long statement unless the new text could terminate it.
    if (!text.includes(this.#delimiter) && !/\\g/i.test(text)) return true;
    for (let next = this.#next(); next !== undefined; next = this.#next()) {
      this.#text = next.rest;
      const sql = trimmed(next.sql);
      if (sql !== '' && !(await this.#answer({ ...next, sql }))) return false;
    }
    if (!this.isInStatement) this.forget();
    return true;
  }

  #next(): TypedStatement | undefined {
    if (this.#delimiter === ';') return firstStatement(this.#text);
    const end = indexOfDelimiter(this.#text, this.#delimiter);
    if (end < 0) return undefined;
    const rest = this.#text.slice(end + this.#delimiter.length);
    return { sql: this.#text.slice(0, end), isVertical: false, rest };
  }

  async #answer({ sql, isVertical }: TypedStatement): Promise<boolean> {
    const startedMs = performance.now();
    try {
      const [result, fields] = await this.#connection.query(sql);
      const seconds = `(${((performance.now() - startedMs) / 1000).toFixed(2)} sec)`;
      if (Array.isArray(result)) this.#writeRows(result as (Buffer | null)[][], fields ?? [], isVertical, seconds);
      else if (this.#isTabular) writeOk(result as ResultSetHeader, seconds);
      return true;
    } catch (error) {
      const { errno, sqlState, message } = error as ServerError;
      process.stderr.write(
        errno === undefined ? `ERROR: ${message}\n` : `ERROR ${errno} (${sqlState ?? 'HY000'}): ${message}\n`,
      );
      return false;
    }
  }

  #writeRows(rows: (Buffer | null)[][], fields: readonly FieldPacket[], isVertical: boolean, seconds: string): void {
    const result: TextResult = {
      names: fields.map(({ name }) => name),
      isNumber: fields.map(({ columnType = -1 }) => NUMBER_TYPES.has(columnType)),
      rows: rows.map((row) => row.map((value, i) => textOf(value, fields[i]))),
    };
    if (isVertical) process.stdout.write(verticalText(result));
    else if (!this.#isTabular) process.stdout.write(tabbedText(result));
    else if (rows.length > 0) process.stdout.write(tableText(result));
    if (this.#isTabular) process.stdout.write(`${countOf(rows.length)} ${seconds}\n\n`);
  }
}

function textOf(value: Buffer | null, field: FieldPacket | undefined): string | null {
  if (value === null) return null;
  const isBytes = field?.characterSet === BINARY && BYTES_TYPES.has(field.columnType ?? -1);
  return isBytes ? `0x${value.toString('hex').toUpperCase()}` : value.toString();
}

function countOf(rows: number): string {
  if (rows === 0) return 'Empty set';
  return `${rows} row${rows === 1 ? '' : 's'} in set`;
}

function writeOk({ affectedRows, info }: ResultSetHeader, seconds: string): void {
  const rows = `${affectedRows} row${affectedRows === 1 ? '' : 's'} affected`;
  process.stdout.write(`Query OK, ${rows} ${seconds}\n${info === '' ? '' : `${info.trim()}\n`}\n`);
}

/** Runs a script from standard input, and stops at the first statement that fails. */
async function readAll(shell: Shell): Promise<number> {
  for await (const line of scriptLines(process.stdin)) {
    if (!(await shell.run(`${line}\n`))) return 1;
  }
  // The last statement needs no semicolon.
  return !shell.isInStatement || (await shell.run(';')) ? 0 : 1;
}

function readHistory(): string[] {
  return existsSync(HISTORY) ? readFileSync(HISTORY, 'utf8').split('\n').filter(Boolean) : [];
}

async function converse(shell: Shell, connection: Connection): Promise<number> {
  const [[row]] = (await connection.query('SELECT VERSION()')) as unknown as [[[Buffer]]];
  process.stdout.write(
    `Connected to ${row[0]}. Statements end with ; or \\G. Type help for help, or exit to quit.\n\n`,
  );
  const lines = createInterface({
    input: process.stdin,
    output: process.stdout,
    history: readHistory(),
    historySize: MAX_HISTORY,
  });
  lines.on('history', (history: string[]) => keepHistory(history));
  lines.on('SIGINT', () => {
    shell.forget();
    process.stdout.write('^C\n');
    ask(lines, shell);
  });
  ask(lines, shell);
  for await (const line of lines) {
    if (!shell.isInStatement && LEAVING.test(line)) break;
    if (!shell.isInStatement && ASKING.test(line)) process.stdout.write(HELP);
    else await shell.run(binaryOf(`${line}\n`));
    ask(lines, shell);
  }
  lines.close();
  return 0;
}

function ask(lines: Interface, shell: Shell): void {
  lines.setPrompt(shell.isInStatement ? '    -> ' : 'shoal> ');
  lines.prompt();
}

function keepHistory(history: readonly string[]): void {
  const kept = history.filter((line) => !SECRET.test(line));
  try {
    writeFileSync(HISTORY, `${kept.join('\n')}\n`, { mode: 0o600 });
  } catch {
    // If the home directory is not writable, only the history is lost.
  }
}
