/**
 * FLASHBACK TABLE … TO TIMESTAMP: makes the rows of tables equal to those at an earlier time, by writing only the
 * differences in the session's transaction. Triggers, cascades and ON UPDATE do not apply.
 *
 * A replica applies the changes one by one, so no unique key may be taken before it has been given up. The first pass
 * over a table therefore deletes the rows that are new or whose unique keys differ, and updates the other changed rows.
 * The second pass inserts the missing rows. Foreign keys are checked at the end, when all tables are complete.
 */

import type { Key, KvPair } from '../../../base/index.ts';
import { type Datum, type Handle, isCascading, SpillableRowBuffer, sqlErrors, Values } from '../../../engine/index.ts';
import type { Reader } from '../../../tikv-lite/index.ts';
import { shardedRowId } from '../../coordination/ids/sharded-ids.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import { ColumnMatching } from '../../schema/table/column-matching.ts';
import { LockingReader } from '../../schema/table/locking-reader.ts';
import type { RowChanger, RowChangers } from '../../schema/table/row-changer.ts';
import { isSameRow, isSameValue, type StoredRow } from '../../schema/table/stored-row.ts';
import { eachPage, scanRecords } from '../../schema/table/table-scan.ts';
import { type NewRow, TableWriter } from '../../schema/table/table-writer.ts';
import { KEYS_PER_LOCK_REQUEST, WriteSession } from '../../schema/table/write-session.ts';
import type { StatementContext, StatementOutcome } from '../../statement/statement-context.ts';
import { locksOf, openExecution } from '../executor/execution-context.ts';
import { rebaseAutoIds } from './replay-plan.ts';
import type { FlashbackTarget } from './rewind-target.ts';
import { eachBatch, rowsOf } from './source-rows.ts';
import { okOutcome } from './write-outcome.ts';

export class FlashbackToTimestampPlan {
  readonly #targets: readonly FlashbackTarget[];
  readonly #historicalReader: Reader;
  readonly #rowChangers: RowChangers;
  readonly #catalog: Catalog;

  /** `changers` must not fire triggers. */
  constructor(targets: readonly FlashbackTarget[], pastReader: Reader, changers: RowChangers, catalog: Catalog) {
    this.#targets = targets;
    this.#historicalReader = pastReader;
    this.#rowChangers = changers;
    this.#catalog = catalog;
  }

  async execute(statement: StatementContext): Promise<StatementOutcome> {
    const context = await openExecution(statement, 0, 'write', 1);
    const { evaluation } = context;
    const writing = new WriteSession(statement, evaluation, locksOf(context));
    writing.repeatsHistory = true;
    const checking = new WriteSession(statement, evaluation, locksOf(context));
    writing.skipForeignKeys();
    const shared = { writing, checking, pastReader: this.#historicalReader, catalog: this.#catalog };
    const tables = this.#targets.map((target) => new TableFlashback(target, this.#rowChangers.of(target), shared));
    try {
      for (const table of tables) await table.flashBack();
      for (const table of tables) await table.checkForeignKeys();
    } finally {
      for (const table of tables) await table.close();
    }
    this.#warnOfCascades(statement, tables);
    const { statistics } = this.#catalog;
    const countRows = (sign: number): void => {
      for (const { changer, inserted, deleted } of tables)
        writing.countRows(statistics, changer.table, sign * (inserted - deleted));
    };
    countRows(1);
    statement.setRetryUndo(() => countRows(-1));
    for (const { changer, updated } of tables) statistics.recordUpdatedRows(changer.table.id, updated);
    const [inserted, updated, deleted] = (['inserted', 'updated', 'deleted'] as const).map((count) =>
      tables.reduce((sum, table) => sum + table[count], 0),
    ) as [number, number, number];
    const info = `Inserted: ${inserted}  Updated: ${updated}  Deleted: ${deleted}`;
    return okOutcome({ affectedRows: inserted + updated + deleted, info });
  }

  /** The statement that is being undone may have changed child rows too, which no constraint would reveal. */
  #warnOfCascades(statement: StatementContext, tables: readonly TableFlashback[]): void {
    const listed = new Set(this.#targets.map(({ table }) => table.id));
    for (const { changer } of tables.filter(({ inserted }) => inserted > 0)) {
      for (const { database, table, foreignKey } of changer.foreignKeys.children) {
        if (listed.has(table.id) || !(isCascading(foreignKey.onDelete) || isCascading(foreignKey.onUpdate))) continue;
        const child = statement.access.seesTable(database, table.name)
          ? `'${database}.${table.name}'`
          : 'another table';
        const { errno, message } = sqlErrors.recoveredDifferently(
          `Changes that cascaded from '${changer.table.name}' to ${child} are not undone. Flash back both tables to undo them`,
        );
        statement.warn({ level: 'Warning', errno, message });
      }
    }
  }
}

interface FlashbackContext {
  /** It ignores foreign keys, and the binlog tells replicas to do so too. */
  readonly writing: WriteSession;
  /** It follows the session's foreign_key_checks. */
  readonly checking: WriteSession;
  readonly pastReader: Reader;
  readonly catalog: Catalog;
}

/** The work on one table. */
class TableFlashback {
  inserted = 0;
  updated = 0;
  deleted = 0;
  readonly changer: RowChanger;
  readonly #target: FlashbackTarget;
  readonly #flashbackContext: FlashbackContext;
  readonly #session: WriteSession;
  readonly #writer: TableWriter;
  /** It only decodes the old rows. */
  readonly #pastTableWriter: TableWriter;
  readonly #fromPast: ColumnMatching;
  readonly #toPast: ColumnMatching;
  /** The values that were written and those that were removed, if foreign keys need to be checked for them. */
  readonly #writtenRows: SpillableRowBuffer | undefined;
  readonly #removedRows: SpillableRowBuffer | undefined;

  constructor(target: FlashbackTarget, changer: RowChanger, parts: FlashbackContext) {
    const { table, past } = target;
    const { checking } = parts;
    this.changer = changer;
    this.#target = target;
    this.#flashbackContext = parts;
    this.#session = parts.writing;
    this.#writer = changer.writer;
    this.#pastTableWriter = new TableWriter(past);
    this.#fromPast = new ColumnMatching(past, table);
    this.#toPast = new ColumnMatching(table, past);
    const types = table.columns.map(({ type }) => type);
    const buffer = (): SpillableRowBuffer => new SpillableRowBuffer(types, checking.evaluation);
    this.#writtenRows = changer.foreignKeys.isParentNeeded(checking) ? buffer() : undefined;
    this.#removedRows = changer.foreignKeys.isReferenced(checking) ? buffer() : undefined;
  }

  /** The whole table is locked as it is read, so that it equals the old one when the transaction commits. */
  async flashBack(): Promise<void> {
    const { locks, evaluation } = this.#session;
    const { table, past } = this.#target;
    const options = { mode: 'exclusive', locksGaps: true, isCheck: true } as const;
    const current = locks.hasSharedLocks ? new LockingReader(locks, options) : locks.first.reader;
    await eachPage(scanRecords(current, table, {}), evaluation, (page) => this.#removeChangedRows(page));
    await eachPage(scanRecords(this.#flashbackContext.pastReader, past, {}), evaluation, (page) =>
      this.#insertMissingRows(page),
    );
  }

  /** Returns the key that a row has in the other version of the table, or undefined if the rows cannot be paired. */
  #keyInOtherVersion(from: TableWriter, to: TableWriter, pair: KvPair): Key | undefined {
    if (this.#target.isStoredAlike) return pair.key;
    if (this.#writer.codec.hasRowId || this.#target.past.oldFormat !== undefined) return undefined;
    const matching = from === this.#pastTableWriter ? this.#fromPast : this.#toPast;
    const values = matching.reorder(this.#decode(from, pair).values);
    return to.codec.recordKey(to.codec.handle(values, 0n, this.#session.evaluation.timeZone));
  }

  #decode(writer: TableWriter, { key, value }: KvPair): StoredRow {
    return writer.decode(this.#session, writer.codec.handleOf(key), value);
  }

  /** Returns the values of an old row for the current table, whose functional indexes may be others. */
  #oldValues(pair: KvPair): Datum[] {
    const { values } = this.#decode(this.#pastTableWriter, pair);
    return this.#fromPast.convert(values, this.changer.rules, this.#session.evaluation);
  }

  async #removeChangedRows(page: readonly KvPair[]): Promise<void> {
    const session = this.#session;
    const keys = page.map((pair) => this.#keyInOtherVersion(this.#writer, this.#pastTableWriter, pair));
    const found = await this.#flashbackContext.pastReader.batchGet(keys.filter((key) => key !== undefined));
    const gone: StoredRow[] = [];
    const changed: { readonly before: StoredRow; readonly after: StoredRow }[] = [];
    for (const [i, pair] of page.entries()) {
      const key = keys[i];
      const value = key === undefined ? undefined : found.get(key);
      if (this.#target.isStoredAlike && value !== undefined && Buffer.compare(value, pair.value) === 0) continue;
      const before = this.#decode(this.#writer, pair);
      const old = key === undefined || value === undefined ? undefined : this.#oldValues({ key, value });
      if (old !== undefined && isSameRow(before.values, old)) continue;
      const after = old && { handle: before.handle, values: old };
      if (after !== undefined && this.#hasSameKeys(before, after)) changed.push({ before, after });
      else gone.push(before);
    }
    const replaced = [...gone, ...changed.map(({ before }) => before)];
    await this.#lock(replaced);
    if (gone.length > 0) await this.changer.remove(session, gone);
    for (const { before, after } of changed) {
      await this.#writer.replace(session, await this.#writer.lockChangedKeys(session, before, after));
      await session.pause();
    }
    this.deleted += gone.length;
    this.updated += changed.length;
    await this.#bufferRows(this.#removedRows, replaced);
    await this.#bufferRows(
      this.#writtenRows,
      changed.map(({ after }) => after),
    );
  }

  /** Returns whether the rows have the same unique keys and the same generated id. */
  #hasSameKeys(before: StoredRow, after: StoredRow): boolean {
    const offset = this.changer.rules.autoIncrement?.offset;
    if (offset !== undefined && !isSameValue(before.values[offset] ?? null, after.values[offset] ?? null)) return false;
    if (!this.#writer.codec.hasUniqueIndex) return true;
    const [left = [], right = []] = [before, after].map((row) =>
      this.#writer.uniqueKeys(this.#writer.encode(this.#session, row)),
    );
    return left.length === right.length && left.every(({ key }, i) => key === right[i]?.key);
  }

  async #lock(rows: readonly StoredRow[]): Promise<void> {
    const { transaction, locks, waitTimeoutMs } = this.#session;
    for (let at = 0; at < rows.length; at += KEYS_PER_LOCK_REQUEST) {
      const keys = rows.slice(at, at + KEYS_PER_LOCK_REQUEST).map(({ handle }) => this.#writer.codec.recordKey(handle));
      await transaction.lockKeys(keys, { forUpdateTs: locks.latest.ts, waitTimeoutMs });
    }
  }

  async #insertMissingRows(page: readonly KvPair[]): Promise<void> {
    const session = this.#session;
    const keys = page.map((pair) => this.#keyInOtherVersion(this.#pastTableWriter, this.#writer, pair));
    const present = await session.locks.latest.reader.batchGet(keys.filter((key) => key !== undefined));
    const rows: NewRow[] = [];
    for (const [i, pair] of page.entries()) {
      const key = keys[i];
      if (key !== undefined && present.has(key)) continue;
      const values = this.#oldValues(pair);
      const handle = key === undefined ? await this.#newHandle(values) : this.#writer.codec.handleOf(key);
      rows.push(this.#writer.encode(session, { handle, values }));
    }
    // TRUNCATE or ALTER TABLE may have lowered the AUTO_INCREMENT counter since.
    const images = rows.map(({ values }) => values);
    await rebaseAutoIds(this.#flashbackContext.catalog, this.changer, images);
    for (let at = 0; at < rows.length; at += KEYS_PER_LOCK_REQUEST) {
      const some = rows.slice(at, at + KEYS_PER_LOCK_REQUEST);
      const claimed = await this.#writer.lockUniqueKeysAhead(session, some);
      for (const [i, row] of some.entries()) {
        if (i >= claimed) await this.#writer.lockUniqueKeys(session, row);
        await this.#writer.put(session, row);
        await session.pause();
      }
    }
    this.inserted += rows.length;
    await this.#bufferRows(this.#writtenRows, rows);
  }

  async #newHandle(values: readonly Datum[]): Promise<Handle> {
    const { table } = this.#target;
    const rowId = await this.#flashbackContext.catalog.ids.nextRowId(table);
    return this.#writer.codec.handle(
      values,
      shardedRowId(table, rowId, this.#session.transaction.startTs),
      this.#session.evaluation.timeZone,
    );
  }

  async #bufferRows(buffer: SpillableRowBuffer | undefined, rows: readonly StoredRow[]): Promise<void> {
    if (buffer === undefined || rows.length === 0) return;
    const source = new Values(
      buffer.types,
      rows.map(({ values }) => values),
    );
    await eachBatch(source, this.#session.evaluation, (batch) => buffer.append(batch));
  }

  /** Throws error 1452 for a row without its parent, and 1451 for a removed key that rows still refer to. */
  async checkForeignKeys(): Promise<void> {
    const { checking, catalog } = this.#flashbackContext;
    const { foreignKeys } = this.changer;
    await this.#eachRow(this.#writtenRows, (values) => foreignKeys.checkParents(checking, values));
    const ts = await catalog.storage.currentTs();
    await this.#eachRow(this.#removedRows, (values) => foreignKeys.checkNoOrphans(checking, values, ts));
  }

  async #eachRow(
    buffer: SpillableRowBuffer | undefined,
    check: (values: readonly Datum[]) => Promise<void>,
  ): Promise<void> {
    if (buffer === undefined) return;
    await eachBatch(buffer.reader(), this.#session.evaluation, async (batch) => {
      for (const values of rowsOf(batch)) {
        await check(values);
        await this.#session.pause();
      }
    });
  }

  async close(): Promise<void> {
    await this.#writtenRows?.close();
    await this.#removedRows?.close();
  }
}
