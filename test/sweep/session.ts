/** A connection that returns each answer as one text, which is the same in both protocols. */

import { type Connection, createConnection, type TypeCastField } from 'mysql2/promise';

/** The values of the first column with one character per byte, or the number of the error. */
export type Answer = readonly (string | null)[] | number;
type Row = readonly (string | null)[];

export function isSame(one: Answer | undefined, other: Answer | undefined): boolean {
  return one !== undefined && JSON.stringify(one) === JSON.stringify(other);
}

const FIXED_WIDTH_TYPES = /^(TINY|SHORT|INT24|LONG|LONGLONG|YEAR|FLOAT|DOUBLE|DATE|DATETIME|TIMESTAMP|TIME)$/;
const FLOAT_DIGITS = 6;
/** A server that does not answer ends the run. */
const timeout = 60_000;

function canonical(type: string, text: string | null): string | null {
  if (text === null) return null;
  if (type === 'FLOAT') return String(Number(Number(text).toPrecision(FLOAT_DIGITS)));
  return type === 'DOUBLE' || type === 'YEAR' ? String(Number(text)) : text;
}

function textValue(field: TypeCastField): string | null {
  return canonical(field.type, field.buffer()?.toString('latin1') ?? null);
}

function binaryValue(field: TypeCastField, next: () => unknown): string | null {
  if (!FIXED_WIDTH_TYPES.test(field.type)) return textValue(field);
  const value = next();
  return canonical(field.type, value === null ? null : String(value));
}

async function answerOf(response: Promise<[unknown, unknown]>): Promise<Answer> {
  try {
    const [result, fields] = await response;
    if (!Array.isArray(result)) return [];
    // CALL returns a list of results, of which the first has the rows.
    const rows: readonly Row[] = Array.isArray((fields as unknown[])[0]) ? result[0] : result;
    return rows.map(([value]) => value ?? null);
  } catch (error) {
    if (error instanceof Error && 'sqlMessage' in error && 'errno' in error) return error.errno as number;
    throw error;
  }
}

export class Session {
  readonly #connection: Connection;

  private constructor(connection: Connection) {
    this.#connection = connection;
  }

  static async open(uri: string): Promise<Session> {
    return new Session(
      await createConnection({
        uri,
        charset: 'UTF8MB4_0900_AI_CI',
        rowsAsArray: true,
        disableEval: true,
        trace: false,
        timezone: 'Z',
        dateStrings: true,
        supportBigNumbers: true,
        bigNumberStrings: true,
      }),
    );
  }

  /** Runs a statement that must succeed. */
  async rows(sql: string): Promise<readonly Row[]> {
    return (await this.#connection.query({ sql, typeCast: textValue, timeout }))[0] as unknown as Row[];
  }

  query(sql: string): Promise<Answer> {
    return answerOf(this.#connection.query({ sql, typeCast: textValue, timeout }));
  }

  /** The statement stays prepared until `unprepare`. */
  execute(sql: string, values: readonly unknown[]): Promise<Answer> {
    return answerOf(this.#connection.execute({ sql, values: [...values], typeCast: binaryValue, timeout }));
  }

  unprepare(sql: string): void {
    this.#connection.unprepare(sql);
  }

  close(): Promise<void> {
    return this.#connection.end();
  }
}
