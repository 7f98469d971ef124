/**
 * RESTORE DATABASE and RESTORE TABLE into a cluster that is in use. The rows are written under new ids that no schema
 * refers to, and one schema change then adds all objects. Until then the ids are registered as unfinished copies, so
 * that `UnfinishedChanges` deletes their rows if this process dies.
 */

import { defined, memoized } from '../../../../base/index.ts';
import { type DatabaseInfo, sqlErrors, stableTableId, type TableInfo } from '../../../../engine/index.ts';
import { quoteIdentifier } from '../../../../parser/index.ts';
import { BackedUpSchema, type SelectedObjects, selectObjectsByName } from '../../../schema/catalog/backed-up-schema.ts';
import type { SchemaEdit } from '../../../schema/catalog/catalog.ts';
import type { CatalogSnapshot } from '../../../schema/catalog/catalog-snapshot.ts';
import { JobRecorder } from '../../../schema/catalog/job-recorder.ts';
import { readPolicies } from '../../../schema/catalog/policy-store.ts';
import { beginTableCopies, claimTableCopies } from '../../../schema/catalog/unfinished-changes.ts';
import { withNewPhysicalIds } from '../../../schema/partition/new-ranges.ts';
import type { BackupContents, ObjectName } from '../../../statement/backups.ts';
import type { ProgramInfo } from '../../../statement/program-info.ts';
import { lockWaitOf } from '../../executor/table-guard.ts';
import { renamedTable } from '../constraint-names.ts';
import { checkDatabaseName } from '../database-statements.ts';
import { changeSchema, type DdlContext, reportAsWarning, requirePrivilege, writableDatabase } from '../ddl-context.ts';
import { ddlSessionSettings } from '../statement-job.ts';
import { checkTableName } from '../table-definition.ts';
import { withDatabaseRenamed } from './moved-definitions.ts';
import { PROGRAM_PRIVILEGES, SchemaObjectRecovery, withEventDisabled, withTriggerTable } from './recovery.ts';
import { copyRestoredRows, writeIdCounters } from './restored-tables.ts';

/** A database or table in the backup, and the name under which it is restored. */
export interface RestoredItem {
  readonly from: ObjectName;
  readonly to: ObjectName;
}

/** An item with its definitions. `copies` has each of `selection.tables` with its new ids. */
interface RestoreItem extends RestoredItem {
  readonly contents: BackupContents;
  readonly backup: BackedUpSchema;
  readonly selection: SelectedObjects;
  readonly copies: readonly TableInfo[];
}

/** Rolls back the schema change that only tries the restore out. */
class DryRunRollback extends Error {}

function nameText({ database, table }: ObjectName): string {
  return (table === undefined ? [database] : [database, table]).map(quoteIdentifier).join('.');
}

export class ObjectRestore {
  readonly #context: DdlContext;
  readonly #items: readonly RestoredItem[];

  constructor(context: Pick<DdlContext, 'catalog' | 'statement' | 'environment'>, items: readonly RestoredItem[]) {
    const { catalog, statement } = context;
    const { evaluation } = statement;
    const kind = items[0]?.from.table === undefined ? 'database' : 'table';
    // The job's text omits the backup's URL, which may contain credentials.
    const names = items.map(({ from, to }) => `${nameText(from)} AS ${nameText(to)}`);
    const query = `RESTORE ${kind.toUpperCase()} ${names.join(', ')}`;
    const job = new JobRecorder({
      type: `restore ${kind}`,
      query,
      session: ddlSessionSettings((name) => statement.variable(name).value, null, evaluation.statementMicros),
      createMs: Math.floor(evaluation.statementMicros / 1000),
      owner: catalog.gatewayId,
      connectionId: evaluation.session.connectionId(),
    });
    this.#context = { ...context, features: catalog.features, job, source: Buffer.from(query) };
    this.#items = items;
  }

  /** Refuses what can be refused before the backup is read. */
  async checkNames(): Promise<void> {
    const { catalog } = this.#context;
    for (const side of ['from', 'to'] as const) {
      const names = this.#items.map((item) => nameText(item[side]));
      const twice = this.#items[names.findIndex((name, at) => names.indexOf(name) !== at)]?.[side];
      if (twice !== undefined) throw sqlErrors.nonUniqTable(twice.table ?? twice.database);
    }
    this.#requireFreeNames(await catalog.reload());
  }

  #requireFreeNames(snapshot: CatalogSnapshot): void {
    for (const { database, table } of this.#items.map(({ to }) => to)) {
      checkDatabaseName(database);
      if (table !== undefined) checkTableName(table);
      if (!snapshot.hasDatabase(database)) continue;
      if (table === undefined) throw sqlErrors.restoreOntoDatabase(database);
      if (writableDatabase({ snapshot }, this.#context, database).tables.has(table))
        throw sqlErrors.restoreOntoTable(table);
    }
  }

  /** `allContents` has an entry for each item. */
  async run(allContents: readonly BackupContents[]): Promise<void> {
    const { catalog } = this.#context;
    const schemas = new Map<BackupContents, BackedUpSchema>();
    const found = this.#items.map((item, at) => {
      const contents = defined(allContents[at], 'each item has contents');
      const backup = memoized(schemas, contents, () => new BackedUpSchema(contents.definitions));
      const selection = selectObjectsByName(backup.databases, item.from);
      if (selection !== undefined) return { ...item, contents, backup, selection };
      const remedy = 'check the name, or choose another time with BACKUP_TS or RESTORED_TS';
      throw sqlErrors.restoreFailed(`${nameText(item.from)} is not in ${contents.description}: ${remedy}`);
    });
    const place = (nextId: () => number): readonly RestoreItem[] =>
      found.map((item) => ({
        ...item,
        copies: item.selection.tables.map((table) => withNewPhysicalIds(table, nextId(), nextId)),
      }));
    // A trial finds conflicts and missing privileges before any row is copied.
    await catalog
      .changeSchema(async (schema) => {
        const items = place(() => schema.allocateId());
        await this.#addAllToSchema(schema, items);
        throw new DryRunRollback();
      })
      .catch((error: unknown) => {
        if (!(error instanceof DryRunRollback)) throw error;
      });
    const { timeoutMs, checkInterrupted } = lockWaitOf(this.#context.statement);
    await catalog.unfinished.withNewCopies({ timeoutMs, checkInterrupted }, async (owner) => {
      const { placed: items, ids } = await catalog.changeSchema((schema) => beginTableCopies(schema, owner, place));
      const tables = items.flatMap(({ contents, selection, copies }) =>
        selection.tables.map((from, at) => ({ contents, from, to: copies[at] as TableInfo })),
      );
      const rows = await copyRestoredRows(catalog, tables, async (copies) => {
        const counts = new Map<number, number>();
        for (const contents of new Set(copies.map((copy) => copy.contents)))
          for (const [id, count] of await contents.copy(copies.filter((copy) => copy.contents === contents)))
            counts.set(id, count);
        return counts;
      });
      await this.#publishRestoredObjects(items, ids);
      for (const [id, count] of rows) catalog.statistics.add(id, count);
    });
  }

  async #publishRestoredObjects(items: readonly RestoreItem[], ids: readonly number[]): Promise<void> {
    const { catalog, statement } = this.#context;
    const { warnings } = await catalog.locks.serverLocks.runDdl(lockWaitOf(statement), () =>
      changeSchema(this.#context, async (schema) => {
        await claimTableCopies(schema, ids);
        return this.#addAllToSchema(schema, items);
      }),
    );
    for (const warning of warnings) reportAsWarning(statement, warning);
  }

  async #addAllToSchema(schema: SchemaEdit, items: readonly RestoreItem[]): Promise<SchemaObjectRecovery> {
    this.#requireFreeNames(schema.snapshot);
    const recovery = new SchemaObjectRecovery(this.#context, schema, await readPolicies(schema.transaction));
    const databases: DatabaseInfo[] = [];
    const tables: TableInfo[] = [];
    for (const item of items) {
      const { to, backup, selection, copies } = item;
      let database = schema.databases().get(to.database)?.info;
      if (database === undefined) {
        requirePrivilege(this.#context, 'CREATE', to.database);
        database = recovery.addDatabase(selection.database, to.database);
        databases.push(database);
      }
      const byIdentity = new Map<number, TableInfo>();
      for (const [at, before] of selection.tables.entries()) {
        const table = this.#putTable(recovery, item, database, {
          ...recovery.asRecreatedTable(copies[at] as TableInfo),
          identity: undefined,
        });
        await writeIdCounters(this.#context.catalog, schema, backup, { from: before, to: table });
        byIdentity.set(stableTableId(before), table);
        tables.push(table);
      }
      for (const program of selection.programs) {
        const table = program.trigger && byIdentity.get(program.trigger.table);
        this.#putProgram(recovery, item, table === undefined ? program : withTriggerTable(program, table));
      }
    }
    recovery.checkForeignKeys();
    await recovery.writeBinlogRecords({ databases, tables });
    return recovery;
  }

  #putTable(recovery: SchemaObjectRecovery, { to }: RestoreItem, database: DatabaseInfo, copy: TableInfo): TableInfo {
    if (copy.view !== undefined) {
      requirePrivilege(this.#context, 'CREATE VIEW', to.database, to.table);
      this.#context.statement.access.check([{ kind: 'definer', account: copy.view.definer }]);
    }
    if (to.table === undefined) return recovery.addTable(database, this.#withDatabasesRenamed(copy));
    const foreignKeys = copy.foreignKeys.map((key) => {
      const { referencedDatabase, referencedTable } = key;
      const parent = this.#items.find(
        ({ from }) => from.database === referencedDatabase && from.table === referencedTable,
      );
      if (parent === undefined) return key;
      const table = defined(parent.to.table, 'a table item has a table');
      return { ...key, referencedDatabase: parent.to.database, referencedTable: table };
    });
    const renamed = renamedTable({ ...copy, foreignKeys }, to.table);
    return recovery.addTable(database, recovery.withUniqueConstraintNames(database.name, renamed));
  }

  /** It renames in two steps, because one database's new name may be another's old name. */
  #withDatabasesRenamed(table: TableInfo): TableInfo {
    const renames = this.#items.filter(({ from, to }) => from.database !== to.database);
    const interim = (at: number): string => `#restored-${at}`;
    const hidden = renames.reduce((each, { from }, at) => withDatabaseRenamed(each, from.database, interim(at)), table);
    return renames.reduce((each, { to }, at) => withDatabaseRenamed(each, interim(at), to.database), hidden);
  }

  #putProgram(recovery: SchemaObjectRecovery, { from, to }: RestoreItem, program: ProgramInfo): void {
    const { schema } = recovery;
    const { kind, name, body } = program;
    if (
      to.table !== undefined &&
      schema.programs(to.database).some((other) => other.kind === kind && other.name === name)
    ) {
      recovery.warn(`The trigger '${name}' was not restored, because another trigger has its name`);
      return;
    }
    requirePrivilege(this.#context, PROGRAM_PRIVILEGES[kind], to.database, to.table);
    const isMoved = from.database !== to.database;
    if (isMoved && mayReferenceDatabase(body, from.database))
      recovery.warn(
        `The ${kind} '${name}' is restored unchanged, and may still refer to the database '${from.database}'`,
      );
    const { info } = defined(schema.databases().get(to.database), 'the database has been created');
    recovery.addProgram(info, isMoved ? withEventDisabled(recovery, program) : program);
  }
}

/** Returns whether the text may use the database as a qualifier. */
function mayReferenceDatabase(text: string, database: string): boolean {
  const name = database.replace(/[^\p{L}\p{N}]/gu, '.');
  return new RegExp(`(?<![\\w$])${name}[\`"]?\\s*\\.`, 'u').test(text);
}
