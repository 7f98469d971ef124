/**
 * The explicit locks that a session holds: table locks (LOCK TABLES, FLUSH TABLES … WITH READ LOCK), the global read
 * lock (FLUSH TABLES WITH READ LOCK) and the backup lock (LOCK INSTANCE FOR BACKUP). All are released when the session
 * ends.
 */

import { sqlErrors } from '../../../engine/index.ts';
import type { LockTables, Statement } from '../../../parser/index.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { LockRequest, SessionLock } from '../../schema/catalog/explicit-locks.ts';
import type { LockWaitOptions } from '../../schema/catalog/server-locks.ts';
import type { PrivilegeRequirement } from '../../statement/required-privileges.ts';
import type { ExplicitSessionLocks } from '../../statement/statement-context.ts';
import type { StatementTraits } from '../../statement/traits.ts';
import { checkLocked, type LockedTable, lockRequestFor, refreshLockedTables, tablesToLock } from './locked-tables.ts';

export interface LockingSession {
  readonly locks: Pick<Catalog, 'lockKeeper' | 'metadataLocks' | 'serverLocks'>;
  schema(): CatalogSnapshot;
  needsOf(statement: Statement): readonly PrivilegeRequirement[];
  isTemporary(database: string, table: string): boolean;
  currentDatabase(): string | null;
  lockWaitTimeoutMs(): number;
  checkInterrupted(): void;
  warn(message: string): void;
  /** Kills the session, because its locks were lost without being released. */
  cut(): void;
}

type ServerLock = 'read' | 'backup';

export class HeldLocks implements ExplicitSessionLocks {
  /** The wait state for the process list, in MySQL's wording. */
  stage: string | undefined;
  /**
   * The number of running triggers and functions. The tables that they use are locked implicitly, so they skip the
   * checks.
   */
  innerDepth = 0;
  readonly #session: LockingSession;
  readonly #serverWideLocks: { read: SessionLock | undefined; backup: SessionLock | undefined } = {
    read: undefined,
    backup: undefined,
  };
  #tables: readonly LockedTable[] = [];
  #tableLock: SessionLock | undefined;
  #isClosed = false;

  constructor(session: LockingSession) {
    this.#session = session;
  }

  // ---- ExplicitSessionLocks -------------------------------------------------------------------------------------------------------

  get name(): string | undefined {
    return this.#tableLock?.name;
  }

  get backupName(): string | undefined {
    return this.#serverWideLocks.backup?.name;
  }

  covers(tableId: number): boolean {
    return this.#tableLock?.tables.has(tableId) === true;
  }

  // ---- state ----------------------------------------------------------------------------------------------------------

  /** Whether LOCK TABLES is in effect, even if only on temporary tables. */
  get hasTables(): boolean {
    return this.#tableLock !== undefined;
  }

  /** Whether FLUSH TABLES WITH READ LOCK is in effect. */
  get keepsOthersFromWriting(): boolean {
    return this.#serverWideLocks.read !== undefined;
  }

  /** Throws error 1223, 1100, 1099 or 1192 if the session's own locks forbid the statement. */
  check(statement: Statement, traits: StatementTraits): void {
    const writes = traits.commitsImplicitly && traits.refusedInReadOnlyTransaction && traits.refusedOnReadOnlyServer;
    if (this.keepsOthersFromWriting && writes) throw sqlErrors.cantUpdateWithReadLock();
    if (!this.hasTables || this.innerDepth > 0) return;
    checkLocked(this.#tables, statement, this.#session.needsOf(statement), {
      database: this.#session.currentDatabase(),
      isTemporary: (database, name) => this.#session.isTemporary(database, name),
    });
  }

  /** The options for a wait under lock_wait_timeout. */
  get patience(): LockWaitOptions {
    return {
      timeoutMs: this.#session.lockWaitTimeoutMs(),
      checkInterrupted: () => this.#session.checkInterrupted(),
      waitsFor: (stage) => {
        this.stage = stage;
      },
      own: this.backupName,
    };
  }

  /** Waits while another session's LOCK TABLES … WRITE blocks the query. Returns undefined if there is no wait. */
  untilReadable(tableIds: readonly number[] | undefined): Promise<void> | undefined {
    const { metadataLocks } = this.#session.locks;
    if (!metadataLocks.keepsReadersAway || tableIds === undefined) return undefined;
    if (metadataLocks.isReadable(tableIds, this.name)) return undefined;
    return metadataLocks.untilReadable(tableIds, this.name, this.patience);
  }

  // ---- locking --------------------------------------------------------------------------------------------------------

  /** Replaces the session's table locks. Throws error 1205, and errors for invalid names. */
  async lockTables(named: LockTables['tables']): Promise<void> {
    await this.unlockTables();
    const { schema, currentDatabase } = this.#session;
    const tables = tablesToLock(named, schema(), currentDatabase());
    await this.#acquireTableLocks(tables, () => tablesToLock(named, schema(), currentDatabase()));
  }

  /** FLUSH TABLES under LOCK TABLES requires write locks on all locked tables. Throws error 1099. */
  checkFlushed(): void {
    const read = this.#tables.find(({ mode }) => mode === 'read');
    if (read !== undefined) throw sqlErrors.tableNotLockedForWrite(read.alias);
  }

  /** Updates the locks after the session's own DDL has renamed or replaced locked tables. */
  async follow(): Promise<void> {
    if (!this.hasTables) return;
    const before = this.#tableLock;
    const tables = refreshLockedTables(this.#tables, this.#session.schema());
    if (tables.length === 0) return this.unlockTables();
    this.#tables = tables;
    const isSame = tables.every(({ table }) => table.view !== undefined || this.covers(table.id));
    if (isSame) return;
    await this.#acquireTableLocks(tables, () => refreshLockedTables(tables, this.#session.schema()));
    await before?.release();
  }

  /** Acquires the table locks, and retries if the schema changed during the wait. */
  async #acquireTableLocks(tables: readonly LockedTable[], again: () => readonly LockedTable[]): Promise<void> {
    const { schema } = this.#session;
    for (let wanted = tables; ; ) {
      const { version } = schema();
      const lock = await this.#acquireLock(lockRequestFor(wanted, schema()), 'Waiting for table metadata lock');
      if (schema().version === version) {
        this.#tables = wanted;
        this.#tableLock = lock;
        return;
      }
      await lock.release();
      wanted = again();
    }
  }

  async lockServer(mode: ServerLock): Promise<void> {
    if (this.#serverWideLocks[mode] !== undefined) return;
    const stage = mode === 'read' ? 'Waiting for global read lock' : 'Waiting for backup lock';
    this.#serverWideLocks[mode] = await this.#acquireLock({ server: mode }, stage);
  }

  async #acquireLock(wish: LockRequest, stage: string): Promise<SessionLock> {
    this.stage = stage;
    try {
      const lock = await this.#session.locks.lockKeeper.take(wish, this.patience, () => this.#session.cut());
      if (this.#isClosed) {
        await lock.release();
        throw sqlErrors.queryInterrupted();
      }
      for (const address of lock.outdatedGateways)
        this.#session.warn(`Gateway ${address} runs an earlier version and ignores this lock`);
      return lock;
    } finally {
      this.stage = undefined;
    }
  }

  async unlockTables(): Promise<void> {
    const lock = this.#tableLock;
    this.#tableLock = undefined;
    this.#tables = [];
    await lock?.release();
  }

  async unlockServer(mode: ServerLock): Promise<void> {
    const lock = this.#serverWideLocks[mode];
    this.#serverWideLocks[mode] = undefined;
    await lock?.release();
  }

  get isEmpty(): boolean {
    return !this.hasTables && this.#serverWideLocks.read === undefined && this.#serverWideLocks.backup === undefined;
  }

  /** Marks the session as closed, so that a lock granted later is released immediately. */
  close(): void {
    this.#isClosed = true;
  }

  async unlockAll(): Promise<void> {
    await this.unlockTables();
    await this.unlockServer('read');
    await this.unlockServer('backup');
  }
}
