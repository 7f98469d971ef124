/** The errors and warnings of FLASHBACK. Where TiDB has the same error, it has TiDB's number. */

import { error, generalError, type SqlError } from './sql-error.ts';

const RESTORE_FROM_BACKUP_HINT = 'Restore it from a backup';

export const recoveryErrors = {
  /** `denial` is the error that the account would have got at the earlier time. */
  deniedAtThatTime: ({ errno, sqlState, message }: SqlError) =>
    error(errno, sqlState, `${message} at the requested time. Reading the past needs the privilege both now and then`),
  routineChangedSince: (routine: string) =>
    error(
      1370,
      '42000',
      `Routine '${routine}' cannot read the requested time with its definer's privileges, because it was not defined the same way then`,
    ),
  notInRecycleBin: (what: 'dropped/truncated table' | 'dropped database', name: string) =>
    generalError(
      1105,
      `Can't find ${what} '${name}' within tidb_gc_life_time. See information_schema.RECYCLE_BIN, or restore it from a backup`,
    ),
  beyondGcLifeTime: (table: string) =>
    generalError(
      8055,
      `Cannot flash back table '${table}': the time is older than tidb_gc_life_time. ${RESTORE_FROM_BACKUP_HINT}`,
    ),
  restoreOntoTable: (table: string) =>
    error(1050, '42S01', `Table '${table}' already exists. Use RESTORE TABLE ... AS with another name`),
  restoreOntoDatabase: (database: string) =>
    generalError(
      1007,
      `Can't create database '${database}'; database exists. Use RESTORE DATABASE ... AS with another name, or RESTORE TABLE`,
    ),
  flashbackOntoTable: (table: string) =>
    error(1050, '42S01', `Table '${table}' already exists. Use FLASHBACK TABLE ... TO with another name`),
  flashbackOntoDatabase: (database: string) =>
    generalError(
      1007,
      `Can't create database '${database}'; database exists. Use FLASHBACK DATABASE ... TO with another name`,
    ),
  tableAbsentAtTime: (table: string) =>
    error(
      1146,
      '42S02',
      `Table '${table}' doesn't exist at the requested time. Choose a time at which it had this name`,
    ),
  definitionChangedSince: (table: string, part: string) =>
    generalError(
      1412,
      `Cannot flash back table '${table}': its ${part} changed after that time. Copy the rows with INSERT ... SELECT ... AS OF TIMESTAMP`,
    ),
  /** A warning about a part that FLASHBACK changes or leaves out. */
  recoveredDifferently: (message: string) => generalError(1105, message),
  viewLoggedAsPlaceholder: (database: string, view: string) =>
    generalError(
      1356,
      `View '${database}.${view}' is invalid, so the binlog has a placeholder for it. Repair it with CREATE OR REPLACE VIEW`,
    ),
};
