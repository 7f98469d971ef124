/** MySQL's errors about the binary log and replication. They are part of `sqlErrors`. */

import { cut, error, type SqlError } from './sql-error.ts';

export const replicationErrors = {
  /** A warning that carries the number of the error which a MySQL replica would raise. */
  replicasCannotFollow: ({ errno, message }: SqlError) =>
    error(errno, 'HY000', `MySQL replicas cannot follow this statement: ${message}`),
  binlogEncryptionKeyMissing: () =>
    error(3794, 'HY000', 'Unable to recover binlog encryption master key, please check if keyring is loaded.'),
  badSlave: () =>
    error(
      1200,
      'HY000',
      'The server is not configured as replica; fix in config file or with CHANGE REPLICATION SOURCE TO',
    ),
  /** The error that ends a binlog dump. Clients recognize the cause by its text. */
  sourceFatalErrorReadingBinlog: (reason: string) => error(1236, 'HY000', cut(reason, 511)),
  unknownTargetBinlog: () => error(1373, 'HY000', 'Target log not found in binlog index'),
  noBinaryLogging: () => error(1381, 'HY000', 'You are not using binary logging'),
  binlogLoggingImpossible: (reason: string) => error(1598, 'HY000', `Binary logging not possible. Message: ${reason}`),
  noFormatDescriptionBeforeBinlogStatement: (event: string) =>
    error(
      1609,
      'HY000',
      `The BINLOG statement of type \`${event}\` was not preceded by a format description BINLOG statement.`,
    ),
  logPurgeNoFile: (name: string) => error(1612, 'HY000', `Being purged log ${name} was not found`),
  binlogFormatInTransaction: () => error(1679, 'HY000', 'Cannot modify @@session.binlog_format inside a transaction'),
  onlyRowEventsInBinlogStatement: (event: string) =>
    error(
      1730,
      'HY000',
      `Only Format_description_log_event and row events are allowed in BINLOG statements (but ${event} was provided)`,
    ),
  malformedGtidSet: (text: string) => error(1772, 'HY000', `Malformed GTID set specification '${cut(text, 200)}'.`),
  malformedGtidSetEncoding: () => error(1773, 'HY000', 'Malformed GTID set encoding.'),
  malformedGtid: (text: string) => error(1774, 'HY000', `Malformed GTID specification '${cut(text, 200)}'.`),
  cannotSetGtidNextToAnonymous: () =>
    error(1782, 'HY000', '@@SESSION.GTID_NEXT cannot be set to ANONYMOUS when @@GLOBAL.GTID_MODE = ON.'),
  cannotSetGtidNextWhileOwning: (gtid: string) =>
    error(
      1790,
      'HY000',
      `@@SESSION.GTID_NEXT cannot be changed by a client that owns a GTID. The client owns ${gtid}. Ownership is released on COMMIT or ROLLBACK.`,
    ),
  warnPurgeLogIsActive: (path: string) =>
    error(1868, 'HY000', `file ${path} was not purged because it is the active log file.`),
  slaveChannelDoesNotExist: (name: string) => error(3074, 'HY000', `Replica channel '${name}' does not exist.`),
  slaveChannelWasNotRunning: (name: string) =>
    error(3084, 'HY000', `Replication thread(s) for channel '${name}' are already stopped.`),
  resetMasterToValueOutOfRange: (value: string, maximum: number) =>
    error(
      3567,
      'HY000',
      `The requested value '${value}' for the next binary log index is out of range. Please use a value between '1' and '${maximum}'.`,
    ),
};
