/**
 * LOAD DATA and LOAD XML: rows of a file, which the client sends or the server finds on its machine, go into the table in
 * batches, all in one transaction. Between batches other connections get their turn.
 */

import { defined, InterruptibleWaits, type RandomAccessFile, type SourceFile, yieldNow } from '../../base/index.ts';
import {
  type Charset,
  type ColumnInfo,
  type Datum,
  type EvaluationContext,
  functionTraits,
  type SqlError,
  sqlErrors,
  type TableInfo,
} from '../../engine/index.ts';
import type { ColumnReference, FunctionCall, LoadData } from '../../parser/index.ts';
import { containsNode } from '../binder/ast-walk.ts';
import { columnOffset } from '../binder/bind-insert.ts';
import { isStoredCall } from '../binder/stored-calls.ts';
import { type LoadBatch, LoadTotals } from '../dml/load-rows.ts';
import { type DelimitedFormat, DelimitedReader, type RowReader } from '../files/delimited-rows.ts';
import { asBytes, type FileFormat, fileFormat, hasNonAsciiSeparator } from '../files/file-format.ts';
import { FileText } from '../files/file-text.ts';
import { FixedReader } from '../files/fixed-rows.ts';
import { clientFile, InputFile } from '../files/input-file.ts';
import { wideCharacters } from '../files/multibyte-characters.ts';
import { type RowSource, type SourceRow, TextSource } from '../files/row-source.ts';
import { requireFiles } from '../files/server-files.ts';
import { XmlReader } from '../files/xml-rows.ts';
import { columnLength } from '../server/protocol/column-definition.ts';
import type { Answer, Session } from '../session/session.ts';
import { StatementRun } from '../session/statement-run.ts';

const ROWS_PER_BATCH = 256;
/** Where SET has functions that wait: each of them makes its batch run from the start again. */
const ROWS_PER_WAITING_BATCH = 8;
/** Names the state before the statement inside a transaction; no client can. */
const SAVEPOINT = '\0load data';
/** From here on an empty table is filled aside, for the price of a schema change. */
const LARGE_FILE_BYTES = 1024 * 1024;

export async function runLoadData(session: Session, statement: LoadData, answer: Answer): Promise<void> {
  if (statement.local && session.state.number('local_infile') === 0) throw sqlErrors.clientLocalFilesDisabled();
  const { records, deleted, skipped, affectedRows } = await (statement.format === 'parquet'
    ? loadParquet(session, statement)
    : loadText(session, statement));
  const warnings = session.state.warningCount;
  const info = `Records: ${records}  Deleted: ${deleted}  Skipped: ${skipped}  Warnings: ${warnings}`;
  session.ok(answer, affectedRows, info);
}

async function loadText(session: Session, statement: LoadData): Promise<LoadTotals> {
  const loader = new Loader(session, statement);
  const reader = loader.textReader();
  const file = await openFile(session, statement);
  try {
    await loader.load(new TextSource(new InputFile(file), reader));
  } finally {
    await file.close();
  }
  return loader.totals;
}

/** Fields find their columns by name, unless the statement lists where they go. */
async function loadParquet(session: Session, statement: LoadData): Promise<LoadTotals> {
  const { ParquetSource } = await import('../files/parquet/parquet-source.ts');
  const file = await openRandomAccess(session, statement);
  try {
    const source = await ParquetSource.open(statement.file, file, session.state.timeZone);
    const { start, end } = statement;
    const named = source.names.map((name): ColumnReference => {
      return { kind: 'column', schema: undefined, table: undefined, name: { name, quoted: true }, start, end };
    });
    const columns = statement.columns.length === 0 ? named : statement.columns;
    const loader = new Loader(session, { ...statement, columns, charset: 'utf8mb4' });
    await source.convertFor(loader.targetTypes);
    await loader.load(source);
    return loader.totals;
  } finally {
    await file.close();
  }
}

/** What the client sends is kept on disk: such a file is read from its end. */
async function openRandomAccess(session: Session, { local, file: name }: LoadData): Promise<RandomAccessFile> {
  if (!local) return requireFiles(session.server).openRandomAccess(name);
  const copy = defined(session.server.memory.files, 'a server with temporary files').create();
  let sizeBytes = 0;
  try {
    for await (const piece of session.control.requestLocalFile(name)) {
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

async function openFile(session: Session, { local, file: name }: LoadData): Promise<SourceFile> {
  if (local) return clientFile(session.control.requestLocalFile(name));
  const file = await requireFiles(session.server).open(name);
  // Whoever writes to a pipe may be late.
  const waits = new InterruptibleWaits(session.env.timers);
  return { next: async () => waits.until(file.next(), () => session.checkKilled()), close: () => file.close() };
}

/** Throws 1083. */
function delimitedFormat(fields: FileFormat, charset: string): DelimitedFormat {
  const { enclosure, escape: escapeCharacter } = fields;
  if (enclosure.length > 1 || escapeCharacter.length > 1) throw sqlErrors.wrongFieldTerminators();
  return { ...fields, isWide: wideCharacters(charset) };
}

/** Where a field goes. */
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

/** As the statement writes them: the names of an XML file are compared letter by letter. */
function xmlNames({ columns }: LoadData, targets: readonly Target[]): readonly string[] {
  if (columns.length === 0) return targets.map((target) => ('column' in target ? target.column.name : target.variable));
  return columns.map((column) => (column.kind === 'column' ? column.name.name : column.name));
}

function xmlReader(statement: LoadData, targets: readonly Target[], charset: Charset): RowReader {
  const { rowsIdentifiedBy, fields, ignoreLines } = statement;
  // The tag with its brackets, whatever they are.
  const rowTag = (fields.linesTerminatedBy ?? rowsIdentifiedBy ?? '<row>').slice(1, -1);
  const names = xmlNames(statement, targets).map(asBytes);
  return new XmlReader({ rowTag: asBytes(rowTag), names, charset }, ignoreLines);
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
  return new FixedReader(format, widths, ignoredLines);
}

/** Stored functions are called before the rows of a batch are looked at: each row has one of its own. */
function rowsPerBatch({ assignments }: LoadData): number {
  const calls = (test: (call: FunctionCall) => boolean): boolean =>
    containsNode(assignments, (node) => node.kind === 'call' && test(node as FunctionCall));
  if (calls(isStoredCall)) return 1;
  return calls(({ name }) => functionTraits(name).waits) ? ROWS_PER_WAITING_BATCH : ROWS_PER_BATCH;
}

type InsertBatch = (batch: LoadBatch) => Promise<void>;

class Loader {
  readonly totals = new LoadTotals();
  readonly #session: Session;
  readonly #statement: LoadData;
  readonly #ignore: boolean;
  readonly #text: FileText;
  readonly #targets: readonly Target[];
  readonly #rowsPerBatch: number;
  /** On their way into a batch. */
  #rows: SourceRow[] = [];

  constructor(session: Session, statement: LoadData) {
    const { state } = session;
    const { table, duplicates, local } = statement;
    const database = table.schema?.name ?? state.database;
    if (database === null) throw sqlErrors.noDb();
    this.#session = session;
    this.#statement = statement;
    this.#rowsPerBatch = rowsPerBatch(statement);
    // Where the client sends the file it is too late for errors.
    this.#ignore = duplicates === 'ignore' || (local && duplicates === undefined);
    this.#text = new FileText(statement.charset ?? String(state.variables.getByName('character_set_database')));
    const { planner } = session;
    const named = planner.schema().table(database, table.name.name);
    const target = named?.view === undefined ? planner.storedTable(database, table.name.name) : named;
    this.#targets = targetsOf(statement, target);
  }

  /** The type of the column that each field goes to; undefined for a user variable. */
  get targetTypes(): readonly (ColumnInfo['type'] | undefined)[] {
    return this.#targets.map((target) => ('column' in target ? target.column.type : undefined));
  }

  /** Throws 1083. */
  textReader(): RowReader {
    const statement = this.#statement;
    const { charset } = this.#text;
    const format = delimitedFormat(fileFormat(statement.fields, this.#session.state.sqlMode), charset.name);
    if (hasNonAsciiSeparator(format)) this.#warn(sqlErrors.nonAsciiSeparators());
    if (statement.format === 'xml') return xmlReader(statement, this.#targets, charset);
    return readerOf(format, this.#targets, statement.ignoreLines);
  }

  #warn({ errno, message }: SqlError): void {
    this.#session.state.warn({ level: 'Warning', errno, message });
  }

  /** Of a line that went on behind the last field. */
  #reportTooLong(row: number, to: Pick<EvaluationContext, 'warn'> = this.#session.state): void {
    const error = sqlErrors.warnTooManyRecords(row);
    if (this.#session.state.sqlMode.strict && !this.#ignore) throw error;
    to.warn({ level: 'Warning', errno: error.errno, message: error.message });
  }

  async load(file: RowSource): Promise<void> {
    const { planner, plans, transaction } = this.#session;
    const isLarge = await file.isLongerThan(LARGE_FILE_BYTES);
    if (!transaction.isAutocommit) return this.#loadInside(file);
    const options = { fieldType: this.#text.type, ignore: this.#ignore };
    const fill = (insert: InsertBatch): Promise<void> => this.#takeAll(file, insert);
    if (isLarge) {
      const run = new StatementRun(this.#session, [], 'insert', this.#ignore, 0);
      if (await planner.loadAside(this.#statement, plans.request([]), run, options, fill)) return;
    }
    await transaction.start({ snapshot: false });
    try {
      await this.#takeAll(file, this.#insert);
      await transaction.commit();
    } catch (error) {
      await transaction.rollback();
      throw error;
    }
  }

  /** As a statement of the client's transaction. */
  async #loadInside(file: RowSource): Promise<void> {
    const { transaction } = this.#session;
    transaction.savepoint(SAVEPOINT);
    try {
      await this.#takeAll(file, this.#insert);
      transaction.releaseSavepoint(SAVEPOINT);
    } catch (error) {
      if (transaction.hasSavepoint(SAVEPOINT)) transaction.rollbackToSavepoint(SAVEPOINT);
      throw error;
    }
  }

  readonly #insert: InsertBatch = async (batch) => {
    await this.#session.statements.loadRows(this.#statement, this.#ignore, batch);
  };

  /** Whole rows wait until they make a batch. */
  async #takeAll(file: RowSource, insert: InsertBatch): Promise<void> {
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
    // A function may be given the row's variables.
    if (this.#rowsPerBatch === 1) this.#fieldsOf(rows[0] as SourceRow);
    await insert(this.#batchOf(rows));
    if (rows.at(-1)?.isTooLong === true) this.#reportTooLong(this.totals.records);
    await yieldNow(this.#session.env.timers);
  }

  #batchOf(rows: readonly SourceRow[]): LoadBatch {
    const { state } = this.#session;
    const { totals } = this;
    const before = totals.records;
    const diagnostics = state.diagnostics.mark();
    return {
      count: rows.length,
      fieldType: this.#text.type,
      totals,
      fields: (at, evaluation) => {
        // The batch begins anew after a write conflict, and so do its warnings.
        if (at === 0) state.diagnostics.returnTo(diagnostics);
        else if (rows[at - 1]?.isTooLong === true) this.#reportTooLong(before + at, evaluation);
        return this.#fieldsOf(rows[at] as SourceRow);
      },
    };
  }

  /** Those that go into columns; the others go into their variables here. */
  #fieldsOf({ fields }: SourceRow): readonly (Datum | undefined)[] {
    const values: (Datum | undefined)[] = [];
    for (const [i, target] of this.#targets.entries()) {
      const field = fields[i];
      const value = typeof field === 'string' ? this.#text.valueOf(field) : field;
      if ('column' in target) values.push(value);
      else this.#session.state.setUserVariable(target.variable, { value: value ?? null, type: this.#text.type });
    }
    return values;
  }
}
