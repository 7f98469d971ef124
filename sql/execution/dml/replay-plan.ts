/**
 * Applies binlog row events as a MySQL replica does. Rows are found by their keys, missing ids and columns follow the
 * table's defaults, and foreign keys are checked according to the event's flags. All events of a BINLOG statement form
 * one statement. Generated values in an event are kept, and the others are computed in the event's time zone.
 */

import type { IndexId, TableId, ValueOrPromise } from '../../../base/index.ts';
import {
  type ColumnInfo,
  columnAssigner,
  type DateTime,
  type Datum,
  deriveEvaluation,
  type EvaluationContext,
  type ForeignKeyInfo,
  type Handle,
  type IndexInfo,
  Json,
  SqlError,
  type SqlMode,
  sqlErrors,
  type TableInfo,
  type TimeZone,
  timestampFromUtc,
  yieldOrInterrupt,
} from '../../../engine/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import { idAsBigInt } from '../../coordination/ids/id-series.ts';
import { counterValueOfId, shardedRowId } from '../../coordination/ids/sharded-ids.ts';
import type { Catalog } from '../../schema/catalog/catalog.ts';
import { hadDifferentKeys } from '../../schema/catalog/old-table-formats.ts';
import { namedOffsets } from '../../schema/table/foreign-keys.ts';
import { mayLockAhead } from '../../schema/table/lock-ahead.ts';
import { findRows, imageInTableOrder, type RowFinder, replicatedColumns } from '../../schema/table/replayed-rows.ts';
import type { RowChanger, RowChangers, WrittenTable } from '../../schema/table/row-changer.ts';
import type { RowImage, StoredRow } from '../../schema/table/stored-row.ts';
import { computeAndCheckCopiedRow, type RowValue } from '../../schema/table/table-rules.ts';
import type { NewRow } from '../../schema/table/table-writer.ts';
import { WriteSession } from '../../schema/table/write-session.ts';
import type { ColumnMatch, JsonPatch, ReplayedRow, ReplayedRows } from '../../statement/event-decoder.ts';
import type { StatementContext, StatementOutcome } from '../../statement/statement-context.ts';
import { locksOf, openExecution } from '../executor/execution-context.ts';
import { type BeforeAfterImages, ReplayLockKeys } from './replay-lock-ahead.ts';
import { okOutcome } from './write-outcome.ts';

export interface ReplaySettings {
  /** replica_type_conversions. */
  readonly conversions: ReadonlySet<string>;
  /** With rbr_exec_mode = IDEMPOTENT, existing rows are replaced and missing rows are skipped. */
  readonly isIdempotent: boolean;
  /** Resolves a value of @@time_zone. Throws error 1298. */
  readonly timeZoneOf: (name: string) => TimeZone;
  /** The events include all cascaded changes, so foreign keys are ignored whatever their flags say. */
  readonly ignoresForeignKeys?: boolean | undefined;
  /** A duplicate that an earlier release did not take for one raises SourceDuplicateError instead of error 1062. */
  readonly isFromShoal?: boolean | undefined;
  /** Called before each event is applied, and again if the statement is retried. */
  readonly onEvent?: ((index: number, transaction: Transaction) => void) | undefined;
}

export class SourceDuplicateError extends Error {
  override readonly name = 'SourceDuplicateError';
  readonly tableId: TableId;
  readonly indexId: IndexId;

  constructor(table: TableInfo, index: IndexInfo) {
    super(`the source has accepted a duplicate in ${table.name}.${index.name}`);
    this.tableId = table.id;
    this.indexId = index.id;
  }
}

type TargetedEvents = readonly (readonly [ReplayedRows, WrittenTable])[];

interface MappedRowImages extends BeforeAfterImages {
  /** Their columns are offsets in the table. */
  readonly patches: readonly JsonPatch[] | undefined;
}

/** The number of rows whose unique keys are locked in one batch. */
const LOCK_BATCH_ROWS = 128;
const DUPLICATE_ENTRY = sqlErrors.dupEntry('', '').errno;

export class ReplayPlan {
  readonly #events: TargetedEvents;
  readonly #rowChangers: RowChangers;
  readonly #catalog: Catalog;
  readonly #settings: ReplaySettings;

  constructor(events: TargetedEvents, changers: RowChangers, catalog: Catalog, settings: ReplaySettings) {
    this.#events = events;
    this.#rowChangers = changers;
    this.#catalog = catalog;
    this.#settings = settings;
  }

  async execute(statement: StatementContext): Promise<StatementOutcome> {
    const context = await openExecution(statement, 0, 'write', 1);
    // Values that the source stored must be accepted, regardless of the session's sql_mode.
    const sqlMode: SqlMode = { ...context.evaluation.sqlMode, strict: false, noZeroDate: false, noZeroInDate: false };
    const evaluation = deriveEvaluation(context.evaluation, { sqlMode });
    const locks = locksOf(context);
    const placed: (readonly MappedRowImages[] | undefined)[] = [];
    try {
      const ahead = new WriteSession(statement, evaluation, locks);
      await this.#prelockRows(ahead, placed);
      let before: ReplayedRows | undefined;
      for (const [index, [event, target]] of this.#events.entries()) {
        this.#settings.onEvent?.(index, locks.transaction);
        // Events with different flags become separate statements in this server's binlog.
        const checksForeignKeys = this.#checksForeignKeys(event);
        const goesOn =
          !event.startsStatement && before !== undefined && this.#checksForeignKeys(before) === checksForeignKeys;
        if (!goesOn && statement.outermost !== undefined) statement.outermost.firstWrites = undefined;
        const session = new WriteSession(statement, this.#withEventTimeZone(event, evaluation), locks, goesOn);
        session.repeatsHistory = true;
        session.zoneName = event.timeZone;
        if (!checksForeignKeys) session.skipForeignKeys();
        before = event;
        const rows = placed[index] ?? mapRowsToTable(event, target, this.#settings, session.evaluation);
        await new EventApplier(session, this.#rowChangers.of(target), this.#catalog, this.#settings).apply(event, rows);
        const pause = ahead.pause();
        if (pause !== undefined) await pause;
      }
    } finally {
      await locks.releaseTentativeLocks();
    }
    return okOutcome({});
  }

  #checksForeignKeys(event: ReplayedRows): boolean {
    return event.checksForeignKeys && this.#settings.ignoresForeignKeys !== true;
  }

  #withEventTimeZone({ timeZone }: ReplayedRows, evaluation: EvaluationContext): EvaluationContext {
    if (timeZone === undefined) return evaluation;
    return deriveEvaluation(evaluation, { timeZone: this.#settings.timeZoneOf(timeZone) });
  }

  /** With remote stores, decodes the rows into `placed` and locks their keys. */
  async #prelockRows(session: WriteSession, placed: (readonly MappedRowImages[] | undefined)[]): Promise<void> {
    const keys = new ReplayLockKeys(session);
    try {
      for (const [index, [event, target]] of this.#events.entries()) {
        const changer = this.#rowChangers.of(target);
        if (!mayLockAhead(session, changer)) continue;
        const inZone = new WriteSession(
          session.statement,
          this.#withEventTimeZone(event, session.evaluation),
          session.locks,
        );
        const rows = mapRowsToTable(event, target, this.#settings, inZone.evaluation);
        placed[index] = rows;
        keys.add(inZone, changer, rows, this.#checksForeignKeys(event));
      }
    } catch (error) {
      // The error recurs when its event is applied, after any error of an earlier event.
      if (!(error instanceof SqlError)) throw error;
    }
    await keys.lock();
  }
}

class EventApplier {
  readonly #session: WriteSession;
  readonly #rowChanger: RowChanger;
  readonly #catalog: Catalog;
  readonly #settings: ReplaySettings;
  #appliedRowCount = 0;

  constructor(session: WriteSession, changer: RowChanger, catalog: Catalog, settings: ReplaySettings) {
    this.#session = session;
    this.#rowChanger = changer;
    this.#catalog = catalog;
    this.#settings = settings;
  }

  async apply(event: ReplayedRows, rows: readonly MappedRowImages[]): Promise<void> {
    const { kind } = event;
    if (kind === 'insert') return this.#insert(rows.map(({ after }) => after as RowImage));
    const wanted = rows.map(({ before }) => before as RowImage);
    const finder = await findRows(this.#session, this.#rowChanger.writer, wanted);
    const stored = sourceStoredGeneratedOffsets(event, this.#rowChanger);
    await this.#rowChanger.rowsAreLocked(this.#session);
    for (const row of rows) {
      await this.#applyRowChange(event, finder, row, stored);
      const pause = this.#session.pause();
      if (pause !== undefined) await pause;
    }
    if (kind === 'delete') this.#session.countRows(this.#catalog.statistics, this.#rowChanger.table, -rows.length);
  }

  /** The cascade of an earlier row may have changed this row after the event's rows were searched for. */
  async #findCascadedRow(image: RowImage): Promise<StoredRow | undefined> {
    const changer = this.#rowChanger;
    if (changer.table.foreignKeys.length === 0 || changer.isWithoutChildren(this.#session)) return undefined;
    return (await findRows(this.#session, changer.writer, [image])).find(image);
  }

  /**
   * A DELETE of a parent table and its child logs a child row as it was read, even if the deletion of its parent has since
   * removed it or set its key to NULL. Finishes such a deletion, and returns false if no cascade explains the missing row.
   */
  async #deleteAfterCascade({ startsStatement }: ReplayedRows, image: RowImage): Promise<boolean> {
    const [session, { table, foreignKeys, writer }] = [this.#session, this.#rowChanger];
    if (!foreignKeys.isParentNeeded(session)) return false;
    const offsetsOf = ({ columns }: ForeignKeyInfo): readonly number[] => namedOffsets(table, columns);
    const orphaned = await foreignKeys.keysWithoutParent(session, image);
    const nulled = orphaned.filter(({ onDelete }) => onDelete === 'SET NULL').flatMap(offsetsOf);
    // A minimal image may not say which parent the row had.
    const isUnknown = (key: ForeignKeyInfo): boolean =>
      !startsStatement && offsetsOf(key).some((offset) => image[offset] === undefined);
    if (table.foreignKeys.some((key) => key.onDelete === 'CASCADE' && (orphaned.includes(key) || isUnknown(key))))
      return true;
    if (nulled.length === 0) return false;
    const changed = image.map((value, offset) => (nulled.includes(offset) ? null : value));
    const row = await (await findRows(session, writer, [changed])).find(changed);
    if (row !== undefined) await this.#rowChanger.remove(session, [row]);
    return row !== undefined;
  }

  async #applyRowChange(
    event: ReplayedRows,
    finder: RowFinder,
    { before, after, patches = [] }: MappedRowImages,
    stored: readonly number[],
  ): Promise<void> {
    const session = this.#session;
    const row = (await finder.find(before as RowImage)) ?? (await this.#findCascadedRow(before as RowImage));
    if (row === undefined) {
      if (after === undefined && (await this.#deleteAfterCascade(event, before as RowImage))) return;
      if (this.#settings.isIdempotent) return;
      throw sqlErrors.keyNotFound(this.#rowChanger.table.name);
    }
    if (after === undefined) return this.#rowChanger.remove(session, [row]);
    const values = row.values.map((value, offset) => (after[offset] === undefined ? value : (after[offset] as Datum)));
    for (const { column, apply } of patches) {
      const document = row.values[column];
      if (!(document instanceof Json)) throw sqlErrors.keyNotFound(this.#rowChanger.table.name);
      values[column] = apply(document);
    }
    // A partial image omits a stored column only if the source has left it unchanged.
    const isSupplied = (offset: number): boolean => after[offset] !== undefined || stored.includes(offset);
    computeAndCheckCopiedRow(this.#rowChanger.rules, values, isSupplied, session.evaluation, ++this.#appliedRowCount);
    const handle = await this.#rowChanger.handleAfterUpdate(session, row, values);
    try {
      await this.#rowChanger.overwrite(session, row, { handle, values });
    } catch (error) {
      throw await this.#explained(error, { handle, values }, row.handle);
    }
    finder.changed(handle, values);
  }

  // ---- new rows -------------------------------------------------------------------------------------------------------

  async #insert(images: readonly RowImage[]): Promise<void> {
    const session = this.#session;
    const { writer, table } = this.#rowChanger;
    await rebaseAutoIds(this.#catalog, this.#rowChanger, images);
    const claimsAhead = this.#rowChanger.needsOnlyKeys(session);
    for (let first = 0; first < images.length; first += LOCK_BATCH_ROWS) {
      const made: NewRow[] = [];
      for (const image of images.slice(first, first + LOCK_BATCH_ROWS)) made.push(await this.#makeRow(image));
      const claimed = claimsAhead && made.length > 1 ? await writer.lockUniqueKeysAhead(session, made) : 0;
      for (const row of made.slice(0, claimed)) await writer.put(session, row);
      for (const row of made.slice(claimed)) {
        if (this.#settings.isIdempotent) await this.#deleteConflicts(row);
        try {
          const inserted = this.#rowChanger.insert(session, row);
          if (inserted !== undefined) await inserted;
        } catch (error) {
          throw await this.#explained(error, row);
        }
      }
      await yieldOrInterrupt(session.evaluation);
    }
    this.#session.countRows(this.#catalog.statistics, table, images.length);
  }

  /** Returns the error to throw after writing `row` has failed. `own` is its handle before an update. */
  async #explained(error: unknown, row: StoredRow, own?: Handle): Promise<unknown> {
    if (!(error instanceof SqlError) || error.errno !== DUPLICATE_ENTRY || !this.#settings.isFromShoal) return error;
    const [session, { writer, table }] = [this.#session, this.#rowChanger];
    for (const conflict of await writer.conflicts(session, writer.encode(session, row), { all: true, isKept: false })) {
      const index = conflict.index ?? table.indexes.find(({ primary }) => primary);
      const other = conflict.handle === own ? undefined : await writer.readConflict(session, conflict);
      if (index && other && hadDifferentKeys(table, index, [row.values, other.values]))
        return new SourceDuplicateError(table, index);
    }
    return error;
  }

  async #deleteConflicts(row: NewRow): Promise<void> {
    const { writer } = this.#rowChanger;
    for (const { handle } of await writer.conflicts(this.#session, row, { all: true, isKept: false })) {
      const existing = await writer.read(this.#session, handle);
      if (existing !== undefined) await this.#rowChanger.remove(this.#session, [existing]);
    }
  }

  #makeRow(image: RowImage): ValueOrPromise<NewRow> {
    const session = this.#session;
    const { rules, table, writer } = this.#rowChanger;
    const number = ++this.#appliedRowCount;
    const values = rules.initial.map((value, offset) =>
      image[offset] === undefined ? value : (image[offset] as Datum),
    );
    // MySQL may log NULL for a virtual column that has a value when it is read.
    const isSupplied = (offset: number): boolean =>
      image[offset] !== undefined && (image[offset] !== null || table.columns[offset]?.generated?.stored === true);
    for (const offset of rules.required)
      if (image[offset] === undefined)
        values[offset] = (rules.defaults[offset] as RowValue)(values, session.evaluation, number);
    if (values.some((_, offset) => image[offset] === undefined && table.columns[offset]?.generated === undefined)) {
      const steps = rules.defaultSteps((offset) =>
        table.columns[offset]?.generated === undefined ? image[offset] !== undefined : isSupplied(offset),
      );
      for (const { offset, value } of steps) values[offset] = value(values, session.evaluation, number);
    }
    computeAndCheckCopiedRow(rules, values, isSupplied, session.evaluation, number);
    const encode = (rowId: bigint): NewRow =>
      writer.encode(session, {
        handle: writer.codec.handle(values, shardedRowId(table, rowId, session.transaction.startTs), session.zone),
        values,
      });
    if (table.pkIsHandle || table.isCommonHandle) return encode(0n);
    const rowId = this.#catalog.ids.nextRowId(table, session.transaction);
    return typeof rowId === 'bigint' ? encode(rowId) : rowId.then(encode);
  }
}

/** Returns the offsets of the STORED generated columns that the source logs whenever they change. */
function sourceStoredGeneratedOffsets(event: ReplayedRows, { table, rules }: RowChanger): readonly number[] {
  if (rules.generated.length === 0 || event.omitsGeneratedColumns === true) return [];
  const columns = replicatedColumns(table);
  const shared = columns.slice(0, event.matchColumns(columns).length);
  return shared.filter(({ generated }) => generated?.stored === true).map(({ offset }) => offset);
}

type ValueConverter = (evaluation: EvaluationContext, value: Datum, rowNumber: number) => Datum;

const toLocalTime: ValueConverter = ({ timeZone }, value) => timestampFromUtc(value as DateTime, timeZone);

/** Maps an event's rows to the table's columns, and converts types where needed. Throws error 1677. */
function mapRowsToTable(
  event: ReplayedRows,
  { database, table }: WrittenTable,
  settings: ReplaySettings,
  evaluation: EvaluationContext,
): readonly MappedRowImages[] {
  const columns = replicatedColumns(table);
  const matches = event.matchColumns(columns);
  const shared = columns.slice(0, matches.length);
  const converters = matches.map((match, i): ValueConverter | undefined => {
    const column = shared[i] as ColumnInfo;
    const isTimestamp = column.type.name === 'timestamp';
    if (match.kind === 'same') return isTimestamp ? toLocalTime : undefined;
    if (match.kind !== 'aliased' && !isConversionAllowed(match, settings.conversions)) {
      throw sqlErrors.replicaConversionFailed(i + 1, `${database}.${table.name}`, match.from, match.to);
    }
    const assign = columnAssigner((match as ColumnMatch & { readonly kind: 'converted' }).type, column);
    return isTimestamp
      ? (context, value, number) => assign(context, toLocalTime(context, value, number), number)
      : assign;
  });
  const isConverted = converters.some((convert) => convert !== undefined);
  const place = (image: ReplayedRow['before'], number: number): RowImage | undefined => {
    if (image === null) return undefined;
    if (!isConverted) return imageInTableOrder(image, shared, table);
    const converted = image.map((value, i) => {
      const convert = converters[i];
      return convert === undefined || value === undefined || value === null
        ? value
        : convert(evaluation, value, number);
    });
    return imageInTableOrder(converted, shared, table);
  };
  return event.rows(columns).map(({ before, after, patches }, i) => ({
    before: place(before, i + 1),
    after: place(after, i + 1),
    patches: patches?.flatMap(({ column, apply }) => {
      const own = shared[column];
      return own === undefined ? [] : [{ column: own.offset, apply }];
    }),
  }));
}

function isConversionAllowed(match: ColumnMatch, conversions: ReadonlySet<string>): boolean {
  return match.kind === 'converted' && conversions.has(match.isLossy ? 'ALL_LOSSY' : 'ALL_NON_LOSSY');
}

/** Advances AUTO_INCREMENT past the ids in the rows. */
export async function rebaseAutoIds({ ids }: Catalog, changer: RowChanger, rows: readonly RowImage[]): Promise<void> {
  const column = changer.rules.autoIncrement;
  if (column === undefined) return;
  const largest = rows.reduce((most, image) => {
    const id = counterValueOfId(column, idAsBigInt(image[column.offset] ?? 0));
    return id > most ? id : most;
  }, 0n);
  if (largest > 0n) await ids.advancePast(changer.table, largest);
}
