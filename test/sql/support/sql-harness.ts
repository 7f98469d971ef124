/** An in-process SQL session over an in-memory store. It runs SQL and returns rows in MySQL's text format. */

import { type Env, realEnv } from '../../../base/index.ts';
import { type Datum, SqlError, valueFormatterOf } from '../../../engine/index.ts';
import { parse } from '../../../parser/index.ts';
import { CapturingWriter, type ClientSession, openSql, type SqlLayer, type SqlOptions } from '../../../sql/index.ts';
import { traitsOf } from '../../../sql/statement/traits.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { helpersOfTests } from './helpers.ts';
import { openTestStorage } from './test-storage.ts';

export interface SqlResult {
  readonly columns: readonly string[];
  readonly rows: readonly (readonly (string | null)[])[];
  /** The same rows before they became text. */
  readonly values: readonly (readonly Datum[])[];
  readonly affectedRows: number;
  readonly lastInsertId: number | bigint;
  readonly info: string;
}

/** Operators hold next to nothing in memory. */
export const SPILLING_VARIABLES = { sort_buffer_size: 1, join_buffer_size: 1, tmp_table_size: 1 };
export const testsSpill = process.env['SHOAL_TEST_SPILL'] === '1';
const testsPrepare = process.env['SHOAL_TEST_PREPARED'] === '1';
const variablesOfTests = { shoal_verify_plans: 1, ...(testsSpill ? SPILLING_VARIABLES : {}) };

export class SqlHarness {
  readonly session: ClientSession;
  readonly layer: SqlLayer;

  private constructor(session: ClientSession, layer: SqlLayer) {
    this.session = session;
    this.layer = layer;
  }

  /** `variables` sets server variables, such as `log_bin` for tests that read the change feed. */
  static async open(
    storage?: Storage,
    env: Env = realEnv,
    variables: Readonly<Record<string, Datum>> = {},
    more: Pick<SqlOptions, 'outsideFiles' | 'isShared'> = {},
  ): Promise<SqlHarness> {
    const layer = await openSql({
      env,
      storage: storage ?? (await openTestStorage()),
      version: '0.1.0',
      systemTimeZone: 'UTC',
      variables: { ...variablesOfTests, ...variables },
      helpers: helpersOfTests,
      ...more,
    });
    return new SqlHarness(openSession(layer, 1), layer);
  }

  /** A session over a layer that is open already; `close` closes both. */
  static over(layer: SqlLayer, connectionId = 1): SqlHarness {
    return new SqlHarness(openSession(layer, connectionId), layer);
  }

  /** Ends the session and the catalog's background work. */
  async close(): Promise<void> {
    await this.session.close();
    await this.layer.close();
  }

  /** With `SHOAL_TEST_PREPARED=1`, whatever can be prepared runs as a prepared statement. */
  async run(sql: string | Buffer, writer: CapturingWriter): Promise<void> {
    const { session } = this;
    const text = Buffer.from(sql);
    if (!testsPrepare || !canPrepare(text)) return session.query(text, writer);
    const { statementId } = await session.prepare(text);
    try {
      await session.execute(statementId, [], writer);
    } finally {
      session.closeStatement(statementId);
    }
  }

  async query(sql: string | Buffer): Promise<SqlResult> {
    const writer = new CapturingWriter();
    await this.run(sql, writer);
    const texts = writer.resultColumns.map((column) => valueFormatterOf(column.type));
    return {
      columns: writer.resultColumns.map((column) => column.name),
      values: writer.resultRows,
      rows: writer.resultRows.map((row) => row.map((value, i) => (value === null ? null : (texts[i]?.(value) ?? '')))),
      affectedRows: writer.okResult?.affectedRows ?? 0,
      lastInsertId: writer.okResult?.lastInsertId ?? 0,
      info: writer.okResult?.info ?? '',
    };
  }
}

function canPrepare(text: Buffer): boolean {
  try {
    return traitsOf(parse(text, { acceptsParameters: false })).isPreparable;
  } catch (error) {
    if (error instanceof SqlError) return false;
    throw error;
  }
}

function openSession(layer: SqlLayer, connectionId: number): ClientSession {
  return layer.sessions.openInternal(connectionId, {
    disconnect: () => undefined,
    requestLocalFile: () => {
      throw new Error('no client to ask for a file');
    },
    tlsDetails: () => undefined,
  });
}
