/**
 * Backfills the SPATIAL indexes that have no entries, because they were created while a gateway of version 0.3.0 or
 * older was running. It runs `ALTER TABLE … ENABLE KEYS` on one table at a time, so each backfill is an ordinary DDL job.
 */

import { lacksSpatialEntries, type TableInfo } from '../../engine/index.ts';
import { quoteQualified } from '../../parser/index.ts';
import type { Catalog } from '../schema/catalog/catalog.ts';
import { UNION_OPTION } from '../schema/catalog/merged-tables.ts';
import { tablesOf } from '../schema/catalog/versions/databases.ts';
import { SchemaIndex } from '../schema/catalog/versions/schema-index.ts';
import type { ClientSession } from '../session/dispatch/client-session.ts';
import { openInternalSession, resultOf } from '../session/dispatch/internal-session.ts';
import type { SqlSessionFactory } from '../session/dispatch/session-factory.ts';
import { REPLAY_SETTINGS } from '../statement/compatibility.ts';

const RETRY_MS = 60_000;

/** The statement changes no definition, so it is not logged, and the rules for new definitions do not apply. */
const SESSION_SETTINGS_SQL = `SET sql_log_bin = OFF, sql_mode = '', sql_require_primary_key = OFF, ${REPLAY_SETTINGS}`;

export type BackfillFailureListener = (table: string, error: unknown) => void;

const TABLES_TO_BACKFILL = new SchemaIndex(tablesOf, (table) => (needsBackfill(table) ? [table.id] : []));

export class SpatialBackfill {
  readonly #catalog: Catalog;
  readonly #sessions: SqlSessionFactory;
  readonly #onFailure: BackfillFailureListener | undefined;
  /** The last schema version in which every index had entries. */
  #backfilledSchemaVersion: number | undefined;
  #retryAtMs = 0;
  #runningBackfill: Promise<void> | undefined;
  #session: ClientSession | undefined;

  constructor(catalog: Catalog, sessions: SqlSessionFactory, onFailure?: BackfillFailureListener) {
    this.#catalog = catalog;
    this.#sessions = sessions;
    this.#onFailure = onFailure;
  }

  /** True if `poll` has found nothing to do in the current schema. */
  get isComplete(): boolean {
    return this.#backfilledSchemaVersion === this.#catalog.snapshot().version;
  }

  /** Starts a backfill if one is due, and does not wait for it. */
  async poll(): Promise<void> {
    const schema = this.#catalog.snapshot();
    const { version } = schema;
    if (version === this.#backfilledSchemaVersion || this.#runningBackfill !== undefined) return;
    if (this.#catalog.clock.monotonicMs() < this.#retryAtMs) return;
    const tables = [...schema.index(TABLES_TO_BACKFILL).values()]
      .flat()
      .map(({ database, info }) => ({ database, name: info.name }));
    if (tables.length === 0) this.#backfilledSchemaVersion = version;
    else {
      this.#runningBackfill = this.#backfillAll(tables).finally(() => {
        this.#runningBackfill = undefined;
      });
    }
  }

  /** The catalog must be closing, so that a running job keeps its progress. */
  async close(): Promise<void> {
    this.#session?.kill('query');
    await this.#runningBackfill;
  }

  async #backfillAll(tables: readonly { readonly database: string; readonly name: string }[]): Promise<void> {
    for (const { database, name } of tables) {
      // Another gateway may have begun or finished this table in the meantime.
      const table = this.#catalog.snapshot().table(database, name);
      if (table === undefined || table.job !== undefined || !needsBackfill(table)) continue;
      try {
        await this.#backfill(quoteQualified(database, name));
      } catch (error) {
        if (this.#catalog.isClosing) return;
        this.#retryAtMs = this.#catalog.clock.monotonicMs() + RETRY_MS;
        this.#onFailure?.(`${database}.${name}`, error);
      }
    }
  }

  async #backfill(table: string): Promise<void> {
    const session = openInternalSession(this.#sessions);
    this.#session = session;
    try {
      await resultOf(session, SESSION_SETTINGS_SQL);
      if (!this.#catalog.isClosing) await resultOf(session, `ALTER TABLE ${table} ENABLE KEYS`);
    } finally {
      this.#session = undefined;
      await session.close();
    }
  }
}

/** A MERGE table has no rows of its own. */
function needsBackfill({ indexes, options }: TableInfo): boolean {
  return options[UNION_OPTION] === undefined && indexes.some(lacksSpatialEntries);
}
