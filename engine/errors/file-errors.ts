/**
 * MySQL's errors for file access by statements, ordered by error number. They are part of `sqlErrors`. Those below 1000
 * come from MySQL's system library and include the operating system's error.
 */

import { generalError, SqlError } from './sql-error.ts';

export interface SystemFailure {
  readonly errno: number;
  readonly reason: string;
}

function osFailureError(number: number, message: string, { errno, reason }: SystemFailure): SqlError {
  return generalError(number, `${message} (OS errno ${errno} - ${reason})`);
}

export const fileErrors = {
  cannotCreateFile: (path: string, cause: SystemFailure) =>
    osFailureError(1, `Can't create/write to file '${path}'`, cause),
  cannotReadFile: (path: string, cause: SystemFailure) => osFailureError(2, `Error reading file '${path}'`, cause),
  cannotWriteFile: (path: string, cause: SystemFailure) => osFailureError(3, `Error writing file '${path}'`, cause),
  cannotGetStat: (path: string, cause: SystemFailure) => osFailureError(13, `Can't get stat of '${path}'`, cause),
  fileNotFound: (path: string, cause: SystemFailure) => osFailureError(29, `File '${path}' not found`, cause),
  notParquet: (file: string, reason: string) =>
    generalError(1105, `File '${file}' cannot be read as Parquet: ${reason}`),
  parquetFieldWithoutColumn: (field: string, table: string) =>
    new SqlError(
      1054,
      '42S22',
      `The Parquet file has a field '${field}', but table '${table}' has no such column; to skip the field, give a column list with a user variable in its place`,
    ),
  parquetFieldChanged: (field: string, change: string) => generalError(1105, `Parquet field '${field}': ${change}`),
  incompleteStream: () => generalError(1105, "The client's data ended without the end marker; no rows were imported"),
  wrongFieldTerminators: () =>
    new SqlError(1083, '42000', 'Field separator argument is not what is expected; check the manual'),
  blobsAndNoTerminated: () =>
    new SqlError(1084, '42000', "You can't use fixed rowlength with BLOBs; please use 'fields terminated by'"),
  textFileNotReadable: (path: string) =>
    generalError(1085, `The file '${path}' must be in the database directory or be readable by all`),
  fileExists: (path: string) => generalError(1086, `File '${path}' already exists`),
  parquetValueOutOfRange: (value: string, field: string, row: number, file: string) =>
    new SqlError(
      1264,
      '22003',
      `Out of range value '${value}' for Parquet field '${field}' at row ${row} of file '${file}'; use a text column, or store NULL with IMPORT INTO ... WITH null_out_of_range or LOAD DATA ... IGNORE`,
    ),
  dateNotForParquet: (value: string, column: string, row: number) =>
    new SqlError(
      1292,
      '22007',
      `Parquet cannot hold the date '${value}' of column '${column}' at row ${row}; export a query that casts the column to CHAR, or use CSV`,
    ),
  loadFromFixedSizeRowsToVar: () => generalError(1409, "Can't load value from file with fixed size rows to variable"),
  ambiguousFieldTerminator: () =>
    generalError(
      1475,
      'First character of the FIELDS TERMINATED string is ambiguous; please use non-optional and non-empty FIELDS ENCLOSED BY',
    ),
  nonAsciiSeparators: () => generalError(1638, 'Non-ASCII separator arguments are not fully supported'),
  // TiDB's errors for IMPORT INTO.
  unsupportedImportFormat: (format: string) =>
    generalError(
      8157,
      `The FORMAT '${format}' is not supported; IMPORT INTO reads 'csv' and 'parquet', and the command shoal import also reads JSON and xlsx`,
    ),
  unknownImportOption: (name: string) => generalError(8163, `Unknown option ${name}`),
  invalidImportOption: (name: string) => generalError(8164, `Invalid option value for ${name}`),
  duplicateImportOption: (name: string) => generalError(8165, `Option ${name} specified more than once`),
  unsupportedImportOption: (name: string, where: string) =>
    generalError(8166, `Unsupported option ${name} for ${where}`),
};
