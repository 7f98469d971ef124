/**
 * LOAD DATA, LOAD XML and IMPORT INTO. The rows of a client or server file are inserted in batches, all in one transaction. The
 * statement yields to other connections between batches.
 */

import {
  defined,
  InterruptibleWaits,
  type RandomAccessFile,
  type SourceFile,
  withResource,
  yieldNow,
} from '../../../base/index.ts';
import {
  type Charset,
  type ColumnInfo,
  type Datum,
  type EvaluationContext,
  functionTraits,
  sqlErrors,
  type TableInfo,
  textToBinary,
} from '../../../engine/index.ts';
import { type FunctionCall, type LoadData, parse, plainColumn, quoteQualified } from '../../../parser/index.ts';
import { type LoadBatch, LoadTotals } from '../../execution/dml/load-rows.ts';
import { type DelimitedFormat, DelimitedReader } from '../../execution/files/delimited-rows.ts';
import { fileFormat, hasNonAsciiSeparator } from '../../execution/files/file-format.ts';
import { FileFieldDecoder } from '../../execution/files/file-text.ts';
import { FixedWidthReader } from '../../execution/files/fixed-rows.ts';
import { clientFile, InputFile, withoutEndMarker } from '../../execution/files/input-file.ts';
import { multibyteTestFor } from '../../execution/files/multibyte-characters.ts';
import type { ParquetPart } from '../../execution/files/parquet/index.ts';
import type { RowReader } from '../../execution/files/row-reader.ts';
import { type RowSource, type SourceRow, TextSource } from '../../execution/files/row-source.ts';
import { requireServerFiles } from '../../execution/files/server-files.ts';
import { XmlReader } from '../../execution/files/xml-rows.ts';
import { containsNode } from '../../planning/binder/ast-walk.ts';
import { columnOffset } from '../../planning/binder/bind-insert.ts';
import { isStoredCall } from '../../planning/binder/stored-calls.ts';
import { columnLength } from '../../protocol/mysql/messages/column-definition.ts';
import { givenOrCurrentDatabase } from '../../statement/default-database.ts';
import { unpreparedParseOptions } from '../state/client-text.ts';
import type { ResultDestination, Session, SessionWith } from '../state/session.ts';
import type { HiddenTable } from '../state/statement-planner.ts';
import { StatementRun } from '../state/statement-run.ts';
import { type Load, withImportOptions } from './import-options.ts';
import { addWarning } from './rows.ts';

const ROWS_PER_BATCH = 256;
/** The batch size if the SET clause has functions that wait, because each wait restarts its batch. */
const ROWS_PER_RESTARTABLE_BATCH = 8;
/** The savepoint that makes the statement atomic inside a transaction. A client cannot use this name. */
const SAVEPOINT = '\0load data';
/** Stands in a column list for the field of a generated column. No variable is assigned. */
const DISCARDED_FIELD = '\0discarded';
/** A file above this size is loaded into an empty table through a shadow table, which costs a schema change. */
const LARGE_FILE_BYTES = 1024 * 1024;

export async function runLoadData(
  session: SessionWith<'files' | 'offload'>,
  given: LoadData,
  answer: ResultDestination,
): Promise<void> {
  const statement = withImportOptions(session, given);
  // local_infile protects the client's files. A stream names no file, so it needs no such protection.
  if (statement.local && !isImportStream(statement) && session.state.numericVariable('local_infile') === 0)
    throw sqlErrors.clientLocalFilesDisabled();
  const totals = new LoadTotals();
  const load = (hidden?: HiddenTable): Promise<void> =>
    (statement.format === 'parquet' ? loadParquet : loadText)(session, statement, { totals, hidden });
  await (statement.newColumns === undefined ? load() : createTableAndLoad(session, statement, load));
  const { records, deleted, skipped, affectedRows } = totals;
  const warnings = session.state.warningCount;
  const info = `Records: ${records}  Deleted: ${deleted}  Skipped: ${skipped}  Warnings: ${warnings}`;
  session.ok(answer, affectedRows, info);
}

function isImportStream({ importClauses }: LoadData): boolean {
  return importClauses?.isStream === true;
}

/** Implements the option create_table of IMPORT INTO. The table appears with all of its rows, or not at all. */
async function createTableAndLoad(
  session: SessionWith<'files' | 'offload'>,
  statement: Load,
  load: (hidden: HiddenTable) => Promise<void>,
): Promise<void> {
  const { planner, plans, state } = session;
  if (statement.assignments.length > 0) throw sqlErrors.unsupportedImportOption('create_table', 'a statement with SET');
  const { schema, name } = statement.table;

  const source = Buffer.from(`CREATE TABLE ${quoteQualified(schema?.name, name.name)} (${statement.newColumns})`);
  const definition = parse(source, unpreparedParseOptions(plans.parseOptions));
  if (definition.kind !== 'create-table' || definition.as !== undefined || definition.options.length > 0)
    throw sqlErrors.invalidImportOption('create_table');
  session.access.check(planner.requiredPrivilegesOf(definition, state.database));
  const run = new StatementRun(session, [], 'insert', false, 0);
  await planner.loadIntoNewTable(definition, source, plans.request([]), run, load);
}

interface LoadDestination {
  readonly totals: LoadTotals;
  /** Set if the statement creates its table. */
  readonly hidden: HiddenTable | undefined;
}

async function loadText(
  session: SessionWith<'files' | 'offload'>,
  statement: Load,
  destination: LoadDestination,
): Promise<void> {
  const loader = new Loader(session, statement, destination);
  const format = loader.textFormat();
  let reader = loader.textReader(format);
  await withResource(await openFile(session, statement), async (file) => {
    const input = new InputFile(file);
    if (statement.importClauses !== undefined && !isImportStream(statement) && loader.isUtf8)
      await input.skipByteOrderMark();
    if (statement.importClauses !== undefined && statement.fields.linesTerminatedBy === undefined)
      reader = loader.textReader({ ...format, lineTerminator: await input.firstLineEnd(format.enclosure) });
    await loader.load(new TextSource(input, reader));
  });
}

/** Loads Parquet files. Fields are matched to columns by name, unless the statement has a column list. */
async function loadParquet(
  session: SessionWith<'files' | 'offload'>,
  statement: Load,
  destination: LoadDestination,
): Promise<void> {
  const { ParquetSource, parquetParts, streamParts } = await import('../../execution/files/parquet/index.ts');
  const load = async (parts: readonly ParquetPart[]): Promise<void> => {
    const source = await ParquetSource.open(statement.file, parts);
    const table = destination.hidden?.info ?? tableOf(session, statement);
    const columnFor = (name: string): LoadData['columns'][number] => {
      const column = table.columns.find((each) => each.name.toLowerCase() === name.toLowerCase());
      if (column === undefined) throw sqlErrors.parquetFieldWithoutColumn(name, table.name);
      if (column.generated === undefined) return plainColumn({ name, quoted: true }, statement);
      return { kind: 'user-variable', name: DISCARDED_FIELD, start: statement.start, end: statement.end };
    };
    const columns =
      statement.columns.length === 0 ? source.importedFieldNames(table.columns).map(columnFor) : statement.columns;
    const loader = new Loader(session, { ...statement, columns, charset: 'utf8mb4' }, destination);
    const nullOutOfRange = statement.nullOutOfRange === true || statement.duplicates === 'ignore';
    await loader.load(source.rows({ targets: loader.targetTypes, zone: session.state.timeZone, nullOutOfRange }));
    for (const warning of source.warnings) addWarning(session, warning);
  };
  if (!statement.local) return load(await parquetParts(requireServerFiles(session.server), statement.file));
  await withResource(await copyClientFile(session, statement), (copy) =>
    load(streamParts(copy, statement.streamFiles)),
  );
}

function tableOf({ planner, state }: Session, { table }: LoadData): TableInfo {
  const database = givenOrCurrentDatabase(table.schema, state.database);
  const named = planner.schema().table(database, table.name.name);
  return named?.view === undefined ? planner.storedTable(database, table.name.name) : named;
}

function clientData({ control }: Session, statement: LoadData): AsyncIterable<Uint8Array> {
  const pieces = control.requestLocalFile(statement.file);
  return isImportStream(statement) ? withoutEndMarker(pieces) : pieces;
}

/** Copies a client's file to disk, because Parquet is read from the end. */
async function copyClientFile(session: SessionWith<'files'>, statement: LoadData): Promise<RandomAccessFile> {
  const copy = defined(session.server.memory.files, 'the server has a directory for temporary files').create();
  let sizeBytes = 0;
  try {
    for await (const piece of clientData(session, statement)) {
      copy.append(Uint8Array.from(piece));
      sizeBytes += piece.byteLength;
      await copy.whenWritten();
    }
  } catch (error) {
    await copy.close();
    throw error;
  }
  return { sizeBytes, read: async (offset, length) => copy.read(offset, length), close: () => copy.close() };
}

async function openFile(session: SessionWith<'files'>, statement: LoadData): Promise<SourceFile> {
  if (statement.local) return clientFile(clientData(session, statement));
  const file = await requireServerFiles(session.server).open(statement.file);
  // The file may be a pipe with a slow writer, so the wait must be interruptible.
  const waits = new InterruptibleWaits(session.env.timers);
  return { next: async () => waits.waitFor(file.next(), () => session.checkKilled()), close: () => file.close() };
}

/** The destination of a field. */
type Target = { readonly column: ColumnInfo } | { readonly variable: string };

function targetsOf({ columns }: LoadData, table: TableInfo): readonly Target[] {
  const visible = table.columns.filter(({ state, invisible }) => state === 'public' && !invisible);
  if (columns.length === 0) return visible.map((column) => ({ column }));
  return columns.map((target) => {
    if (target.kind !== 'column') return { variable: target.name };
    const column = table.columns[columnOffset(table, target)];
    return { column: column as ColumnInfo };
  });
}

/** Returns the field names as spelled in the statement, because XML names are case-sensitive. */
function xmlNames({ columns }: LoadData, targets: readonly Target[]): readonly string[] {
  if (columns.length === 0) return targets.map((target) => ('column' in target ? target.column.name : target.variable));
  return columns.map((column) => (column.kind === 'column' ? column.name.name : column.name));
}

function xmlReader(statement: LoadData, targets: readonly Target[], charset: Charset): RowReader {
  const { rowsIdentifiedBy, fields, ignoreLines } = statement;
  // Strip the tag's first and last character, whether or not they are angle brackets.
  const rowTag = (fields.linesTerminatedBy ?? rowsIdentifiedBy ?? '<row>').slice(1, -1);
  const names = xmlNames(statement, targets).map(textToBinary);
  return new XmlReader({ rowTag: textToBinary(rowTag), names, charset }, ignoreLines);
}

function readerOf(format: DelimitedFormat, targets: readonly Target[], ignoredLines: number): RowReader {
  if (format.fieldTerminator !== '' || format.enclosure !== '') {
    return new DelimitedReader(format, targets.length, ignoredLines);
  }
  const widths = targets.map((target) => {
    if (!('column' in target)) throw sqlErrors.loadFromFixedSizeRowsToVar();
    const { type } = target.column;
    if (/blob|text|json/.test(type.name)) throw sqlErrors.blobsAndNoTerminated();
    return columnLength(type, undefined);
  });
  return new FixedWidthReader(format, widths, ignoredLines);
}

/**
 * Returns the batch size. Stored functions are called before a batch's rows are processed, so with them each row is its
 * own batch.
 */
function rowsPerBatch({ assignments }: LoadData): number {
  const calls = (test: (call: FunctionCall) => boolean): boolean =>
    containsNode(assignments, (node) => node.kind === 'call' && test(node as FunctionCall));
  if (calls(isStoredCall)) return 1;
  return calls(({ name }) => functionTraits(name).waits) ? ROWS_PER_RESTARTABLE_BATCH : ROWS_PER_BATCH;
}

type InsertBatch = (batch: LoadBatch) => Promise<void>;

class Loader {
  readonly #totals: LoadTotals;
  readonly #hiddenTable: HiddenTable | undefined;
  readonly #session: SessionWith<'files' | 'offload'>;
  readonly #statement: Load;
  readonly #ignoresErrors: boolean;
  readonly #text: FileFieldDecoder;
  readonly #targets: readonly Target[];
  readonly #rowsPerBatch: number;
  /** The rows collected for the next batch. */
  #rows: SourceRow[] = [];

  constructor(session: SessionWith<'files' | 'offload'>, statement: Load, { totals, hidden }: LoadDestination) {
    const { state } = session;
    const { table, duplicates, local } = statement;
    if (table.schema === undefined && state.database === null) throw sqlErrors.noDb();
    this.#session = session;
    this.#statement = statement;
    this.#totals = totals;
    this.#hiddenTable = hidden;
    this.#rowsPerBatch = rowsPerBatch(statement);
    // LOCAL implies IGNORE, because the client cannot be stopped once it is sending the file.
    this.#ignoresErrors = duplicates === 'ignore' || (local && !isImportStream(statement) && duplicates === undefined);
    // IMPORT INTO does not follow the default database.
    const isUtf8 = statement.importClauses !== undefined && !state.overridesDatabaseCollation;
    const usual = isUtf8 ? 'utf8mb4' : String(state.variables.getByName('character_set_database'));
    this.#text = new FileFieldDecoder(statement.charset ?? usual);
    this.#targets = targetsOf(statement, hidden?.info ?? tableOf(session, statement));
  }

  get isUtf8(): boolean {
    return this.#text.charset.name.startsWith('utf8');
  }

  /** The type of the column that each field goes to; undefined for a user variable. */
  get targetTypes(): readonly (ColumnInfo['type'] | undefined)[] {
    return this.#targets.map((target) => ('column' in target ? target.column.type : undefined));
  }

  /** Throws 1083. */
  textFormat(): DelimitedFormat {
    const fields = fileFormat(this.#statement.fields, this.#session.state.sqlMode);
    if (fields.enclosure.length > 1 || fields.escape.length > 1) throw sqlErrors.wrongFieldTerminators();
    const format = { ...fields, isWide: multibyteTestFor(this.#text.charset.name) };
    if (hasNonAsciiSeparator(format)) addWarning(this.#session, sqlErrors.nonAsciiSeparators());
    return format;
  }

  textReader(format: DelimitedFormat): RowReader {
    const statement = this.#statement;
    if (statement.format === 'xml') return xmlReader(statement, this.#targets, this.#text.charset);
    return readerOf(format, this.#targets, statement.ignoreLines);
  }

  /** Reports a line that has more fields than expected. */
  #reportTooLong(row: number, to: Pick<EvaluationContext, 'warn'> = this.#session.state): void {
    const error = sqlErrors.warnTooManyRecords(row);
    if (this.#session.state.sqlMode.strict && !this.#ignoresErrors) throw error;
    to.warn({ level: 'Warning', errno: error.errno, message: error.message });
  }

  async load(file: RowSource): Promise<void> {
    const { planner, plans, transaction } = this.#session;
    const options = { fieldType: this.#text.type, ignore: this.#ignoresErrors };
    const fill = (insert: InsertBatch): Promise<void> => this.#loadAllRows(file, insert);
    if (this.#hiddenTable !== undefined) return this.#hiddenTable.load(this.#statement, options, fill);
    const isLarge = await file.isLongerThan(LARGE_FILE_BYTES);
    if (!transaction.isAutocommit) return this.#loadInTransaction(file);
    if (isLarge) {
      const run = new StatementRun(this.#session, [], 'insert', this.#ignoresErrors, 0);
      if (await planner.loadThroughShadowTable(this.#statement, plans.request([]), run, options, fill)) return;
    }
    await transaction.start({ snapshot: false });
    try {
      await this.#loadAllRows(file, this.#insert);
      await transaction.commit();
    } catch (error) {
      await transaction.rollback();
      throw error;
    }
  }

  /** Loads the file as one statement of the client's open transaction. */
  async #loadInTransaction(file: RowSource): Promise<void> {
    const { transaction } = this.#session;
    transaction.savepoint(SAVEPOINT);
    try {
      await this.#loadAllRows(file, this.#insert);
      transaction.savepoints.release(SAVEPOINT);
    } catch (error) {
      if (transaction.savepoints.has(SAVEPOINT)) await transaction.rollbackToSavepoint(SAVEPOINT);
      throw error;
    }
  }

  readonly #insert: InsertBatch = async (batch) => {
    await this.#session.statements.loadRows(this.#statement, this.#ignoresErrors, batch);
  };

  /** Reads all rows and inserts them in batches. */
  async #loadAllRows(file: RowSource, insert: InsertBatch): Promise<void> {
    await file.eachRow((row) => {
      this.#rows.push(row);
      return this.#rows.length >= this.#rowsPerBatch ? this.#flush(insert) : undefined;
    });
    await this.#flush(insert);
  }

  async #flush(insert: InsertBatch): Promise<void> {
    const rows = this.#rows;
    if (rows.length === 0) return;
    this.#rows = [];
    // Assign the row's user variables first, because a stored function may receive them as arguments.
    if (this.#rowsPerBatch === 1) this.#fieldsOf(rows[0] as SourceRow);
    await insert(this.#batchOf(rows));
    if (rows.at(-1)?.isTooLong === true) this.#reportTooLong(this.#totals.records);
    await yieldNow(this.#session.env.timers);
  }

  #batchOf(rows: readonly SourceRow[]): LoadBatch {
    const { state } = this.#session;
    const totals = this.#totals;
    const before = totals.records;
    const diagnostics = state.diagnostics.mark();
    return {
      count: rows.length,
      fieldType: this.#text.type,
      totals,
      fields: (at, evaluation) => {
        // A batch is retried after a write conflict, so the warnings of the earlier attempt are discarded.
        if (at === 0) state.diagnostics.returnTo(diagnostics);
        else if (rows[at - 1]?.isTooLong === true) this.#reportTooLong(before + at, evaluation);
        return this.#fieldsOf(rows[at] as SourceRow);
      },
    };
  }

  /** Returns the row's column values, and assigns the other fields to their user variables. */
  #fieldsOf({ fields }: SourceRow): readonly (Datum | undefined)[] {
    const values: (Datum | undefined)[] = [];
    const { nullField } = this.#statement;
    for (const [i, target] of this.#targets.entries()) {
      const field = nullField !== undefined && fields[i] === nullField ? null : fields[i];
      const value = typeof field === 'string' ? this.#text.valueOf(field) : field;
      if ('column' in target) values.push(value);
      else if (target.variable !== DISCARDED_FIELD)
        this.#session.state.userVariables.set(target.variable, { value: value ?? null, type: this.#text.type });
    }
    return values;
  }
}
