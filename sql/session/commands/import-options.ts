/** Validates the FORMAT and WITH clauses of IMPORT INTO, and translates them to the clauses of LOAD DATA. The options are TiDB's. */

import { sqlErrors, textToBinary, tryParseJson } from '../../../engine/index.ts';
import type { ImportClauses, LoadData } from '../../../parser/index.ts';
import { MAX_FOLDER_ENTRIES } from '../../execution/files/limits.ts';
import { warnOfIgnored } from '../../statement/compatibility.ts';
import type { SessionWith } from '../state/session.ts';
import { StatementRun } from '../state/statement-run.ts';

export type StreamFile = readonly [path: string, sizeBytes: number];

export interface Load extends LoadData {
  /** A field that means NULL, as a binary string. */
  readonly nullField?: string | undefined;
  /** The column and index definitions of the table that the statement creates. */
  readonly newColumns?: string | undefined;
  /** A Parquet value that its column cannot hold becomes NULL. */
  readonly nullOutOfRange?: boolean;
  /** The Parquet files that follow each other in the stream. */
  readonly streamFiles?: readonly StreamFile[] | undefined;
}

/** The file name that the client is asked for. It is fixed, so that a statement cannot choose a file of the client. */
const STREAM_NAME = 'shoal-import-stream';

type Value = ImportClauses['options'][number]['value'];

interface Option {
  /** `csv` and `parquet` apply only to that format, and `tuning` does not affect the result. */
  readonly use: 'csv' | 'parquet' | 'any' | 'tuning' | 'unsupported';
  accepts(value: Value): boolean;
}

const isFlag = (value: Value): boolean => value === undefined;
const isCount = (value: Value): boolean => typeof value === 'number';
const isText = (value: Value): boolean => typeof value === 'string';
const isNonEmptyText = (value: Value): boolean => typeof value === 'string' && value !== '';
const isCharacter = (value: Value): boolean => typeof value === 'string' && value.length <= 1;

const OPTIONS: ReadonlyMap<string, Option> = new Map<string, Option>([
  ['character_set', { use: 'csv', accepts: isNonEmptyText }],
  ['fields_terminated_by', { use: 'csv', accepts: isNonEmptyText }],
  ['fields_enclosed_by', { use: 'csv', accepts: isCharacter }],
  ['fields_escaped_by', { use: 'csv', accepts: isCharacter }],
  ['fields_defined_null_by', { use: 'csv', accepts: isText }],
  ['lines_terminated_by', { use: 'csv', accepts: isNonEmptyText }],
  ['skip_rows', { use: 'csv', accepts: isCount }],
  ['create_table', { use: 'any', accepts: isNonEmptyText }],
  ['null_out_of_range', { use: 'parquet', accepts: isFlag }],
  ['stream_files', { use: 'parquet', accepts: isNonEmptyText }],
  ['split_file', { use: 'tuning', accepts: isFlag }],
  ['thread', { use: 'tuning', accepts: isCount }],
  ['disk_quota', { use: 'tuning', accepts: isNonEmptyText }],
  ['max_write_speed', { use: 'tuning', accepts: (value) => !isFlag(value) }],
  ['checksum_table', { use: 'tuning', accepts: isNonEmptyText }],
  ['disable_precheck', { use: 'tuning', accepts: isFlag }],
  ['disable_tikv_import_mode', { use: 'tuning', accepts: isFlag }],
  ['detached', { use: 'unsupported', accepts: isFlag }],
  ['cloud_storage_uri', { use: 'unsupported', accepts: isText }],
  ['record_errors', { use: 'unsupported', accepts: isCount }],
]);

function isStreamFile(file: unknown): file is StreamFile {
  return Array.isArray(file) && typeof file[0] === 'string' && Number.isSafeInteger(file[1]) && file[1] >= 0;
}

/** Throws 8164. */
function parseStreamFiles(json: string): readonly StreamFile[] {
  const files: unknown = tryParseJson(json) === undefined ? undefined : JSON.parse(json);
  if (!Array.isArray(files) || files.length === 0 || files.length > MAX_FOLDER_ENTRIES || !files.every(isStreamFile))
    throw sqlErrors.invalidImportOption('stream_files');
  return files;
}

/** Returns LOAD DATA and LOAD XML unchanged. Throws 8157 and 8163 to 8166. */
export function withImportOptions(session: SessionWith<'files' | 'offload'>, statement: LoadData): Load {
  const { importClauses, file, fields } = statement;
  if (importClauses === undefined) return statement;
  const { isStream, options, format = /\.parquet$/i.test(file) ? 'parquet' : 'csv' } = importClauses;
  if (format !== 'csv' && format !== 'parquet') throw sqlErrors.unsupportedImportFormat(format);
  const values = new Map<string, Value>();
  for (const { name, value } of options) {
    const option = OPTIONS.get(name);
    if (option === undefined) throw sqlErrors.unknownImportOption(name);
    if (values.has(name)) throw sqlErrors.duplicateImportOption(name);
    if (!option.accepts(value)) throw sqlErrors.invalidImportOption(name);
    if (option.use === 'unsupported') throw sqlErrors.unsupportedImportOption(name, 'Shoal');
    if (option.use === 'csv' && format !== 'csv') throw sqlErrors.unsupportedImportOption(name, 'non-CSV format');
    if (option.use === 'parquet' && format !== 'parquet') throw sqlErrors.unsupportedImportOption(name, 'CSV format');
    if (option.use === 'tuning') {
      const run = new StatementRun(session, [], 'other', false, 0);
      warnOfIgnored(run, { what: name, instead: 'the import has no such setting' });
    }
    values.set(name, value);
  }
  const text = (name: string): string | undefined => values.get(name) as string | undefined;
  const nullText = text('fields_defined_null_by');
  const fileList = text('stream_files');
  if (fileList !== undefined && !isStream) throw sqlErrors.unsupportedImportOption('stream_files', 'a named file');
  return {
    ...statement,
    format: format === 'csv' ? 'data' : 'parquet',
    file: isStream ? STREAM_NAME : file,
    charset: text('character_set'),
    fields: {
      ...fields,
      fieldsTerminatedBy: text('fields_terminated_by') ?? fields.fieldsTerminatedBy,
      fieldsEnclosedBy: text('fields_enclosed_by') ?? fields.fieldsEnclosedBy,
      fieldsEscapedBy: text('fields_escaped_by'),
      linesTerminatedBy: text('lines_terminated_by'),
    },
    ignoreLines: Number(values.get('skip_rows') ?? 0),
    nullField: nullText === undefined ? undefined : textToBinary(nullText),
    newColumns: text('create_table'),
    nullOutOfRange: values.has('null_out_of_range'),
    streamFiles: fileList === undefined ? undefined : parseStreamFiles(fileList),
  };
}
