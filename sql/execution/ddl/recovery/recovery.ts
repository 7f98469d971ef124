/**
 * Puts databases, tables and stored programs back into the schema, within one schema change. The `add` methods take any
 * definition, such as one from a backup. The `put` methods also take the object out of the recycle bin. Such a table gets
 * its old key ranges back, so no row is read or written.
 */

import type { DatabaseId, TableId, Ts } from '../../../../base/index.ts';
import {
  type DatabaseInfo,
  type SqlError,
  sqlErrors,
  stableTableId,
  type TableInfo,
} from '../../../../engine/index.ts';
import { readStoredValues } from '../../../coordination/ids/stored-counter.ts';
import { discardedRangeKey, eventLastDueKey, recycleBinKey } from '../../../metadata/meta-keys.ts';
import type { SchemaEdit } from '../../../schema/catalog/catalog.ts';
import { allTables } from '../../../schema/catalog/catalog-snapshot.ts';
import type { Policies } from '../../../schema/catalog/policy-store.ts';
import {
  listRecycled,
  oldestRecoverable,
  type RecycledObject,
  readableEntries,
} from '../../../schema/catalog/recycle-bin.ts';
import { withTtlDisabled } from '../../../schema/catalog/table-ttl.ts';
import { findNamed } from '../../../schema/find-named.ts';
import { policiesOf, policyOf, withPolicy } from '../../../schema/placement/placed-table.ts';
import type { ProgramInfo, ProgramKind } from '../../../statement/program-info.ts';
import { ConstraintNames } from '../constraint-names.ts';
import type { DdlContext } from '../ddl-context.ts';
import { checkDanglingReferences, checkReferences } from '../reference-check.ts';
import { logRecoveredObjects, type RecoveredObjects } from './logged-objects.ts';

export const PROGRAM_PRIVILEGES: Readonly<Record<ProgramKind, string>> = {
  procedure: 'CREATE ROUTINE',
  function: 'CREATE ROUTINE',
  trigger: 'TRIGGER',
  event: 'EVENT',
};

export interface RecoveredTable {
  readonly table: TableInfo;
  /** The definition that the table had at `entry.ts`. */
  readonly before: TableInfo;
  readonly entry: RecycledObject;
}

export class SchemaObjectRecovery {
  /** The stored tables that have been put back. */
  readonly tables: RecoveredTable[] = [];
  /** They are reported after the commit, because a change may be repeated. */
  readonly warnings: SqlError[] = [];
  readonly #context: DdlContext;
  readonly schema: SchemaEdit;
  readonly #policies: Policies;
  readonly #programs: ProgramInfo[] = [];
  readonly #addedTables: { readonly database: string; readonly table: TableInfo }[] = [];
  /** The identities of the tables that exist. */
  readonly #existingTableIdentities: ReadonlySet<number>;

  constructor(context: DdlContext, schema: SchemaEdit, policies: Policies) {
    this.#context = context;
    this.schema = schema;
    this.#policies = policies;
    this.#existingTableIdentities = new Set(allTables(schema.databases()).map(stableTableId));
  }

  warn(message: string): void {
    this.warnings.push(sqlErrors.recoveredDifferently(message));
  }

  /** Finds only what the account may read. */
  async findInRecycleBin(isWanted: (entry: RecycledObject) => boolean): Promise<readonly RecycledObject[]> {
    const { catalog, statement } = this.#context;
    const found = await listRecycled(this.schema.transaction, await oldestRecoverable(catalog.storage), isWanted);
    return readableEntries(found, statement.access);
  }

  addDatabase(before: DatabaseInfo, name: string): DatabaseInfo {
    const wanted = before.placement?.name;
    const policy =
      wanted !== undefined && this.#hasPolicy(wanted, name) ? this.#policies.get(wanted.toLowerCase()) : undefined;
    const id = this.schema.allocateId() as DatabaseId;
    const info = { ...before, id, name, placement: policy && { id: policy.id, name: policy.name } };
    this.schema.putDatabase(info);
    return info;
  }

  putDatabase(before: DatabaseInfo, name: string): DatabaseInfo {
    this.schema.transaction.delete(recycleBinKey(before.id));
    return this.addDatabase(before, name);
  }

  /** Adds a table or a view, and returns it as it is stored. */
  addTable(database: DatabaseInfo, definition: TableInfo): TableInfo {
    const table = { ...this.#withKnownPolicies(definition), databaseId: database.id, filledFrom: undefined };
    this.schema.putTable(database, table);
    this.#addedTables.push({ database: database.name, table });
    return table;
  }

  /** Constraint names are unique within a database, so those that another table has get generated names. */
  withUniqueConstraintNames(database: string, table: TableInfo): TableInfo {
    const others = [...(this.schema.databases().get(database)?.tables.values() ?? [])];
    const free = <T extends { readonly name: string }>(
      own: readonly T[],
      taken: readonly T[],
      names: ConstraintNames,
    ): T[] =>
      own.map((constraint) => {
        if (findNamed(taken, constraint.name) === undefined) return constraint;
        const name = names.next();
        this.warn(`The constraint '${constraint.name}' is recovered as '${name}', because another table has that name`);
        return { ...constraint, name };
      });
    const [keys, checks] = [others.flatMap((other) => other.foreignKeys), others.flatMap((other) => other.checks)];
    const keyNames = ConstraintNames.forForeignKeys(table.name, [...table.foreignKeys, ...keys]);
    const checkNames = ConstraintNames.forChecks(table.name, [...table.checks, ...checks]);
    return {
      ...table,
      foreignKeys: free(table.foreignKeys, keys, keyNames),
      checks: free(table.checks, checks, checkNames),
    };
  }

  /** Returns the identity for a table that comes back. After TRUNCATE, its successor has the old one. */
  identityFor(table: TableInfo): TableId {
    return this.#existingTableIdentities.has(stableTableId(table))
      ? (this.schema.allocateId() as TableId)
      : stableTableId(table);
  }

  /** Takes a table out of the recycle bin. `definition` is `before` with the names and identity that it has from now on. */
  async putTable(database: DatabaseInfo, { table: definition, before, entry }: RecoveredTable): Promise<TableInfo> {
    const { transaction } = this.schema;
    const table = this.addTable(database, definition);
    transaction.delete(recycleBinKey(entry.id));
    for (const id of entry.ranges) transaction.delete(discardedRangeKey(id));
    const { storage, ids } = this.#context.catalog;
    const { rowId } = await readStoredValues(storage.snapshot(entry.ts), before);
    await ids.set(this.schema, table, { autoIncrement: BigInt(entry.nextId ?? 1) - 1n, rowId });
    this.tables.push({ table, before, entry });
    return table;
  }

  /**
   * Returns the definition of a table that a replica creates again. The indexes of its foreign keys are explicit there,
   * so they are here too.
   */
  asRecreatedTable(table: TableInfo): TableInfo {
    return { ...this.disableTtlWithWarning(table), indexes: table.indexes.map(({ implied: _, ...index }) => index) };
  }

  /** As in TiDB, a recovered table does not begin to delete its expired rows by itself. */
  disableTtlWithWarning(table: TableInfo): TableInfo {
    const disabled = withTtlDisabled(table);
    if (disabled !== table) this.warn(`The table '${table.name}' is recovered with TTL_ENABLE = 'OFF'`);
    return disabled;
  }

  #hasPolicy(policy: string, owner: string): boolean {
    if (this.#policies.has(policy.toLowerCase())) return true;
    this.warn(`The placement policy '${policy}' no longer exists, so '${owner}' is recovered without it`);
    return false;
  }

  #withKnownPolicies(table: TableInfo): TableInfo {
    const missing = [...new Set(policiesOf(table))].filter((policy) => !this.#hasPolicy(policy, table.name));
    if (missing.length === 0) return table;
    const cleared = <T extends Pick<TableInfo, 'options'>>(part: T): T =>
      missing.includes(policyOf(part) ?? '') ? { ...part, options: withPolicy(part.options, undefined) } : part;
    const partitioning = table.partitioning && {
      ...table.partitioning,
      partitions: table.partitioning.partitions.map((partition) => ({
        ...cleared(partition),
        subpartitions: partition.subpartitions.map(cleared),
      })),
    };
    return { ...cleared(table), partitioning };
  }

  /** The program keeps its definer, so the account must be allowed to name that definer. */
  addProgram(database: DatabaseInfo, before: ProgramInfo): ProgramInfo {
    this.#context.statement.access.check([{ kind: 'definer', account: before.definer }]);
    const program = { ...before, id: this.schema.allocateId(), databaseId: database.id, database: database.name };
    this.schema.putProgram(database, program);
    this.#programs.push(program);
    return program;
  }

  /** Like `addProgram`, but an event also gets back the time at which it was last due before `droppedTs`. */
  async putProgram(database: DatabaseInfo, before: ProgramInfo, droppedTs: Ts): Promise<void> {
    const program = this.addProgram(database, before);
    if (before.event === undefined) return;
    const lastDue = await this.#context.catalog.storage.snapshot(droppedTs).get(eventLastDueKey(before.id));
    if (lastDue !== undefined) this.schema.transaction.put(eventLastDueKey(program.id), lastDue);
  }

  /**
   * Checks the definitions of the foreign keys between the recovered tables and all others, as CREATE TABLE does.
   * Checking the rows would read the whole table, so a warning says that this was not done.
   */
  checkForeignKeys(): void {
    const schema = this.schema;
    const recovered = new Set<TableId | undefined>(this.#addedTables.map(({ table }) => table.id));
    for (const { database, table } of this.#addedTables) {
      if (schema.snapshot.referencingForeignKeys(database, table.name).length > 0)
        checkDanglingReferences(schema, database, table);
      const outward = table.foreignKeys.filter(
        (key) => !recovered.has(schema.table(key.referencedDatabase, key.referencedTable)?.id),
      );
      for (const { name, referencedDatabase, referencedTable } of outward) {
        const parent = { database: referencedDatabase, table: referencedTable };
        this.#context.statement.access.check([
          { kind: 'table', ...parent, privileges: ['REFERENCES'], isNamedInFull: true },
        ]);
        const exists = schema.table(referencedDatabase, referencedTable) !== undefined;
        this.warn(
          `The rows of '${table.name}' were not checked against the foreign key '${name}'. Its parent table '${referencedDatabase}.${referencedTable}' ${exists ? 'may have lost rows meanwhile' : 'does not exist'}`,
        );
      }
      if (outward.length > 0) checkReferences(this.#context, schema, database, table, table);
    }
  }

  /** Writes the binlog records. It is the last step of the change. */
  async writeBinlogRecords(objects: Omit<RecoveredObjects, 'programs'>): Promise<void> {
    this.#context.job?.setBinlogRewrite({ statements: [] });
    this.warnings.push(
      ...(await logRecoveredObjects(this.schema, this.#context, { ...objects, programs: this.#programs })),
    );
  }
}

export function withTriggerTable(program: ProgramInfo, table: TableInfo): ProgramInfo {
  return { ...program, trigger: program.trigger && { ...program.trigger, table: stableTableId(table) } };
}

/** The body of an event may name the original database, so it must not start to run in a copy. */
export function withEventDisabled(recovery: SchemaObjectRecovery, program: ProgramInfo): ProgramInfo {
  if (program.event?.status !== 'ENABLED') return program;
  recovery.warn(
    `The event '${program.name}' is disabled, because its database has another name. ALTER EVENT can enable it`,
  );
  return { ...program, event: { ...program.event, status: 'DISABLED' } };
}
