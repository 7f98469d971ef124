/**
 * Applies row changes with their triggers, constraints and cascades. Every change (INSERT, REPLACE, UPDATE, DELETE,
 * LOAD DATA or a foreign key cascade) goes through the table's RowChanger, which takes each row through the same steps
 * in the order that this folder's README.md describes.
 */

import { chain, isPromise, type Ts, type ValueOrPromise } from '../../../base/index.ts';
import {
  type Datum,
  type ForeignKeyInfo,
  type Handle,
  isCascading,
  isGlobalIndex,
  sqlErrors,
  type TableInfo,
} from '../../../engine/index.ts';
import { quoteIdentifier } from '../../../parser/index.ts';
import type { StatementOrder } from '../../../tikv-lite/index.ts';
import { idAsBigInt } from '../../coordination/ids/id-series.ts';
import { counterValueOfId } from '../../coordination/ids/sharded-ids.ts';
import type { Catalog } from '../catalog/catalog.ts';
import type { CatalogSnapshot } from '../catalog/catalog-snapshot.ts';
import { partitionFunction } from '../partition/partition-function.ts';
import { deleteInBatches, type LockedFamily } from './cascade-batches.ts';
import { cascadedValue, fitsColumn } from './cascaded-values.ts';
import { type ChildKey, ForeignKeys, MAX_CASCADE_DEPTH, rowIsReferencedError } from './foreign-keys.ts';
import { type JobWaiter, waitForPendingKey } from './pending-key.ts';
import { implicitPrimaryKey } from './promoted-key.ts';
import { checkNulls, RowTriggers } from './row-triggers.ts';
import { isSameRow, isSameValue, type StoredRow } from './stored-row.ts';
import { finishRow, previewGeneratedColumns, type RowBinder, type TableRules, tableRules } from './table-rules.ts';
import { type NewRow, TableWriter } from './table-writer.ts';
import { lockAndRead } from './unique-key-locks.ts';
import { type ViewCondition, withViewChecks } from './view-check.ts';
import type { WriteSession } from './write-session.ts';

export interface WrittenTable {
  readonly database: string;
  readonly table: TableInfo;
  /** The WITH CHECK OPTION conditions of the views through which the table is written. */
  readonly viewChecks?: readonly ViewCondition[] | undefined;
  /** The positions of the allowed partitions, if the statement has a PARTITION clause. */
  readonly partitions?: readonly number[] | undefined;
  /** See `tableRules`. */
  readonly refusesNull?: boolean;
}

type CatalogServices = Pick<Catalog, 'ids' | 'storage' | 'statistics'> & JobWaiter;

/** A row change in progress, linked to the change that caused it. */
interface CascadeStep {
  readonly table: TableInfo;
  readonly row: StoredRow;
  /** Undefined if the row is deleted. */
  readonly after: readonly Datum[] | undefined;
  /** The foreign key that cascaded the change to this row. */
  readonly foreignKey: ForeignKeyInfo | undefined;
  readonly cause: CascadeStep | undefined;
  readonly depth: number;
  /** The change's position in the binlog, if it was reserved ahead of its cascades. */
  readonly order?: StatementOrder | undefined;
  /** The row's children, if a batch has found and locked them. */
  readonly family?: LockedFamily | undefined;
  /** A foreign key without an action refers to the row from a row that is being deleted. */
  restrictsItself?: boolean;
}

/** The changers for the tables that one plan may change, directly or by cascades. */
export class RowChangers {
  readonly schema: CatalogSnapshot;
  /** Returns the catalog that holds a table's ids and rows. */
  readonly homeOf: (table: TableInfo) => CatalogServices;
  readonly firesTriggers: boolean;
  readonly #bindExpression: RowBinder;
  readonly #byTable = new Map<TableInfo, RowChanger>();

  /** `firesTriggers` is false for replicated rows, because the triggers' effects are replicated too. */
  constructor(
    schema: CatalogSnapshot,
    homeOf: (table: TableInfo) => CatalogServices,
    bind: RowBinder,
    firesTriggers = true,
  ) {
    this.firesTriggers = firesTriggers;
    this.schema = schema;
    this.homeOf = homeOf;
    this.#bindExpression = bind;
  }

  of(written: WrittenTable): RowChanger {
    let changer = this.#byTable.get(written.table);
    if (changer === undefined) {
      changer = new RowChanger(written, this, this.#bindExpression);
      this.#byTable.set(written.table, changer);
    }
    return changer;
  }
}

export class RowChanger {
  readonly table: TableInfo;
  readonly rules: TableRules;
  readonly writer: TableWriter;
  /** A foreign key may change rows of the table while the statement changes others. */
  readonly isReachedByCascades: boolean;
  readonly triggers: RowTriggers;
  readonly foreignKeys: ForeignKeys;
  readonly #relatedChangers: RowChangers;
  readonly #partitions: readonly number[] | undefined;
  /** The key of the table's AUTO_INCREMENT counter. */

  constructor(written: WrittenTable, others: RowChangers, bind: RowBinder) {
    const { database, table } = written;
    this.table = table;
    this.rules = withViewChecks(tableRules(table, bind, written), written.viewChecks ?? []);
    this.writer = new TableWriter(table);
    this.triggers = new RowTriggers(others.firesTriggers ? others.schema.triggersOf(table) : [], table);
    this.isReachedByCascades = table.foreignKeys.some((key) => isCascading(key.onDelete) || isCascading(key.onUpdate));
    this.foreignKeys = new ForeignKeys(database, table, others.schema, () => this.#currentTs());
    this.#relatedChangers = others;
    this.#partitions = written.partitions;
  }

  /**
   * Returns the handle of a new row. `rowId` is used if the table has no clustered key. Throws errors 1526 and 1748.
   */
  handleOf(session: WriteSession, values: readonly Datum[], rowId: bigint): Handle {
    const handle = this.writer.codec.handle(values, rowId, session.zone);
    this.checkPartition(session, values);
    return handle;
  }

  /** Throws error 1748 if the row is outside the statement's PARTITION clause. */
  checkPartition({ zone }: WriteSession, values: readonly Datum[]): void {
    if (this.#partitions === undefined) return;
    const leaf = partitionFunction(this.table).leafOf(values, zone);
    if (!this.#partitions.includes(leaf)) throw sqlErrors.rowDoesNotMatchGivenPartitionSet();
  }

  /**
   * Computes generated columns and evaluates checks. `rowNumber` counts the statement's rows from 1, and `before` is the
   * row that is being updated. Throws error 3819, or RowSkipped under IGNORE.
   */
  computeGeneratedAndCheck(
    session: Pick<WriteSession, 'evaluation'>,
    values: Datum[],
    rowNumber: number,
    before?: readonly Datum[],
  ): void {
    finishRow(this.rules, values, session.evaluation, rowNumber, before);
  }

  /** Computes the generated columns for BEFORE triggers to see. `computeGeneratedAndCheck` computes them again afterwards. */
  previewGenerated(session: Pick<WriteSession, 'evaluation'>, values: Datum[], rowNumber: number): void {
    previewGeneratedColumns(this.table, this.rules, values, session.evaluation, rowNumber);
  }

  /**
   * Returns whether only a duplicate key can reject a row, so that keys can be locked in batches
   * (`TableWriter.lockUniqueKeysAhead`).
   */
  needsOnlyKeys(session: WriteSession): boolean {
    return !this.foreignKeys.isParentNeeded(session) && !this.triggers.has('INSERT');
  }

  /** Inserts a complete row. Throws errors 1062 and 1452. */
  insert(session: WriteSession, row: NewRow): ValueOrPromise<void> {
    const claimed = this.writer.lockUniqueKeys(session, row);
    return isPromise(claimed) ? claimed.then(() => this.insertLocked(session, row)) : this.insertLocked(session, row);
  }

  /** Like `insert`, for a row whose unique keys are already locked and known to be free. */
  insertLocked(session: WriteSession, row: NewRow): ValueOrPromise<void> {
    const written = this.#write(session, row);
    if (!this.triggers.has('INSERT')) return written;
    return chain(written, () => this.triggers.after(session, 'INSERT', undefined, row.values));
  }

  #write(session: WriteSession, row: NewRow): ValueOrPromise<void> {
    if (!this.foreignKeys.isParentNeeded(session)) return this.writer.put(session, row);
    return this.foreignKeys.checkParents(session, row.values).then(() => this.writer.put(session, row));
  }

  /**
   * Updates a locked row. `values` has the new values of the `assigned` columns, and is completed here. Returns false
   * if nothing changes. Throws errors 1062, 1451, 1452, 3008 and 3819, and RowSkipped. `afterTriggers` is called when
   * the BEFORE triggers have run.
   */
  update(
    session: WriteSession,
    row: StoredRow,
    values: Datum[],
    assigned: ReadonlySet<number>,
    rowNumber: number,
    afterTriggers?: () => void,
  ): ValueOrPromise<boolean> {
    const { triggers, rules } = this;
    // As in MySQL, ON UPDATE depends on what the statement changes, not on what a trigger changes.
    if (rules.onUpdateNow.length > 0 && !isSameRow(row.values, values)) {
      for (const { offset, value } of rules.onUpdateNow) {
        if (!assigned.has(offset)) values[offset] = value(values, session.evaluation, rowNumber);
      }
    }
    if (!triggers.has('UPDATE')) return this.#update(session, row, values, rowNumber);
    if (triggers.hasBefore('UPDATE') && !isSameRow(row.values, values))
      this.previewGenerated(session, values, rowNumber);
    return chain(triggers.before(session, 'UPDATE', row.values, values), () => {
      afterTriggers?.();
      checkNulls(this.table, values, session.evaluation);
      if (this.#differsOnlyInGenerated(row.values, values)) values.splice(0, values.length, ...row.values);
      return chain(this.#update(session, row, values, rowNumber), (isChanged) =>
        chain(triggers.after(session, 'UPDATE', row.values, values), () => isChanged),
      );
    });
  }

  /** Detects that a trigger has taken back the change from which `previewGenerated` computed its values. */
  #differsOnlyInGenerated(before: readonly Datum[], after: readonly Datum[]): boolean {
    const restored = after.slice();
    for (const { offset } of this.rules.generated) restored[offset] = before[offset] ?? null;
    return isSameRow(before, restored);
  }

  #update(session: WriteSession, row: StoredRow, values: Datum[], rowNumber: number): ValueOrPromise<boolean> {
    if (isSameRow(row.values, values)) return false;
    this.computeGeneratedAndCheck(session, values, rowNumber, row.values);
    const handle = this.handleAfterUpdate(session, row, values);
    if (isPromise(handle)) return handle.then((moved) => this.overwrite(session, row, { handle: moved, values }));
    return this.overwrite(session, row, { handle, values });
  }

  /** Returns the handle that a row has with its new values. Throws errors 1526 and 1748. */
  handleAfterUpdate(session: WriteSession, row: StoredRow, values: readonly Datum[]): ValueOrPromise<Handle> {
    const { codec } = this.writer;
    const handle = codec.handleAfter(row.handle, values, session.zone);
    this.checkPartition(session, values);
    return codec.hasRowId && handle !== row.handle ? this.#findUnusedHandle(session, { handle, values }) : handle;
  }

  /**
   * A row keeps its hidden row id in another partition, unless EXCHANGE PARTITION has left a row with the same id there.
   * Its new id is negative, so that BATCH, which goes through the ids in ascending order, does not reach it again.
   */
  async #findUnusedHandle({ transaction, locks, zone }: WriteSession, { handle, values }: StoredRow): Promise<Handle> {
    const { table, codec } = this.writer;
    const key = codec.recordKey(handle);
    const buffered = transaction.buffered(key);
    const occupant = buffered === undefined ? await lockAndRead(locks, key) : buffered;
    if (occupant === undefined || occupant === null) return handle;
    const rowId = await this.#relatedChangers.homeOf(table).ids.nextRowId(table);
    return codec.handle(values, -rowId, zone);
  }

  /** Like `update`, for values that are complete and checked. It fires no triggers and returns true. */
  overwrite(session: WriteSession, row: StoredRow, after: StoredRow): ValueOrPromise<boolean> {
    const { values } = after;
    this.#relatedChangers.homeOf(this.table).statistics.recordUpdatedRows(this.table.id, 1);
    const replaced = this.#replace(session, after, firstCascadeStep(this.table, row, values));
    if (this.rules.autoIncrement === undefined) return isPromise(replaced) ? replaced.then(() => true) : true;
    return chain(replaced, () => chain(this.#advanceAutoIncrement(row.values, values), () => true));
  }

  /** Advances AUTO_INCREMENT past an id that an UPDATE assigned. */
  #advanceAutoIncrement(before: readonly Datum[], after: readonly Datum[]): ValueOrPromise<void> {
    const { autoIncrement } = this.rules;
    if (autoIncrement === undefined) return;
    const id = after[autoIncrement.offset] ?? null;
    if (id === null || id === before[autoIncrement.offset]) return;
    const { ids } = this.#relatedChangers.homeOf(this.table);
    return chain(ids.recordDeletedId(this.table, idAsBigInt(before[autoIncrement.offset] ?? 0)), () =>
      ids.advancePast(this.table, counterValueOfId(autoIncrement, idAsBigInt(id))),
    );
  }

  /** Deletes the rows, after reporting their largest id to the allocator. */
  #removeRows(session: WriteSession, rows: readonly StoredRow[]): ValueOrPromise<void> {
    const { autoIncrement } = this.rules;
    if (autoIncrement === undefined || rows.length === 0) return this.writer.remove(session, rows);
    let largest: number | bigint = 0;
    for (const { values } of rows) {
      const id = values[autoIncrement.offset] as number | bigint | null;
      if (id !== null && id > largest) largest = id;
    }
    const released = this.#relatedChangers.homeOf(this.table).ids.recordDeletedId(this.table, idAsBigInt(largest));
    return chain(released, () => this.writer.remove(session, rows));
  }

  #replace(session: WriteSession, after: StoredRow, step: CascadeStep): ValueOrPromise<void> {
    if (!this.foreignKeys.isParentNeeded(session) && !this.foreignKeys.isReferenced(session)) {
      const change = this.writer.lockChangedKeys(session, step.row, after);
      if (isPromise(change)) return change.then((claimed) => this.writer.replace(session, claimed));
      return this.writer.replace(session, change);
    }
    return this.#replaceWithForeignKeys(session, after, step);
  }

  async #replaceWithForeignKeys(session: WriteSession, after: StoredRow, step: CascadeStep): Promise<void> {
    const { row, foreignKey } = step;
    await this.#cascadeToChildren(session, step);
    const change = await this.writer.lockChangedKeys(session, row, after);
    // A row whose clustered key changes is new to all its indexes, so MySQL checks all its parents again.
    const known =
      after.handle === row.handle && keepsClusteredKey(this.table, row.values, after.values) ? row.values : undefined;
    await this.foreignKeys.checkParents(session, after.values, known, foreignKey);
    session.useReservedOrder(step.order);
    await this.writer.replace(session, change);
  }

  /**
   * Call it once the statement has read and locked all rows that it changes. Their children are then searched as of
   * now.
   */
  rowsAreLocked(session: WriteSession): ValueOrPromise<void> {
    if (this.isWithoutChildren(session) || session.lockedSince !== undefined) return;
    return chain(this.#currentTs(), (ts) => {
      session.lockedSince = ts;
    });
  }

  /** Returns whether no enforced foreign key references the table, so that deletions cannot cascade. */
  isWithoutChildren(session: WriteSession): boolean {
    return !this.foreignKeys.isReferenced(session);
  }

  /** Returns the changer of a table that references this one. */
  childChanger(key: ChildKey): RowChanger {
    return this.#relatedChangers.of(key);
  }

  /** Returns whether changing the columns, or deleting a row, can neither lock nor read anything but that row. */
  accessesOnlyOwnRow(columns?: ReadonlySet<number>): boolean {
    const { table, foreignKeys } = this;
    const isChanged = (offset: number): boolean => columns?.has(offset) !== false;
    if (this.hasTriggers || foreignKeys.children.some(({ referenced }) => referenced.some(isChanged))) return false;
    if (columns === undefined) return !this.writer.codec.hasUniqueIndex;
    // A row that moves to another partition rewrites its entries in global indexes.
    if (table.indexes.some(isGlobalIndex) && partitionFunction(table).offsets.some(isChanged)) return false;
    const uniqueParts = table.indexes.flatMap((index) => (index.unique || index.suspended ? index.columns : []));
    return !foreignKeys.usesColumns(columns) && !uniqueParts.some(({ columnOffset }) => columns.has(columnOffset));
  }

  /** Returns whether a row change has no cascades or triggers. */
  hasNoSideEffects(session: WriteSession): boolean {
    return this.isWithoutChildren(session) && !this.hasTriggers;
  }

  /**
   * With triggers, rows must change one by one, and a trigger's effects may be visible in rows that are still to be
   * read.
   */
  get hasTriggers(): boolean {
    const { triggers } = this;
    return triggers.has('INSERT') || triggers.has('UPDATE') || triggers.has('DELETE');
  }

  /** Deletes rows that are already locked. Throws errors 1451 and 3008. For `afterTriggers`, see `update`. */
  remove(session: WriteSession, rows: readonly StoredRow[], afterTriggers?: () => void): ValueOrPromise<void> {
    if (!this.triggers.has('DELETE') && this.isWithoutChildren(session)) return this.#removeRows(session, rows);
    return this.#removeOneByOne(session, rows, afterTriggers);
  }

  /** Like `remove`, for a row that `deleteInBatches` has locked with its children. The table has no DELETE trigger. */
  removeFamily(session: WriteSession, row: StoredRow, family: LockedFamily): Promise<void> {
    const { table } = this;
    return this.#remove(session, {
      table,
      row,
      after: undefined,
      foreignKey: undefined,
      cause: undefined,
      depth: 0,
      family,
    });
  }

  async #removeOneByOne(session: WriteSession, rows: readonly StoredRow[], afterTriggers?: () => void): Promise<void> {
    const hasTriggers = this.triggers.has('DELETE');
    for (const row of rows) {
      if (hasTriggers) {
        await this.triggers.before(session, 'DELETE', row.values, undefined);
        afterTriggers?.();
      }
      await this.#remove(session, firstCascadeStep(this.table, row, undefined));
      if (hasTriggers) await this.triggers.after(session, 'DELETE', row.values, undefined);
      await session.pause();
    }
  }

  async #remove(session: WriteSession, step: CascadeStep): Promise<void> {
    const cascaded = this.#cascadeToChildren(session, step);
    if (cascaded !== undefined) await cascaded;
    session.useReservedOrder(step.order);
    const remove = (): ValueOrPromise<void> => this.#removeRows(session, [step.row]);
    // MySQL 8.0 refuses to delete a row that restricts itself, so a replica must apply this like a cascaded change.
    const removed = step.depth === 0 && step.restrictsItself === true ? session.recordCascade(remove) : remove();
    if (removed !== undefined) await removed;
    session.evaluation.checkInterrupted();
  }

  #currentTs(): ValueOrPromise<Ts> {
    return this.#relatedChangers.homeOf(this.table).storage.currentTs();
  }

  /** Applies the referential actions. Children are written before their parent in the transaction. */
  #cascadeToChildren(session: WriteSession, step: CascadeStep): ValueOrPromise<void> {
    const { family } = step;
    if (!this.foreignKeys.isReferenced(session) || (family !== undefined && family.children === undefined)) return;
    const run = (): Promise<void> =>
      family === undefined ? this.#runReferentialActions(session, step) : this.#cascadeToFamily(session, step, family);
    return step.depth > 0 ? run() : session.recordCascade(run);
  }

  /** Like `#runReferentialActions`, for a deleted row whose children are known and cannot refuse. */
  async #cascadeToFamily(session: WriteSession, step: CascadeStep, { children = [] }: LockedFamily): Promise<void> {
    for (let position = 0; position < children.length; position++) {
      const found = children[position];
      if (found === undefined) continue;
      const key = this.foreignKeys.children[position]!;
      const changer = this.#relatedChangers.of(key);
      // An earlier cascade of the batch may have deleted a child, or set its key to NULL.
      const remaining = found.filter(({ row }) => {
        const current = changer.writer.currentRow(session, row);
        if (current === undefined || isBeingDeleted(step, key.table, row)) return false;
        return key.own.every((offset) => current.values[offset] !== null);
      });
      for (const child of remaining) {
        await changer.#cascadeToChild(session, key, child.row, step, child);
        const pause = session.pause();
        if (pause !== undefined) await pause;
      }
    }
  }

  async #runReferentialActions(session: WriteSession, step: CascadeStep): Promise<void> {
    const { row, after } = step;
    let ts = step.depth > 0 ? undefined : session.lockedSince;
    for (const key of this.foreignKeys.children) {
      if (after !== undefined && !this.foreignKeys.changes(key, row.values, after)) continue;
      ts ??= await this.#currentTs();
      const action = after === undefined ? key.foreignKey.onDelete : key.foreignKey.onUpdate;
      // Rows that this cascade is already deleting do not count, so search for one more than there can be of those.
      const limit = isCascading(action) ? Number.POSITIVE_INFINITY : step.depth + 2;
      const found = await this.foreignKeys.childrenOf(session, key, row.values, limit, ts, after);
      const children = found.filter((child) => !isBeingDeleted(step, key.table, child));
      if (children.length < found.length && !isCascading(action)) step.restrictsItself = true;
      if (children.length === 0) continue;
      if (!isCascading(action)) throw rowIsReferencedError(session, key);
      if (key.foreignKey.isPending === true) {
        const { homeOf, schema } = this.#relatedChangers;
        const tables = { parent: this.table, child: key.table, version: schema.version };
        await waitForPendingKey(homeOf(this.table), session, tables);
      }
      const changer = this.#relatedChangers.of(key);
      const cascade = async (at: number, family?: LockedFamily): Promise<void> => {
        await changer.#cascadeToChild(session, key, children[at]!, step, family);
        await session.pause();
      };
      if (after === undefined && action === 'CASCADE' && !changer.isWithoutChildren(session)) {
        const rowAt = (at: number): StoredRow | undefined => changer.writer.currentRow(session, children[at]!);
        await deleteInBatches(session, changer, {
          count: children.length,
          depth: step.depth + 1,
          rowAt,
          remove: cascade,
        });
      } else for (let at = 0; at < children.length; at++) await cascade(at);
    }
  }

  /** Applies a parent's change (`cause`) to a row of this table. */
  async #cascadeToChild(
    session: WriteSession,
    key: ChildKey,
    found: StoredRow,
    cause: CascadeStep,
    family: LockedFamily | undefined,
  ): Promise<void> {
    // The cascades of a sibling row may already have changed or deleted this row.
    const row = this.writer.currentRow(session, found);
    if (row === undefined) return;
    const { foreignKey } = key;
    const depth = cause.depth + 1;
    if (depth >= MAX_CASCADE_DEPTH) throw sqlErrors.fkDepthExceeded(MAX_CASCADE_DEPTH);
    const isCascade = (cause.after === undefined ? foreignKey.onDelete : foreignKey.onUpdate) === 'CASCADE';
    const { statistics } = this.#relatedChangers.homeOf(this.table);
    const order = this.isWithoutChildren(session) ? undefined : session.reserveOrder();
    if (cause.after === undefined && isCascade) {
      session.countRows(statistics, this.table, -1);
      return this.#remove(session, {
        table: this.table,
        row,
        after: undefined,
        foreignKey,
        cause,
        depth,
        order,
        family,
      });
    }
    if (isBeingUpdated(cause, this.table)) throw rowIsReferencedError(session, key);
    const after = row.values.slice();
    key.own.forEach((offset, i) => {
      const referenced = key.referenced[i] as number;
      const value = isCascade ? (cause.after?.[referenced] ?? null) : null;
      const [from, to] = [cause.table.columns[referenced]?.type, this.table.columns[offset]?.type];
      if (from === undefined || to === undefined || !fitsColumn(to, value)) throw rowIsReferencedError(session, key);
      after[offset] = cascadedValue(value, { from, to, isReplayed: session.repeatsHistory });
    });
    for (const { offset, value } of dependentGeneratedColumns(this.table, this.rules, key.own))
      after[offset] = value(after, session.evaluation, 1);
    statistics.recordUpdatedRows(this.table.id, 1);
    const changed = { handle: await this.handleAfterUpdate(session, row, after), values: after };
    await this.#replace(session, changed, { table: this.table, row, after, foreignKey, cause, depth, order });
  }
}

/** Returns the generated columns that may depend on the given ones. The others could change with the time zone. */
function dependentGeneratedColumns(
  { columns }: TableInfo,
  rules: TableRules,
  offsets: readonly number[],
): TableRules['generated'] {
  const changed = [...offsets];
  return rules.generated.filter(({ offset }) => {
    const text = columns[offset]?.generated?.text.toLowerCase() ?? '';
    const depends = changed.some((input) => text.includes(quoteIdentifier(columns[input]?.name.toLowerCase() ?? '')));
    if (depends) changed.push(offset);
    return depends;
  });
}

/** The key by which InnoDB would order the table need not be its handle here. */
function keepsClusteredKey(table: TableInfo, before: readonly Datum[], after: readonly Datum[]): boolean {
  if (table.pkIsHandle) return true;
  const key = table.indexes.find(({ primary }) => primary) ?? implicitPrimaryKey(table);
  return key?.columns.every(({ columnOffset: at }) => isSameValue(before[at] ?? null, after[at] ?? null)) ?? true;
}

function firstCascadeStep(table: TableInfo, row: StoredRow, after: readonly Datum[] | undefined): CascadeStep {
  return { table, row, after, foreignKey: undefined, cause: undefined, depth: 0 };
}

function isBeingDeleted(step: CascadeStep | undefined, table: TableInfo, { handle }: StoredRow): boolean {
  for (let at = step; at !== undefined; at = at.cause) {
    if (at.after === undefined && at.table.id === table.id && at.row.handle === handle) return true;
  }
  return false;
}

/**
 * Detects an update cascade that returns to a table that it is already updating. It could loop forever, so MySQL
 * rejects it.
 */
function isBeingUpdated(step: CascadeStep | undefined, table: TableInfo): boolean {
  for (let at = step; at !== undefined; at = at.cause) {
    if (at.after !== undefined && at.table.id === table.id) return true;
  }
  return false;
}
