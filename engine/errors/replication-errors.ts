/** MySQL's errors about the binary log and replication. They are part of `sqlErrors`. */

import { clip, generalError, type SqlError } from './sql-error.ts';

export const replicationErrors = {
  /** A warning that carries the number of the error which a MySQL replica would raise. */
  replicasCannotFollow: ({ errno, message }: SqlError) =>
    generalError(errno, `MySQL replicas cannot follow this statement: ${message}`),
  binlogEncryptionKeyMissing: () =>
    generalError(3794, 'Unable to recover binlog encryption master key, please check if keyring is loaded.'),
  badSlave: () =>
    generalError(
      1200,
      'The server is not configured as replica; fix in config file or with CHANGE REPLICATION SOURCE TO',
    ),
  /** The error that ends a binlog dump. Clients recognize the cause by its text. */
  sourceFatalErrorReadingBinlog: (reason: string) => generalError(1236, clip(reason, 511)),
  unknownTargetBinlog: () => generalError(1373, 'Target log not found in binlog index'),
  noBinaryLogging: () => generalError(1381, 'You are not using binary logging'),
  binlogLoggingImpossible: (reason: string) => generalError(1598, `Binary logging not possible. Message: ${reason}`),
  noFormatDescriptionBeforeBinlogStatement: (event: string) =>
    generalError(
      1609,
      `The BINLOG statement of type \`${event}\` was not preceded by a format description BINLOG statement.`,
    ),
  binlogFormatInTransaction: () => generalError(1679, 'Cannot modify @@session.binlog_format inside a transaction'),
  onlyRowEventsInBinlogStatement: (event: string) =>
    generalError(
      1730,
      `Only Format_description_log_event and row events are allowed in BINLOG statements (but ${event} was provided)`,
    ),
  malformedGtidSet: (text: string) => generalError(1772, `Malformed GTID set specification '${clip(text, 200)}'.`),
  malformedGtidSetEncoding: () => generalError(1773, 'Malformed GTID set encoding.'),
  gtidTagDenied: () =>
    generalError(
      6038,
      'Access denied; you need the TRANSACTION_GTID_TAG and at least one of the: SYSTEM_VARIABLES_ADMIN, SESSION_VARIABLES_ADMIN or REPLICATION_APPLIER privilege(s) for this operation',
    ),
  malformedGtid: (text: string) => generalError(1774, `Malformed GTID specification '${clip(text, 200)}'.`),
  cannotSetGtidNextToAnonymous: () =>
    generalError(1782, '@@SESSION.GTID_NEXT cannot be set to ANONYMOUS when @@GLOBAL.GTID_MODE = ON.'),
  cannotSetGtidNextWhileOwning: (gtid: string) =>
    generalError(
      1790,
      `@@SESSION.GTID_NEXT cannot be changed by a client that owns a GTID. The client owns ${gtid}. Ownership is released on COMMIT or ROLLBACK.`,
    ),
  warnPurgeLogIsActive: (path: string) =>
    generalError(1868, `file ${path} was not purged because it is the active log file.`),
  slaveChannelDoesNotExist: (name: string) => generalError(3074, `Replica channel '${name}' does not exist.`),
  slaveChannelWasNotRunning: (name: string) =>
    generalError(3084, `Replication thread(s) for channel '${name}' are already stopped.`),
  replicaChannelWasRunning: (name: string) =>
    generalError(3083, `Replication thread(s) for channel '${name}' are already runnning.`),
  replicaChannelMustStop: (name: string) =>
    generalError(
      3081,
      `This operation cannot be performed with running replication threads; run STOP REPLICA FOR CHANNEL '${name}' first`,
    ),
  replicaReceiverMustStop: (name: string) =>
    generalError(
      3021,
      `This operation cannot be performed with a running replica io thread; run STOP REPLICA IO_THREAD FOR CHANNEL '${name}' first.`,
    ),
  replicaApplierMustStop: (name: string) =>
    generalError(
      3085,
      `This operation cannot be performed with a running replica sql thread; run STOP REPLICA SQL_THREAD FOR CHANNEL '${name}' first.`,
    ),
  replicaHasSeveralChannels: () =>
    generalError(3079, 'Multiple channels exist on the replica. Please provide channel name as an argument.'),
  tooManyReplicaChannels: () => generalError(3080, 'Maximum number of replication channels allowed exceeded.'),
  wrongReplicaChannelName: () =>
    generalError(3076, "Couldn't create channel: Channel name is either invalid or too long."),
  badReplicaUntil: () => generalError(1277, 'Incorrect parameter or combination of parameters for START REPLICA UNTIL'),
  positionWithAutoPosition: () =>
    generalError(
      1776,
      'Parameters SOURCE_LOG_FILE, SOURCE_LOG_POS, RELAY_LOG_FILE and RELAY_LOG_POS cannot be set when SOURCE_AUTO_POSITION is active.',
    ),
  heartbeatOutOfRange: (maximum: number) =>
    generalError(
      1624,
      `The requested value for the heartbeat period is either negative or exceeds the maximum allowed (${maximum} seconds).`,
    ),
  invalidWildTableFilter: () =>
    generalError(
      3067,
      "Supplied filter list contains a value which is not in the required format 'db_pattern.table_pattern'",
    ),
  /** An error that the source has sent, or one of MySQL's client errors about the connection to it. */
  sourceConnection: (errno: number, message: string) => generalError(errno, clip(message, 512)),
  sourceRefusedDump: (reason: string) =>
    generalError(13114, `Got fatal error 1236 from source when reading data from binary log: '${reason}'`),
  replicaFatal: (reason: string) => generalError(13117, `Fatal error: ${reason}`),
  sourceIncident: (message: string) =>
    generalError(13119, `The incident LOST_EVENTS occurred on the source. Message: ${clip(message, 255)}`),
  sourceCommandFailed: (command: string, { errno, message }: SqlError) =>
    generalError(13120, `Source command ${command} failed: ${message} (Errno: ${errno})`),
  unreadableSourceEvent: (reason: string) => generalError(13121, `Relay log read failure: ${reason}`),
  unsupportedSourceEvent: (what: string) => generalError(13121, `Shoal cannot apply ${what}`),
  statementLeavesSelection: (inside: string, outside: string) =>
    generalError(13121, `The statement involves both ${inside}, which is replicated, and ${outside}, which is not`),
  damagedSourceEvent: (file: string, position: number, reason: string) =>
    generalError(
      13122,
      `Relay log write failure: could not queue event from source near '${file}' position ${position}: ${reason}. Check the file with mysqlbinlog --verify-binlog-checksum, then run START REPLICA.`,
    ),
  sourceLogsStatements: (what: string) =>
    generalError(
      13117,
      `The source logged ${what} in statement format, and Shoal applies only row format. Set binlog_format = ROW on the source and in its sessions`,
    ),
  resetMasterToValueOutOfRange: (value: string, maximum: number) =>
    generalError(
      3567,
      `The requested value '${value}' for the next binary log index is out of range. Please use a value between '1' and '${maximum}'.`,
    ),
};
