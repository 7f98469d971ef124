/** Determines which tables a DDL statement must lock, and runs it under those metadata locks. */

import { sqlErrors, type TableInfo } from '../../../engine/index.ts';
import { type AlterDatabase, type AlterTableAction, flashbackTarget, type TableName } from '../../../parser/index.ts';
import type { QueueWait } from '../../coordination/locks/lock-queue.ts';
import type { TableWait } from '../../coordination/locks/metadata-locks.ts';
import { type Catalog, NO_JOB, TableIsChanging } from '../../schema/catalog/catalog.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { StatementContext } from '../../statement/statement-context.ts';
import type { SchemaChange } from '../../statement/traits.ts';
import { tableLockUses } from '../../statement/usage.ts';
import { lockWaitOf } from '../executor/table-guard.ts';
import { triggerTable } from './program-statements.ts';

function tableNamesToLock(statement: SchemaChange): readonly TableName[] {
  switch (statement.kind) {
    case 'alter-table':
      // The parent of a new foreign key must not change while the key is added. The other table of
      // EXCHANGE PARTITION is locked too.
      return [statement.table, ...statement.actions.flatMap(tablesReferencedBy)];
    case 'truncate-table':
    case 'create-index':
    case 'drop-index':
      return [statement.table];
    case 'flashback-table':
      return [flashbackTarget(statement)];
    case 'drop-table':
      return statement.tables;
    case 'rename-table':
      return statement.renames.map(({ from }) => from);
    default:
      return [];
  }
}

function tablesReferencedBy(action: AlterTableAction): readonly TableName[] {
  if (action.kind === 'exchange-partition') return [action.table];
  if ('column' in action && 'options' in action.column)
    return action.column.options.flatMap((option) => (option.kind === 'references' ? option.references.table : []));
  if (action.kind !== 'add-constraint' || action.constraint.kind !== 'foreign-key') return [];
  return [action.constraint.references.table];
}

/** Returns the table of CREATE TRIGGER or DROP TRIGGER. What commits after them must have run the new triggers. */
function tableOfTrigger(
  statement: SchemaChange,
  snapshot: CatalogSnapshot,
  context: StatementContext,
): TableInfo | undefined {
  if ((statement.kind !== 'create-program' && statement.kind !== 'drop-program') || statement.type !== 'trigger')
    return undefined;
  const database = statement.name.schema?.name ?? context.currentDatabase();
  if (database === null) return undefined;
  if (statement.kind === 'create-program')
    return statement.definition.kind === 'trigger'
      ? snapshot.table(database, statement.definition.table.name.name)
      : undefined;
  const trigger = snapshot.program('trigger', database, statement.name.name.name);
  return trigger && triggerTable(snapshot, trigger);
}

function affectsAllTables({ tiflashReplicas, options }: AlterDatabase): boolean {
  return tiflashReplicas !== undefined || options.readOnly === true;
}

function tableIds(statement: SchemaChange, snapshot: CatalogSnapshot, context: StatementContext): number[] {
  const { kind } = statement;
  if (kind === 'drop-database' || (kind === 'alter-database' && affectsAllTables(statement))) {
    const name = statement.name?.name ?? context.currentDatabase() ?? '';
    return [...(snapshot.database(name)?.tables.values() ?? [])].map(({ id }) => id);
  }
  const trigger = tableOfTrigger(statement, snapshot, context);
  if (trigger !== undefined) return [trigger.id];
  return tableNamesToLock(statement).flatMap(({ schema, name }) => {
    const database = schema?.name ?? context.currentDatabase();
    const table = database === null ? undefined : snapshot.table(database, name.name);
    return table === undefined ? [] : [table.id];
  });
}

/** Runs `change` while the statement's tables have no writers. */
export type RunWithWritersBlocked = <T>(change: () => Promise<T>) => Promise<T>;

/** What a statement needs of its locks while it runs. */
export interface HeldDdlLocks {
  readonly withoutWriters: RunWithWritersBlocked;
  /** Makes the statement lock again and start over if it names a table of `snapshot` that it has not locked. */
  requireLocked(snapshot: CatalogSnapshot): void;
}

/** Returns true for statements that decide themselves when to block writers. */
function blocksWritersItself(statement: SchemaChange): boolean {
  const { kind } = statement;
  if (kind === 'alter-database') return statement.options.readOnly !== true;
  return kind === 'alter-table' || kind === 'create-index' || kind === 'drop-index';
}

/**
 * Runs `change` with other DDL on its tables excluded, after their writers have finished and while new writers wait.
 * ALTER TABLE instead blocks writers on demand through `withoutWriters`. If another gateway's job is changing a table,
 * this waits for it. Throws 1205 after lock_wait_timeout.
 */
export async function withDdlLocks<T>(
  statement: SchemaChange,
  catalog: Catalog,
  context: StatementContext,
  change: (held: HeldDdlLocks) => Promise<T>,
): Promise<T> {
  const wait = lockWaitOf(context);
  const deadlineMs = catalog.clock.monotonicMs() + wait.timeoutMs;
  return catalog.locks.serverLocks.runDdl(wait, () => {
    const write = tableIds(statement, catalog.snapshot(), context);
    return context.usage.trackLocks(tableLockUses(write, 'EXCLUSIVE'), (setStatus) => {
      const queueWait: QueueWait = {
        timeoutMs: Math.max(0, deadlineMs - catalog.clock.monotonicMs()),
        checkInterrupted: wait.checkInterrupted,
        own: context.ownLocks?.name,
        onQueued: () => {
          wait.waitsFor('Waiting for table metadata lock');
          setStatus('PENDING');
        },
        mayRunOnline: blocksWritersItself(statement) && !onlyRenames(statement),
      };
      return catalog.locks.queue.inTurn({ write }, queueWait, () => {
        context.stage = undefined;
        setStatus(undefined);
        return withTableLocks({ statement, catalog, context, deadlineMs }, change);
      });
    });
  });
}

/** Call it before `withDdlLocks`. Statements that only drop, empty or rename a table need not wait for its migration. */
export function untilAlteredTablesMigrated(
  statement: SchemaChange,
  catalog: Catalog,
  context: StatementContext,
): Promise<void> | undefined {
  const { kind } = statement;
  if (kind !== 'alter-table' && kind !== 'create-index' && kind !== 'drop-index') return undefined;
  return catalog.outdated.untilMigrated(tableIds(statement, catalog.snapshot(), context), lockWaitOf(context));
}

function onlyRenames(statement: SchemaChange): boolean {
  return statement.kind === 'alter-table' && statement.actions.every(({ kind }) => kind === 'rename-table');
}

interface DdlLockOptions {
  readonly statement: SchemaChange;
  readonly catalog: Catalog;
  readonly context: StatementContext;
  readonly deadlineMs: number;
}

async function withTableLocks<T>(locks: DdlLockOptions, change: (held: HeldDdlLocks) => Promise<T>): Promise<T> {
  const { statement, catalog, context, deadlineMs } = locks;
  const { clock } = catalog;
  for (;;) {
    const wait: TableWait = {
      timeoutMs: Math.max(0, deadlineMs - clock.monotonicMs()),
      checkInterrupted: () => context.evaluation.checkInterrupted(),
      own: context.ownLocks?.name,
    };
    const lockWriters: TablesLock = (ids, locked) =>
      context.usage.trackLocks(tableLockUses(ids, 'EXCLUSIVE'), async (setStatus) => {
        // Tools such as gh-ost release their table lock as soon as they see this state.
        const onQueued = (): void => {
          context.stage = 'Waiting for table metadata lock';
          setStatus('PENDING');
        };
        try {
          return await catalog.withWritersDrained(ids, { ...wait, onQueued }, async () => {
            context.stage = undefined;
            setStatus('GRANTED');
            await catalog.versions.catchUp();
            return locked();
          });
        } finally {
          context.stage = undefined;
        }
      });
    const lockDefinitions: TablesLock = (ids, locked) =>
      context.usage.trackLocks(tableLockUses(ids, 'SHARED_UPGRADABLE'), (setStatus) => {
        setStatus('PENDING');
        return catalog.withDefinitions(ids, wait, () => {
          // The other statements are listed with their exclusive locks alone, as in MySQL.
          setStatus(blocksWritersItself(statement) ? 'GRANTED' : undefined);
          return locked();
        });
      });
    const withoutWriters: RunWithWritersBlocked = (alone) => withNamedTablesLocked(locks, lockWriters, alone);
    try {
      return await withNamedTablesLocked(locks, lockDefinitions, () =>
        blocksWritersItself(statement)
          ? change({ withoutWriters, requireLocked: () => undefined })
          : withNamedTablesLocked(locks, lockWriters, (isLocked) =>
              change({
                withoutWriters: (alone) => alone(),
                requireLocked: (snapshot) => {
                  if (!isLocked(snapshot)) throw new TableIsChanging(NO_JOB);
                },
              }),
            ),
      );
    } catch (error) {
      if (!(error instanceof TableIsChanging)) throw error;
      const ended = catalog.waitForJobEnd(error.jobId, () => {
        context.evaluation.checkInterrupted();
        if (clock.monotonicMs() >= deadlineMs) throw sqlErrors.lockWaitTimeout();
      });
      const ids = tableIds(statement, catalog.snapshot(), context);
      await context.usage.trackLockWait(tableLockUses(ids, 'SHARED_UPGRADABLE'), ended);
    }
  }
}

type TablesLock = <T>(ids: readonly number[], locked: () => Promise<T>) => Promise<T>;

/**
 * Locks are by table id, but a statement uses names. If a name refers to another id after the wait, the locking is
 * repeated.
 */
async function withNamedTablesLocked<T>(
  { statement, catalog, context, deadlineMs }: DdlLockOptions,
  lock: TablesLock,
  change: (isLocked: (snapshot: CatalogSnapshot) => boolean) => Promise<T>,
): Promise<T> {
  for (;;) {
    const ids = new Set(tableIds(statement, catalog.snapshot(), context));
    const isLocked = (snapshot: CatalogSnapshot): boolean =>
      tableIds(statement, snapshot, context).every((id) => ids.has(id));
    const done = await lock([...ids], async () =>
      isLocked(catalog.snapshot()) ? { answer: await change(isLocked) } : undefined,
    );
    if (done !== undefined) return done.answer;
    context.evaluation.checkInterrupted();
    if (catalog.clock.monotonicMs() >= deadlineMs) throw sqlErrors.lockWaitTimeout();
  }
}
