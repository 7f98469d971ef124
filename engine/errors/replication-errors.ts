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
  binlogFormatInTransaction: () => error(1679, 'HY000', 'Cannot modify @@session.binlog_format inside a transaction'),
  onlyRowEventsInBinlogStatement: (event: string) =>
    error(
      1730,
      'HY000',
      `Only Format_description_log_event and row events are allowed in BINLOG statements (but ${event} was provided)`,
    ),
  malformedGtidSet: (text: string) => error(1772, 'HY000', `Malformed GTID set specification '${cut(text, 200)}'.`),
  malformedGtidSetEncoding: () => error(1773, 'HY000', 'Malformed GTID set encoding.'),
  gtidTagDenied: () =>
    error(
      6038,
      'HY000',
      'Access denied; you need the TRANSACTION_GTID_TAG and at least one of the: SYSTEM_VARIABLES_ADMIN, SESSION_VARIABLES_ADMIN or REPLICATION_APPLIER privilege(s) for this operation',
    ),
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
  replicaChannelWasRunning: (name: string) =>
    error(3083, 'HY000', `Replication thread(s) for channel '${name}' are already runnning.`),
  replicaChannelMustStop: (name: string) =>
    error(
      3081,
      'HY000',
      `This operation cannot be performed with running replication threads; run STOP REPLICA FOR CHANNEL '${name}' first`,
    ),
  replicaReceiverMustStop: (name: string) =>
    error(
      3021,
      'HY000',
      `This operation cannot be performed with a running replica io thread; run STOP REPLICA IO_THREAD FOR CHANNEL '${name}' first.`,
    ),
  replicaApplierMustStop: (name: string) =>
    error(
      3085,
      'HY000',
      `This operation cannot be performed with a running replica sql thread; run STOP REPLICA SQL_THREAD FOR CHANNEL '${name}' first.`,
    ),
  replicaHasSeveralChannels: () =>
    error(3079, 'HY000', 'Multiple channels exist on the replica. Please provide channel name as an argument.'),
  tooManyReplicaChannels: () => error(3080, 'HY000', 'Maximum number of replication channels allowed exceeded.'),
  wrongReplicaChannelName: () =>
    error(3076, 'HY000', "Couldn't create channel: Channel name is either invalid or too long."),
  badReplicaUntil: () =>
    error(1277, 'HY000', 'Incorrect parameter or combination of parameters for START REPLICA UNTIL'),
  positionWithAutoPosition: () =>
    error(
      1776,
      'HY000',
      'Parameters SOURCE_LOG_FILE, SOURCE_LOG_POS, RELAY_LOG_FILE and RELAY_LOG_POS cannot be set when SOURCE_AUTO_POSITION is active.',
    ),
  heartbeatOutOfRange: (maximum: number) =>
    error(
      1624,
      'HY000',
      `The requested value for the heartbeat period is either negative or exceeds the maximum allowed (${maximum} seconds).`,
    ),
  invalidWildTableFilter: () =>
    error(
      3067,
      'HY000',
      "Supplied filter list contains a value which is not in the required format 'db_pattern.table_pattern'",
    ),
  /** An error that the source has sent, or one of MySQL's client errors about the connection to it. */
  sourceConnection: (errno: number, message: string) => error(errno, 'HY000', cut(message, 512)),
  sourceRefusedDump: (reason: string) =>
    error(13114, 'HY000', `Got fatal error 1236 from source when reading data from binary log: '${reason}'`),
  replicaFatal: (reason: string) => error(13117, 'HY000', `Fatal error: ${reason}`),
  sourceIncident: (message: string) =>
    error(13119, 'HY000', `The incident LOST_EVENTS occurred on the source. Message: ${cut(message, 255)}`),
  sourceCommandFailed: (command: string, { errno, message }: SqlError) =>
    error(13120, 'HY000', `Source command ${command} failed: ${message} (Errno: ${errno})`),
  unreadableSourceEvent: (reason: string) => error(13121, 'HY000', `Relay log read failure: ${reason}`),
  unsupportedSourceEvent: (what: string) => error(13121, 'HY000', `Shoal cannot apply ${what}`),
  statementLeavesSelection: (inside: string, outside: string) =>
    error(13121, 'HY000', `The statement involves both ${inside}, which is replicated, and ${outside}, which is not`),
  damagedSourceEvent: (file: string, position: number, reason: string) =>
    error(
      13122,
      'HY000',
      `Relay log write failure: could not queue event from source near '${file}' position ${position}: ${reason}. Check the file with mysqlbinlog --verify-binlog-checksum, then run START REPLICA.`,
    ),
  sourceLogsStatements: (what: string) =>
    error(
      13117,
      'HY000',
      `The source logged ${what} in statement format, and Shoal applies only row format. Set binlog_format = ROW on the source and in its sessions`,
    ),
  resetMasterToValueOutOfRange: (value: string, maximum: number) =>
    error(
      3567,
      'HY000',
      `The requested value '${value}' for the next binary log index is out of range. Please use a value between '1' and '${maximum}'.`,
    ),
};
