/**
 * Removes from a view what a visitor could not read in SQL. The views are loaded with the server's privileges, once for
 * all visitors, and then pass the checks of the visitor's account here.
 */

import { HTTPException } from 'hono/http-exception';
import { SqlError } from '../../engine/index.ts';
import { parse } from '../../parser/index.ts';
import {
  maySeeJobError,
  maySeeLockedObject,
  maySeeStatementSamples,
  type SqlLayer,
  type StatementAccess,
  tablesById,
} from '../../sql/index.ts';
import type * as api from '../reports/api.ts';
import { LARGEST_TABLES } from '../reports/api.ts';
import { topByEach } from '../reports/lists.ts';
import type { ActivityOfAll } from './activity-view.ts';
import type { HeatAccess } from './heat-map.ts';
import type { JobsOfAll } from './sql-views.ts';
import type { Client } from './visitors.ts';

export class VisibleData implements HeatAccess {
  readonly #sql: SqlLayer;
  readonly #access: StatementAccess;
  #visibleNames: ReadonlyMap<string, boolean> | undefined;

  /** Throws HTTPException 403 if the account has just been dropped. */
  constructor(sql: SqlLayer, { user, host }: Client) {
    const access = sql.sessions.loaded.accessOf(user, host);
    if (access === undefined) throw new HTTPException(403, { message: 'The account no longer exists.' });
    this.#sql = sql;
    this.#access = access;
  }

  seesTable(database: string, table: string): boolean {
    return this.#access.seesTable(database, table);
  }

  readsTable(database: string, table: string): boolean {
    return this.#access.tablePrivileges(database, table).has('SELECT');
  }

  get readsEverything(): boolean {
    return this.#access.hasGlobalPrivilege('SELECT');
  }

  tables(all: readonly api.TableSize[]): readonly api.TableSize[] {
    const seen = all.filter(({ database, name }) => this.seesTable(database, name));
    return topByEach(seen, LARGEST_TABLES, [({ bytes }) => bytes, ({ rows }) => rows]);
  }

  /** Even the text of a digest has the names of tables and columns. */
  statements(all: api.Statements): api.Statements {
    if (maySeeStatementSamples(this.#access)) return all;
    return { digests: [], failures: [], matchingDigests: 0, matchingFailures: 0, unreported: [], isHidden: true };
  }

  /** PROCESS shows the statements that are running, but not those that have finished. */
  activity({ running, waits, idle, counts }: ActivityOfAll): api.Activity {
    const seesFinished = this.readsTable('performance_schema', 'events_statements_history');
    const shown = <T extends api.OpenTransaction | api.LockHolder>(session: T): T =>
      session.isIdle && !seesFinished ? { ...session, statement: null } : session;
    return {
      running,
      counts,
      waits: waits.map(({ schema, name, ...wait }) => ({
        ...wait,
        holders: wait.holders.map(shown),
        object: maySeeLockedObject(this.#access, { schema, name }) ? wait.object : null,
      })),
      idle: idle.map(shown),
    };
  }

  async #ddlJob({ database, table, createMs, ...job }: JobsOfAll['ddl'][number]): Promise<api.DdlJob> {
    const isSeen = table === '' ? this.#access.seesDatabase(database) : this.seesTable(database, table);
    if (!isSeen) return { ...job, name: '', rows: null, statement: null, message: null };
    const seesError =
      job.message !== null &&
      (await maySeeJobError(this.#access, this.#sql.context.storage, { database, table, createMs }));
    return seesError ? job : { ...job, message: null };
  }

  async jobs({ ddl, backups, binlogBackup, columnar }: JobsOfAll): Promise<api.Jobs> {
    const hidden = this.#mayRun('SHOW BACKUPS') ? {} : { target: '', message: '' };
    return {
      ddl: await Promise.all(ddl.map((job) => this.#ddlJob(job))),
      backups: backups.map((job) => ({ ...job, ...hidden })),
      binlogBackup: binlogBackup && { ...binlogBackup, ...hidden },
      columnar: columnar.filter(({ name }) => this.#seesName(name)),
    };
  }

  /** The error of a channel may quote a row. */
  replication(all: api.Replication): api.Replication {
    const tables = ['connection_configuration', 'connection_status', 'applier_status_by_worker'];
    const readsStatus = tables.every((name) => this.readsTable('performance_schema', `replication_${name}`));
    if (readsStatus || this.#mayRun('SHOW REPLICA STATUS')) return all;
    const error = 'The channel has an error. Its text needs the REPLICATION CLIENT privilege.';
    return { ...all, channels: all.channels.map((each) => ({ ...each, source: '', error: each.error && error })) };
  }

  #mayRun(statement: string): boolean {
    try {
      this.#access.check(this.#sql.context.sharedPlanner.requiredPrivilegesOf(parse(statement), null));
      return true;
    } catch (error) {
      if (error instanceof SqlError) return false;
      throw error;
    }
  }

  /** `name` is `database.table`. Both parts may contain dots, so it is looked up instead of split. */
  #seesName(name: string): boolean {
    if (this.readsEverything) return true;
    if (this.#visibleNames === undefined) {
      const names = new Map<string, boolean>();
      for (const { database, info } of tablesById(this.#sql.catalog.snapshot()).values()) {
        const each = `${database}.${info.name}`;
        names.set(each, names.get(each) !== false && this.seesTable(database, info.name));
      }
      this.#visibleNames = names;
    }
    return this.#visibleNames.get(name) === true;
  }
}
