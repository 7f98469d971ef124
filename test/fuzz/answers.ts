/** Captures a server's response to a statement and finds the differences between two responses. */

import {
  type Connection,
  createConnection,
  type FieldPacket,
  type QueryResult,
  type ResultSetHeader,
} from 'mysql2/promise';

/** Each value has one character per byte. */
export type Row = readonly (string | null)[];

export interface Answer {
  readonly error?: string;
  /** Name and kind of type of each column. */
  readonly columns: readonly string[];
  /** The exact type of each column, such as `DATETIME` or `BIGINT UNSIGNED`. */
  readonly types: readonly string[];
  readonly rows: readonly Row[];
  readonly outcome?: string;
  /** Sorted, and each only once. */
  readonly warnings: readonly string[];
  /** For a change, how many lines of SHOW WARNINGS repeat an earlier one, if any do. */
  readonly repeatedWarnings?: number;
}

export interface Answers {
  readonly ours: Answer;
  readonly theirs: Answer;
}

export type Aspect = 'error' | 'columns' | 'rows' | 'outcome' | 'warnings';

export interface Difference {
  readonly aspect: Aspect;
  readonly ours: string;
  readonly theirs: string;
  /** For a difference in rows: all rows of both servers. `ours` and `theirs` show only the first that differs. */
  readonly rows?: { readonly ours: readonly Row[]; readonly theirs: readonly Row[]; readonly isOrdered: boolean };
}

export interface Server {
  readonly name: string;
  ask(sql: string): Promise<Answer>;
  /** Like `ask`, without the round trip for the warnings. */
  run(sql: string): Promise<Answer>;
  close(): Promise<void>;
}

export interface PreparingServer extends Server {
  /** Like `ask`, in the binary protocol. The statement is prepared each time, so that no earlier value affects it. */
  execute(sql: string, values: readonly unknown[]): Promise<Answer>;
}

export interface Servers {
  readonly ours: Server;
  readonly theirs: Server;
}

function isServerError(error: unknown): error is { readonly errno: number; readonly sqlMessage: string } {
  return error instanceof Error && 'errno' in error && 'sqlMessage' in error;
}

/**
 * Returns the type family of a column. Integers and strings of different sizes share a family, because the reported
 * width of expressions also differs between MySQL versions.
 */
function familyOf(columnType: number): string {
  if ([1, 2, 3, 8, 9, 13].includes(columnType)) return 'integer';
  if ([4, 5].includes(columnType)) return 'floating-point';
  if ([0, 246].includes(columnType)) return 'decimal';
  if ([6, 15, 247, 248, 249, 250, 251, 252, 253, 254].includes(columnType)) return 'text';
  return `type ${columnType}`;
}

function columnText(field: FieldPacket): string {
  const { name, columnType = 0 } = field as { readonly name: string; readonly columnType?: number };
  return `${name}: ${familyOf(columnType)}`;
}

const TYPE_NAMES: Readonly<Record<number, string>> = {
  1: 'TINYINT',
  2: 'SMALLINT',
  3: 'INT',
  4: 'FLOAT',
  5: 'DOUBLE',
  6: 'NULL',
  7: 'TIMESTAMP',
  8: 'BIGINT',
  9: 'MEDIUMINT',
  10: 'DATE',
  11: 'TIME',
  12: 'DATETIME',
  13: 'YEAR',
  16: 'BIT',
  245: 'JSON',
  246: 'DECIMAL',
};
/** A server that hangs ends the run. */
const STATEMENT_TIMEOUT_MS = 120_000;
const BINARY_CHARSET = 63;
const UNSIGNED_FLAG = 32;

function typeName({ columnType = 0, characterSet, flags }: FieldPacket): string {
  const name = TYPE_NAMES[columnType] ?? (characterSet === BINARY_CHARSET ? 'VARBINARY' : 'VARCHAR');
  return name.endsWith('INT') && (Number(flags) & UNSIGNED_FLAG) !== 0 ? `${name} UNSIGNED` : name;
}

export async function openServer(name: string, url: string): Promise<PreparingServer> {
  const connection: Connection = await createConnection({
    uri: url,
    charset: 'UTF8MB4_0900_AI_CI',
    flags: ['-FOUND_ROWS'],
    rowsAsArray: true,
    // Nearly every result has new columns, so generating a row parser for each would cost more than it saves.
    disableEval: true,
    trace: false,
    // These keep the values of the binary protocol exact.
    timezone: 'Z',
    dateStrings: true,
    jsonStrings: true,
    supportBigNumbers: true,
    bigNumberStrings: true,
  });
  const typeCast = (field: { buffer(): Buffer | null }): string | null => field.buffer()?.toString('latin1') ?? null;
  const empty: Answer = { columns: [], types: [], rows: [], warnings: [] };

  async function answerOf(sql: string, response: Promise<[QueryResult, FieldPacket[]]>): Promise<Answer> {
    try {
      const [result, fields] = await response;
      if (Array.isArray(result)) {
        // CALL returns a list of results, of which the first has the rows.
        const [rows, columns] = Array.isArray(fields[0]) ? [result[0], fields[0] as FieldPacket[]] : [result, fields];
        return {
          ...empty,
          columns: columns.map(columnText),
          types: columns.map(typeName),
          rows: rows as unknown as Row[],
        };
      }
      const { affectedRows, info } = result as ResultSetHeader;
      return { ...empty, outcome: `${affectedRows} ${info}` };
    } catch (error) {
      if (!isServerError(error)) throw new Error(`${name} did not answer ${sql}`, { cause: error });
      return { ...empty, error: `${error.errno} ${error.sqlMessage}` };
    }
  }

  function run(sql: string): Promise<Answer> {
    return answerOf(sql, connection.query({ sql, typeCast, timeout: STATEMENT_TIMEOUT_MS }));
  }

  async function execute(sql: string, values: readonly unknown[]): Promise<Answer> {
    const statement = { sql, values: [...values], timeout: STATEMENT_TIMEOUT_MS };
    const answer = await withWarnings(await answerOf(sql, connection.execute(statement)));
    connection.unprepare(statement);
    return { ...answer, rows: answer.rows.map((row) => row.map(binaryValueText)) };
  }

  async function withWarnings(answer: Answer): Promise<Answer> {
    if (answer.error !== undefined) return answer;
    const [rows] = await connection.query('SHOW WARNINGS');
    const lines = (rows as unknown as [string, number, string][]).map((line) => line.join(' '));
    return withDistinctWarnings(answer, lines);
  }

  return { name, ask: async (sql) => withWarnings(await run(sql)), run, execute, close: () => connection.end() };
}

function withDistinctWarnings(answer: Answer, lines: readonly string[]): Answer {
  const warnings = [...new Set(lines)].sort();
  const repeatedWarnings = (answer.repeatedWarnings ?? 0) + lines.length - warnings.length;
  return { ...answer, warnings, ...(answer.outcome !== undefined && repeatedWarnings > 0 && { repeatedWarnings }) };
}

function binaryValueText(value: unknown): string | null {
  if (value === null) return null;
  return (Buffer.isBuffer(value) ? value : Buffer.from(String(value))).toString('latin1');
}

const NUMBER = /-?\d+(?:\.\d+)?(?:e[+-]?\d+)?/g;
/** Sums of floating-point numbers depend on the order of the rows, and the last digits of logarithms on the C library. */
const CLOSE_ENOUGH = 1e-13;

function isClose(left: string, right: string): boolean {
  const [a, b] = [Number(left), Number(right)];
  const isLong = Math.max(left.length, right.length) > 14;
  return left === right || (isLong && Math.abs(a - b) <= CLOSE_ENOUGH * Math.max(Math.abs(a), Math.abs(b)));
}

export function isSameValue(left: string | null, right: string | null): boolean {
  if (left === right) return true;
  if (left === null || right === null || left.replace(NUMBER, '') !== right.replace(NUMBER, '')) return false;
  const [numbers, others] = [left.match(NUMBER) ?? [], right.match(NUMBER) ?? []];
  return numbers.length === others.length && numbers.every((number, i) => isClose(number, others[i] ?? ''));
}

/** Decodes a value of a row as UTF-8. */
export function decoded(value: string): string {
  return Buffer.from(value, 'latin1').toString('utf8');
}

export function rowText(row: readonly (string | null)[]): string {
  return row.map((value) => (value === null ? 'NULL' : `'${decoded(value)}'`)).join(', ');
}

/** Rows whose numbers differ only in their last digits get the same position. */
export function sortedRows(rows: readonly Row[]): readonly Row[] {
  const rounded = (value: string | null): string | null =>
    value !== null && /^-?[\d.]+(e-?\d+)?$/.test(value) ? Number(value).toPrecision(10) : value;
  const keyed = rows.map((row) => [JSON.stringify([row.map(rounded), row]), row] as const);
  return keyed.sort(([a], [b]) => (a < b ? -1 : a > b ? 1 : 0)).map(([, row]) => row);
}

function firstDifferentRow(
  { rows: ours }: Answer,
  { rows: theirs, types }: Answer,
  isOrdered: boolean,
): Difference | undefined {
  // Only floating-point numbers may differ in their last digits, also inside of strings.
  const isSame = (own: string | null, value: string | null, at: number): boolean =>
    /INT|DECIMAL/.test(types[at] ?? '') ? own === value : isSameValue(own, value);
  const [left, right] = isOrdered ? [ours, theirs] : [sortedRows(ours), sortedRows(theirs)];
  for (let i = 0; i < Math.max(left.length, right.length); i++) {
    const [own, other] = [left[i], right[i]];
    if (own !== undefined && other?.every((value, at) => isSame(own[at] ?? null, value, at))) continue;
    return {
      aspect: 'rows',
      ours: own ? rowText(own) : 'no row',
      theirs: other ? rowText(other) : 'no row',
      rows: { ours: left, theirs: right, isOrdered },
    };
  }
  return undefined;
}

const ASPECTS: readonly Aspect[] = ['error', 'rows', 'outcome', 'columns', 'warnings'];

function differenceIn(aspect: Aspect, ours: Answer, theirs: Answer, isOrdered: boolean): Difference | undefined {
  switch (aspect) {
    case 'error':
      if (ours.error === theirs.error) return undefined;
      return { aspect, ours: ours.error ?? 'no error', theirs: theirs.error ?? 'no error' };
    case 'rows':
      return firstDifferentRow(ours, theirs, isOrdered);
    case 'outcome': {
      // If the warnings differ, then that is reported, not their number.
      const isCounted = ours.warnings.join() === theirs.warnings.join();
      const compared = ({ outcome = '' }: Answer): string =>
        isCounted ? outcome : outcome.replace(/Warnings: \d+/, '');
      if (compared(ours) === compared(theirs)) return undefined;
      return { aspect, ours: compared(ours), theirs: compared(theirs) };
    }
    case 'columns': {
      const column = (ours.columns.length > theirs.columns.length ? ours : theirs).columns.findIndex(
        (_, i) => ours.columns[i] !== theirs.columns[i],
      );
      if (column < 0) return undefined;
      return { aspect, ours: ours.columns[column] ?? '', theirs: theirs.columns[column] ?? '' };
    }
    case 'warnings': {
      const only = (left: readonly string[], right: readonly string[]): string =>
        left.filter((line) => !right.includes(line)).join(' / ') || 'none';
      if (ours.warnings.join() === theirs.warnings.join()) return undefined;
      return { aspect, ours: only(ours.warnings, theirs.warnings), theirs: only(theirs.warnings, ours.warnings) };
    }
  }
}

/** Returns the differences between two answers, the gravest first. A difference in the error is the only one. */
export function differences(ours: Answer, theirs: Answer, isOrdered: boolean): readonly Difference[] {
  const found = ASPECTS.flatMap((aspect) => differenceIn(aspect, ours, theirs, isOrdered) ?? []);
  return found[0]?.aspect === 'error' ? found.slice(0, 1) : found;
}

/** Returns true if the messages include 1105, which Shoal raises for its own defects. MySQL uses it for one warning about casts. */
export function isInternalError(messages: string): boolean {
  return /(^| \/ )(1105 |(Error|Note) 1105 |Warning 1105 (?!Cast to (un)?signed converted))/.test(messages);
}

/** MySQL keeps column names and messages in utf8mb3, where an emoji is a question mark. */
export function withUtf8mb3Metadata(answer: Answer): Answer {
  const narrow = (text: string): string => text.replace(/[\u{10000}-\u{10ffff}]/gu, '?');
  const { columns, warnings, error } = answer;
  return {
    ...withDistinctWarnings(answer, warnings.map(narrow)),
    columns: columns.map(narrow),
    ...(error !== undefined && { error: narrow(error) }),
  };
}
