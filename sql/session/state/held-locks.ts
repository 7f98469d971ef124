/**
 * The explicit locks that a session holds: table locks (LOCK TABLES, FLUSH TABLES … WITH READ LOCK), the global read
 * lock (FLUSH TABLES WITH READ LOCK) and the backup lock (LOCK INSTANCE FOR BACKUP). All are released when the session
 * ends.
 */

import { sqlErrors } from '../../../engine/index.ts';
import type { LockTables, Statement } from '../../../parser/index.ts';
import type { LockRequest, SessionLock } from '../../coordination/locks/explicit-locks.ts';
import type { LockWaitOptions } from '../../coordination/locks/server-locks.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { ExplicitSessionLocks } from '../../statement/statement-context.ts';
import type { StatementTraits } from '../../statement/traits.ts';
import { type TableLockUse, tableLockUses } from '../../statement/usage.ts';
import { checkLocked, type LockedTable, lockRequestFor, refreshLockedTables, tablesToLock } from './locked-tables.ts';
import type { Session } from './session.ts';

type ServerLock = 'read' | 'backup';
type TableResolver = (schema: CatalogSnapshot) => readonly LockedTable[];

const TABLE_LOCK_STAGE = 'Waiting for table metadata lock';

function explicitLockUses({ read = [], write = [] }: LockRequest): TableLockUse[] {
  return [...tableLockUses(read, 'SHARED_READ_ONLY'), ...tableLockUses(write, 'SHARED_NO_READ_WRITE')];
}

export class HeldLocks implements ExplicitSessionLocks {
  /** The wait state for the process list, in MySQL's wording. */
  stage: string | undefined;
  /**
   * The number of running triggers and functions. The tables that they use are locked implicitly, so they skip the
   * checks.
   */
  innerDepth = 0;
  /** The session is acquiring the global read lock or the backup lock. */
  isLockingServer = false;
  readonly #session: Session;
  readonly #serverWideLocks: { read: SessionLock | undefined; backup: SessionLock | undefined } = {
    read: undefined,
    backup: undefined,
  };
  #tables: readonly LockedTable[] = [];
  #tableLock: SessionLock | undefined;
  #isClosed = false;

  constructor(session: Session) {
    this.#session = session;
  }

  // ---- ExplicitSessionLocks -------------------------------------------------------------------------------------------------------

  get name(): string | undefined {
    return this.#tableLock?.name;
  }

  get backupName(): string | undefined {
    return this.#serverWideLocks.backup?.name;
  }

  get readLockName(): string | undefined {
    return this.#serverWideLocks.read?.name;
  }

  holdsTableLock(tableId: number): boolean {
    return this.#tableLock?.tables.has(tableId) === true;
  }

  // ---- state ----------------------------------------------------------------------------------------------------------

  /** Whether LOCK TABLES is in effect, even if only on temporary tables. */
  get hasTables(): boolean {
    return this.#tableLock !== undefined;
  }

  get tableLocks(): readonly TableLockUse[] {
    return explicitLockUses(lockRequestFor(this.#tables, this.#session.planner.schema()));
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
    const { planner, plans, state } = this.#session;
    checkLocked(this.#tables, statement, planner.requiredPrivilegesOf(statement, state.database), {
      database: state.database,
      isTemporary: (database, name) => plans.temporary?.has(database, name) === true,
    });
  }

  /** The options for a wait under lock_wait_timeout. */
  get patience(): LockWaitOptions {
    return {
      timeoutMs: this.#session.state.numericVariable('lock_wait_timeout') * 1000,
      checkInterrupted: () => this.#session.planRunner.checkInterrupted(),
      waitsFor: (stage) => {
        this.stage = stage;
      },
      own: this.backupName,
    };
  }

  /** Waits while another session's LOCK TABLES … WRITE blocks the query. Returns undefined if there is no wait. */
  waitUntilReadable(tableIds: readonly number[] | undefined): Promise<void> | undefined {
    const { metadataLocks } = this.#session.planner.catalog.locks;
    if (!metadataLocks.hasWriteLocks || tableIds === undefined) return undefined;
    if (metadataLocks.isReadable(tableIds, this.name)) return undefined;
    const blocked = tableIds.filter((id) => !metadataLocks.isReadable([id], this.name));
    const wait = metadataLocks.waitUntilReadable(tableIds, this.name, this.patience);
    return this.#session.usage.trackLockWait(tableLockUses(blocked, 'SHARED_READ'), wait);
  }

  // ---- locking --------------------------------------------------------------------------------------------------------

  /** Replaces the session's table locks. Throws error 1205, and errors for invalid names. */
  async lockTables(named: LockTables['tables']): Promise<void> {
    await this.unlockTables();
    await this.#acquireTableLocks((schema) => tablesToLock(named, schema, this.#session.state.database));
  }

  /** FLUSH TABLES under LOCK TABLES requires write locks on all locked tables. Throws error 1099. */
  checkFlushAllowed(): void {
    const read = this.#tables.find(({ mode }) => mode === 'read');
    if (read !== undefined) throw sqlErrors.tableNotLockedForWrite(read.alias);
  }

  /** Updates the locks after the session's own DDL has renamed or replaced locked tables. */
  async refreshAfterDdl(): Promise<void> {
    if (!this.hasTables) return;
    const before = this.#tableLock;
    const tables = refreshLockedTables(this.#tables, this.#session.planner.schema());
    if (tables.length === 0) return this.unlockTables();
    this.#tables = tables;
    const isSame = tables.every(({ table }) => table.view !== undefined || this.holdsTableLock(table.id));
    if (isSame) return;
    await this.#acquireTableLocks((schema) => refreshLockedTables(tables, schema));
    await before?.release();
  }

  async #acquireTableLocks(resolve: TableResolver): Promise<void> {
    const { env, planner, usage } = this.#session;
    const { patience } = this;
    const deadlineMs = env.clock.monotonicMs() + patience.timeoutMs;
    const wait = { ...patience, own: this.name, onQueued: () => patience.waitsFor(TABLE_LOCK_STAGE) };
    const named = lockRequestFor(resolve(planner.schema()), planner.schema());
    await planner.catalog.outdated.untilMigrated([...(named.read ?? []), ...(named.write ?? [])], patience);
    const request = lockRequestFor(resolve(planner.schema()), planner.schema());
    try {
      const locked = planner.catalog.locks.queue.inTurn(request, wait, () =>
        this.#lockResolvedTables(resolve, deadlineMs),
      );
      await usage.trackLockWait(explicitLockUses(request), locked);
    } finally {
      this.stage = undefined;
    }
  }

  /** Acquires the table locks, and retries if the schema changed during the wait. */
  async #lockResolvedTables(resolve: TableResolver, deadlineMs: number): Promise<void> {
    for (;;) {
      const schema = this.#session.planner.schema();
      const wanted = resolve(schema);
      const timeoutMs = Math.max(0, deadlineMs - this.#session.env.clock.monotonicMs());
      const request = { ...lockRequestFor(wanted, schema), replaces: this.name };
      const lock = await this.#acquireLock(request, TABLE_LOCK_STAGE, { ...this.patience, timeoutMs });
      if (this.#session.planner.schema().version === schema.version) {
        this.#tables = wanted;
        this.#tableLock = lock;
        return;
      }
      await lock.release();
    }
  }

  async lockServer(mode: ServerLock): Promise<void> {
    if (this.#serverWideLocks[mode] !== undefined) return;
    const stage = mode === 'read' ? 'Waiting for global read lock' : 'Waiting for backup lock';
    this.#serverWideLocks[mode] = await this.#acquireLock({ server: mode }, stage);
  }

  async #acquireLock(wish: LockRequest, stage: string, wait = this.patience): Promise<SessionLock> {
    this.stage = stage;
    this.isLockingServer = wish.server !== undefined;
    try {
      const { planner, process } = this.#session;
      // The session is killed if its locks are lost without being released.
      const lock = await planner.catalog.locks.explicit.take(wish, wait, () => process.kill('connection'));
      if (this.#isClosed) {
        await lock.release();
        throw sqlErrors.queryInterrupted();
      }
      return lock;
    } finally {
      this.isLockingServer = false;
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
