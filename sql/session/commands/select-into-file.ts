/**
 * SELECT … INTO OUTFILE and INTO DUMPFILE, which stream rows to a new file on the server. As in MySQL, a failed
 * statement leaves its partial file behind.
 */

import { type ValueOrPromise, type WritableOutputFile, withResource } from '../../../base/index.ts';
import { type Batch, sqlErrors } from '../../../engine/index.ts';
import type { IntoClause, QueryExpression } from '../../../parser/index.ts';
import { fileFormat, hasNonAsciiSeparator } from '../../execution/files/file-format.ts';
import type { FileOutput } from '../../execution/files/file-output.ts';
import { valueFormatter, type Warn } from '../../execution/files/file-values.ts';
import { OutfileRows } from '../../execution/files/outfile-rows.ts';
import { requireServerFiles, type ServerFiles } from '../../execution/files/server-files.ts';
import { requireCharset } from '../../planning/binder/column-type.ts';
import type { ResultWriter } from '../../protocol/mysql/session-port.ts';
import type { ResultColumn } from '../../statement/result.ts';
import type { ResultDestination, Session, SessionWith } from '../state/session.ts';

type IntoFile = Exclude<IntoClause, { readonly kind: 'variables' }>;
/** Formats a batch as binary strings for the file. */
type BatchFormatter = (batch: Batch) => Iterable<string>;
type FileOutputFactory = (columns: readonly ResultColumn[]) => FileOutput;

/** Throws 1083, 1115, 1290, 1086, 1, 3, and 1172 for a third row of a dump. */
export async function selectIntoFile(
  session: SessionWith<'files'>,
  query: QueryExpression,
  into: IntoFile,
  run: (answer: ResultDestination) => ValueOrPromise<void>,
  answer: ResultDestination,
): Promise<void> {
  // Privileges are checked first, so that an unauthorized user cannot probe for files.
  session.access.check(session.planner.requiredPrivilegesOf(query, session.state.database));
  const output =
    into.kind === 'parquet'
      ? await parquetOutput(session)
      : textOutputFactory(into.kind === 'outfile' ? outfileFormatter(session, into) : dumpfileFormatter);
  const files = requireServerFiles(session.server);
  const writer = new FileWriter(files, await files.pathForNewFile(into.file), output);
  await withResource(writer, async () => {
    await run({ writer, more: false });
    await writer.finish();
  });
  session.ok(answer, writer.rowCount);
}

function textOutputFactory(lines: (columns: readonly ResultColumn[]) => BatchFormatter): FileOutputFactory {
  return (columns) => {
    const linesOf = lines(columns);
    return {
      *encodeBatch(batch) {
        for (const text of linesOf(batch)) yield Buffer.from(text, 'latin1');
      },
      end: () => [],
    };
  };
}

async function parquetOutput({ state, server }: Session): Promise<FileOutputFactory> {
  const { ParquetOutput } = await import('../../execution/files/parquet/parquet-output.ts');
  const writing = await import('hyparquet-writer');
  return (columns) => new ParquetOutput(writing, columns, state.timeZone, `Shoal ${server.version}`);
}

function outfileFormatter(
  { state }: Session,
  { format: fields, charset: name }: Extract<IntoFile, { readonly kind: 'outfile' }>,
): (columns: readonly ResultColumn[]) => BatchFormatter {
  const format = fileFormat(fields, state.sqlMode);
  const charset = name === undefined ? undefined : requireCharset(name);
  const warn: Warn = ({ errno, message }) => state.warn({ level: 'Warning', errno, message });
  if (hasNonAsciiSeparator(format)) warn(sqlErrors.nonAsciiSeparators());
  return (columns) => {
    const rows = new OutfileRows(format, charset, columns, warn);
    return (batch) => rows.linesOf(batch);
  };
}

/** Concatenates the values, with a NUL byte for NULL. Like MySQL, it accepts up to two rows. */
function dumpfileFormatter(columns: readonly ResultColumn[]): BatchFormatter {
  const texts = columns.map((column) => valueFormatter(column, undefined, () => undefined));
  let rows = 0;
  return function* ({ length, columns: values }) {
    for (let row = 0; row < length; row++) {
      if (++rows > 2) throw sqlErrors.tooManyRows();
      for (const [i, text] of texts.entries()) {
        const value = values[i]?.values[row] ?? null;
        yield value === null ? '\0' : text(value, row);
      }
    }
  };
}

class FileWriter implements ResultWriter {
  rowCount = 0;
  readonly #files: ServerFiles;
  readonly #path: string;
  readonly #makeOutput: FileOutputFactory;
  #output: FileOutput | undefined;
  #file: WritableOutputFile | undefined;

  constructor(files: ServerFiles, path: string, makeOutput: FileOutputFactory) {
    this.#files = files;
    this.#path = path;
    this.#makeOutput = makeOutput;
  }

  ok(): void {}

  columns(columns: readonly ResultColumn[]): void {
    this.#output = this.#makeOutput(columns);
  }

  async rows(batch: Batch): Promise<void> {
    const file = await this.create();
    this.rowCount += batch.length;
    for (const piece of this.#output?.encodeBatch(batch) ?? []) await file.append(piece);
  }

  end(): void {}

  async finish(): Promise<void> {
    const file = await this.create();
    for (const piece of this.#output?.end() ?? []) await file.append(piece);
  }

  /**
   * Creates the file only once there are rows or the result is known to be empty, because an outdated plan may cause a
   * retry before that.
   */
  async create(): Promise<WritableOutputFile> {
    this.#file ??= await this.#files.create(this.#path);
    return this.#file;
  }

  async close(): Promise<void> {
    await this.#file?.close();
  }
}
