/**
 * The life of a changed row. Whoever changes rows of a table (INSERT, REPLACE, UPDATE, DELETE, LOAD DATA, a foreign key's
 * cascade) does it through the table's RowChanger, which takes each row through the same steps, in the order that
 * sql/README.md gives under “table: the life of a changed row”.
 */

import { chain, isPromise, type Key, type Ts, type ValueOrPromise } from '../../base/index.ts';
import { type Datum, type ForeignKeyInfo, type Handle, sqlErrors, type TableInfo } from '../../engine/index.ts';
import type { StatementOrder } from '../../tikv-lite/index.ts';
import type { Catalog } from '../catalog/catalog.ts';
import type { CatalogSnapshot } from '../catalog/catalog-snapshot.ts';
import { wholeId } from '../catalog/id-allocator.ts';
import { autoIncrementKey } from '../catalog/meta-keys.ts';
import { partitionFunction } from '../partition/partition-function.ts';
import { type ChildKey, ForeignKeys, rowIsReferenced } from './foreign-keys.ts';
import { checkNulls, RowTriggers } from './row-triggers.ts';
import { isSameRow, type StoredRow } from './stored-row.ts';
import { finishRow, type RowBinder, type TableRules, tableRules } from './table-rules.ts';
import { type NewRow, TableWriter } from './table-writer.ts';
import { type ViewCondition, withViewChecks } from './view-check.ts';
import type { WriteSession } from './write-session.ts';

/** MySQL's limit on cascades. */
const MAX_CASCADE_DEPTH = 15;

export interface WrittenTable {
  readonly database: string;
  readonly table: TableInfo;
  /** What the views that it is written through want of its rows. */
  readonly viewChecks?: readonly ViewCondition[] | undefined;
  /** Positions of the partitions that rows may go to, where the statement names some. */
  readonly partitions?: readonly number[] | undefined;
}

type TableHome = Pick<Catalog, 'ids' | 'storage' | 'statistics'>;

/** The change of a row that is under way, and the one that it follows from. */
interface Step {
  readonly table: TableInfo;
  readonly row: StoredRow;
  /** Undefined: the row goes. */
  readonly after: readonly Datum[] | undefined;
  /** What carried the change on to this row. */
  readonly foreignKey: ForeignKeyInfo | undefined;
  readonly cause: Step | undefined;
  readonly depth: number;
  /** Its place among the changes, where that is in front of what follows from it. */
  readonly order?: StatementOrder | undefined;
}

/** The tables that one plan may change, and those that foreign keys lead to. Holds for one schema version. */
export class RowChangers {
  readonly schema: CatalogSnapshot;
  /** Where a table's ids and rows are. */
  readonly homeOf: (table: TableInfo) => TableHome;
  readonly firesTriggers: boolean;
  readonly #bind: RowBinder;
  readonly #byTable = new Map<TableInfo, RowChanger>();

  /** `firesTriggers`: not for rows that come from where triggers have fired, as what these wrote does. */
  constructor(schema: CatalogSnapshot, homeOf: (table: TableInfo) => TableHome, bind: RowBinder, firesTriggers = true) {
    this.firesTriggers = firesTriggers;
    this.schema = schema;
    this.homeOf = homeOf;
    this.#bind = bind;
  }

  of(written: WrittenTable): RowChanger {
    let changer = this.#byTable.get(written.table);
    if (changer === undefined) {
      changer = new RowChanger(written, this, this.#bind);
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
  readonly #foreignKeys: ForeignKeys;
  readonly #others: RowChangers;
  readonly #partitions: readonly number[] | undefined;
  /** That of its AUTO_INCREMENT column. */
  readonly #counter: Key;

  constructor(written: WrittenTable, others: RowChangers, bind: RowBinder) {
    const { database, table } = written;
    this.table = table;
    this.rules = withViewChecks(tableRules(table, bind), written.viewChecks ?? []);
    this.writer = new TableWriter(table);
    this.triggers = new RowTriggers(others.firesTriggers ? others.schema.triggersOf(table) : [], table);
    this.isReachedByCascades = table.foreignKeys.some((key) => isCascading(key.onDelete) || isCascading(key.onUpdate));
    this.#foreignKeys = new ForeignKeys(database, table, others.schema, () => this.#currentTs());
    this.#others = others;
    this.#partitions = written.partitions;
    this.#counter = autoIncrementKey(table.databaseId, table.id);
  }

  /** The handle of a new row; `rowId` is for tables without a key of their own. Throws 1526 and 1748. */
  handleOf(session: WriteSession, values: readonly Datum[], rowId: bigint): Handle {
    const handle = this.writer.codec.handle(values, rowId, session.zone);
    this.#checkPartition(session, values);
    return handle;
  }

  #checkPartition({ zone }: WriteSession, values: readonly Datum[]): void {
    if (this.#partitions === undefined) return;
    const leaf = partitionFunction(this.table).leafOf(values, zone);
    if (!this.#partitions.includes(leaf)) throw sqlErrors.rowDoesNotMatchGivenPartitionSet();
  }

  /**
   * What follows from the values that a statement gave: generated columns and checks. `rowNumber` counts the statement's
   * rows from 1. Throws 3819, and RowSkipped where IGNORE leaves the row out.
   */
  complete(session: Pick<WriteSession, 'evaluation'>, values: Datum[], rowNumber: number): void {
    finishRow(this.rules, values, session.evaluation, rowNumber);
  }

  /** Nothing but a taken key keeps rows out, so they may claim their keys together (`TableWriter.claimAhead`). */
  needsOnlyKeys(session: WriteSession): boolean {
    return !this.#foreignKeys.isParentNeeded(session) && !this.triggers.has('INSERT');
  }

  /** `row` is complete. Throws 1062 and 1452. */
  insert(session: WriteSession, row: NewRow): ValueOrPromise<void> {
    const claimed = this.writer.claim(session, row);
    return isPromise(claimed) ? claimed.then(() => this.insertClaimed(session, row)) : this.insertClaimed(session, row);
  }

  /** The same for a row whose keys are known to be free, and are locked. */
  insertClaimed(session: WriteSession, row: NewRow): ValueOrPromise<void> {
    const written = this.#write(session, row);
    if (!this.triggers.has('INSERT')) return written;
    return chain(written, () => this.triggers.after(session, 'INSERT', undefined, row.values));
  }

  #write(session: WriteSession, row: NewRow): ValueOrPromise<void> {
    if (!this.#foreignKeys.isParentNeeded(session)) return this.writer.put(session, row);
    return this.#foreignKeys.checkParents(session, row.values).then(() => this.writer.put(session, row));
  }

  /**
   * `row` is locked; `values` is its new form as far as the statement assigned it, in the columns `assigned`, and is
   * completed here. Answers false where nothing changes. Throws 1062, 1451, 1452, 3008, 3819 and RowSkipped.
   */
  update(
    session: WriteSession,
    row: StoredRow,
    values: Datum[],
    assigned: ReadonlySet<number>,
    rowNumber: number,
  ): ValueOrPromise<boolean> {
    if (!this.triggers.has('UPDATE')) return this.#update(session, row, values, assigned, rowNumber);
    const { triggers } = this;
    return chain(triggers.before(session, 'UPDATE', row.values, values), () => {
      checkNulls(this.table, values);
      return chain(this.#update(session, row, values, assigned, rowNumber), (isChanged) =>
        chain(triggers.after(session, 'UPDATE', row.values, values), () => isChanged),
      );
    });
  }

  #update(
    session: WriteSession,
    row: StoredRow,
    values: Datum[],
    assigned: ReadonlySet<number>,
    rowNumber: number,
  ): ValueOrPromise<boolean> {
    if (isSameRow(row.values, values)) return false;
    for (const { offset, value } of this.rules.onUpdateNow) {
      if (!assigned.has(offset)) values[offset] = value(values, session.evaluation, rowNumber);
    }
    this.complete(session, values, rowNumber);
    this.#others.homeOf(this.table).statistics.updated(this.table.id, 1);
    const replaced = this.#replace(session, firstStep(this.table, row, values));
    if (this.rules.autoIncrement === undefined) return isPromise(replaced) ? replaced.then(() => true) : true;
    return chain(replaced, () => chain(this.#followId(row.values, values), () => true));
  }

  /** Later ids are larger than one that an UPDATE gave. */
  #followId(before: readonly Datum[], after: readonly Datum[]): ValueOrPromise<void> {
    const { autoIncrement } = this.rules;
    if (autoIncrement === undefined) return;
    const id = after[autoIncrement.offset] ?? null;
    if (id === null || id === before[autoIncrement.offset]) return;
    const { ids } = this.#others.homeOf(this.table);
    return chain(ids.release(this.#counter, wholeId(before[autoIncrement.offset] ?? 0)), () =>
      ids.rebase(this.#counter, wholeId(id)),
    );
  }

  /** The counter hears of ids that go before they do. */
  #removeRows(session: WriteSession, rows: readonly StoredRow[]): ValueOrPromise<void> {
    const { autoIncrement } = this.rules;
    if (autoIncrement === undefined || rows.length === 0) return this.writer.remove(session, rows);
    let largest: number | bigint = 0;
    for (const { values } of rows) {
      const id = values[autoIncrement.offset] as number | bigint | null;
      if (id !== null && id > largest) largest = id;
    }
    const released = this.#others.homeOf(this.table).ids.release(this.#counter, wholeId(largest));
    return chain(released, () => this.writer.remove(session, rows));
  }

  #replace(session: WriteSession, step: Step & { readonly after: readonly Datum[] }): ValueOrPromise<void> {
    const { row, after: values } = step;
    const handle = this.writer.codec.handleAfter(row.handle, values, session.zone);
    this.#checkPartition(session, values);
    const after: StoredRow = { handle, values };
    if (!this.#foreignKeys.isParentNeeded(session) && !this.#foreignKeys.isReferenced(session)) {
      const change = this.writer.claimChange(session, row, after);
      if (isPromise(change)) return change.then((claimed) => this.writer.replace(session, claimed));
      return this.writer.replace(session, change);
    }
    return this.#replaceRelated(session, after, step);
  }

  async #replaceRelated(session: WriteSession, after: StoredRow, step: Step): Promise<void> {
    const { row, foreignKey } = step;
    await this.#changeChildren(session, step);
    const change = await this.writer.claimChange(session, row, after);
    // A row that moves is a new one to all of its indexes, and MySQL looks for its parents again.
    const known = after.handle === row.handle ? row.values : undefined;
    await this.#foreignKeys.checkParents(session, after.values, known, foreignKey);
    session.takeOrder(step.order);
    this.writer.replace(session, change);
  }

  /** The statement has read, and so locked, all rows that it changes: their children are looked for as of now. */
  rowsAreLocked(session: WriteSession): ValueOrPromise<void> {
    if (this.isWithoutChildren(session) || session.lockedSince !== undefined) return;
    return chain(this.#currentTs(), (ts) => {
      session.lockedSince = ts;
    });
  }

  /** No row of the table has children: rows that go take nothing with them. */
  isWithoutChildren(session: WriteSession): boolean {
    return !this.#foreignKeys.isReferenced(session);
  }

  /** Nothing else changes with a row. */
  changesAlone(session: WriteSession): boolean {
    return this.isWithoutChildren(session) && !this.hasTriggers;
  }

  /** Rows change one by one, each with all that follows from it: what a trigger does may show in what is still to be read. */
  get hasTriggers(): boolean {
    const { triggers } = this;
    return triggers.has('INSERT') || triggers.has('UPDATE') || triggers.has('DELETE');
  }

  /** The rows are locked. Throws 1451 and 3008. */
  remove(session: WriteSession, rows: readonly StoredRow[]): ValueOrPromise<void> {
    if (this.triggers.has('DELETE')) return this.#removeTriggered(session, rows);
    if (this.isWithoutChildren(session)) return this.#removeRows(session, rows);
    return this.#removeAll(session, rows);
  }

  async #removeTriggered(session: WriteSession, rows: readonly StoredRow[]): Promise<void> {
    for (const row of rows) {
      await this.triggers.before(session, 'DELETE', row.values, undefined);
      await this.#remove(session, firstStep(this.table, row, undefined));
      await this.triggers.after(session, 'DELETE', row.values, undefined);
      await session.pause();
    }
  }

  async #removeAll(session: WriteSession, rows: readonly StoredRow[]): Promise<void> {
    for (const row of rows) {
      await this.#remove(session, firstStep(this.table, row, undefined));
      await session.pause();
    }
  }

  async #remove(session: WriteSession, step: Step): Promise<void> {
    await this.#changeChildren(session, step);
    session.takeOrder(step.order);
    await this.#removeRows(session, [step.row]);
    session.evaluation.checkInterrupted();
  }

  #currentTs(): ValueOrPromise<Ts> {
    return this.#others.homeOf(this.table).storage.currentTs();
  }

  /** Children change before their parent, and that is their order in the transaction. */
  async #changeChildren(session: WriteSession, step: Step): Promise<void> {
    if (!this.#foreignKeys.isReferenced(session)) return;
    const { row, after } = step;
    const ts = step.depth > 0 ? await this.#currentTs() : (session.lockedSince ?? (await this.#currentTs()));
    for (const key of this.#foreignKeys.children) {
      if (after !== undefined && !this.#foreignKeys.changes(key, row.values, after)) continue;
      const action = after === undefined ? key.foreignKey.onDelete : key.foreignKey.onUpdate;
      // Rows that are going themselves are not in the way: one more than those has to be looked for.
      const limit = isCascading(action) ? Number.POSITIVE_INFINITY : step.depth + 2;
      const found = await this.#foreignKeys.childrenOf(session, key, row.values, limit, ts);
      const children = found.filter((child) => !isGoing(step, key.table, child));
      if (children.length === 0) continue;
      if (!isCascading(action)) throw rowIsReferenced(session, key);
      const changer = this.#others.of(key);
      for (const child of children) {
        await changer.#follow(session, key, child, step);
        await session.pause();
      }
    }
  }

  /** The change of a parent (`cause`) reaches a row of this table. */
  async #follow(session: WriteSession, key: ChildKey, found: StoredRow, cause: Step): Promise<void> {
    // What the changes of its siblings led to may have reached the row already.
    const row = this.writer.current(session, found);
    if (row === undefined) return;
    const { foreignKey } = key;
    const depth = cause.depth + 1;
    if (depth >= MAX_CASCADE_DEPTH) throw sqlErrors.fkDepthExceeded(MAX_CASCADE_DEPTH);
    const isCascade = (cause.after === undefined ? foreignKey.onDelete : foreignKey.onUpdate) === 'CASCADE';
    const { statistics } = this.#others.homeOf(this.table);
    const order = this.isWithoutChildren(session) ? undefined : session.orderAhead();
    if (cause.after === undefined && isCascade) {
      statistics.add(this.table.id, -1);
      return this.#remove(session, { table: this.table, row, after: undefined, foreignKey, cause, depth, order });
    }
    if (isBeingUpdated(cause, this.table)) throw rowIsReferenced(session, key);
    const after = row.values.slice();
    key.own.forEach((offset, i) => {
      const value = isCascade ? (cause.after?.[key.referenced[i] as number] ?? null) : null;
      if (!fits(this.table, offset, value)) throw rowIsReferenced(session, key);
      after[offset] = value;
    });
    for (const { offset, value } of this.rules.generated) after[offset] = value(after, session.evaluation, 1);
    statistics.updated(this.table.id, 1);
    await this.#replace(session, { table: this.table, row, after, foreignKey, cause, depth, order });
  }
}

function firstStep<After extends readonly Datum[] | undefined>(
  table: TableInfo,
  row: StoredRow,
  after: After,
): Step & { readonly after: After } {
  return { table, row, after, foreignKey: undefined, cause: undefined, depth: 0 };
}

function isCascading(action: ForeignKeyInfo['onDelete']): boolean {
  return action === 'CASCADE' || action === 'SET NULL';
}

function isGoing(step: Step | undefined, table: TableInfo, { handle }: StoredRow): boolean {
  for (let at = step; at !== undefined; at = at.cause) {
    if (at.after === undefined && at.table.id === table.id && at.row.handle === handle) return true;
  }
  return false;
}

/** An update that comes back to a table of which it changes a row could go round for ever: MySQL refuses it. */
function isBeingUpdated(step: Step | undefined, table: TableInfo): boolean {
  for (let at = step; at !== undefined; at = at.cause) {
    if (at.after !== undefined && at.table.id === table.id) return true;
  }
  return false;
}

/** A parent's column may be longer, and a child's column may refuse NULL. */
function fits(table: TableInfo, offset: number, value: Datum): boolean {
  const type = table.columns[offset]?.type;
  if (type === undefined) return false;
  if (value === null) return type.nullable;
  if (type.class === 'string' && typeof value === 'string')
    return value.length <= type.length || [...value].length <= type.length;
  return !(value instanceof Uint8Array) || type.class !== 'bytes' || value.length <= type.length;
}
