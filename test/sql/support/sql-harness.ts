/** A SQL session in process over a store in memory: text in, rows as MySQL's text out. */

import { type Env, type OutsideFiles, realEnv } from '../../../base/index.ts';
import { type Datum, textFunction } from '../../../engine/index.ts';
import { CapturingWriter, openSql, type Session, type SqlLayer } from '../../../sql/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { helpersOfTests } from './helpers.ts';
import { MemoryStorage } from './memory-storage.ts';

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
const variablesOfTests = testsSpill ? SPILLING_VARIABLES : {};

export class SqlHarness {
  readonly session: Session;
  readonly #layer: SqlLayer;

  private constructor(session: Session, layer: SqlLayer) {
    this.session = session;
    this.#layer = layer;
  }

  /** `variables`: of this server, such as `log_bin` where somebody follows the storage. */
  static async open(
    storage: Storage = new MemoryStorage(),
    env: Env = realEnv,
    variables: Readonly<Record<string, Datum>> = {},
    outsideFiles?: OutsideFiles,
  ): Promise<SqlHarness> {
    const layer = await openSql({
      env,
      storage,
      version: '0.1.0',
      systemTimeZone: 'UTC',
      variables: { ...variablesOfTests, ...variables },
      helpers: helpersOfTests,
      outsideFiles,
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
    await this.#layer.close();
  }

  async query(sql: string): Promise<SqlResult> {
    const writer = new CapturingWriter();
    await this.session.query(Buffer.from(sql, 'utf8'), writer);
    const texts = writer.resultColumns.map((column) => textFunction(column.type));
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

function openSession(layer: SqlLayer, connectionId: number): Session {
  return layer.sessions.openInternal(connectionId, {
    disconnect: () => undefined,
    requestLocalFile: () => {
      throw new Error('no client to ask for a file');
    },
    tlsDetails: () => undefined,
  });
}
