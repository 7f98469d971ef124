/** The public API of the `sql` layer. */

export { quoteIdentifier } from '../parser/index.ts';
export type { ApplierFilter, LoggedStatement, SelectedStatement } from './background/replica/applier-filter.ts';
export { ApplyFailure } from './background/replica/apply-failure.ts';
export { type AppliedLog, applyLog } from './background/replica/apply-log.ts';
export { BackedUpSchema, dataRanges, definitionRanges, rangesOfObjects } from './catalog/backed-up-schema.ts';
export {
  type BinlogNote,
  type BinlogSettings,
  type BinlogStart,
  binlogNoteKey,
  binlogNotes,
  binlogNotesOf,
  binlogRotationKey,
  binlogSettingsKey,
  binlogStartKey,
  CASCADE_FORMAT,
  CHANNEL_FORMAT,
  DEFAULT_EXPIRY_SECONDS,
  DEFAULT_SLOT_BYTES,
  type DefinitionNote,
  decodeBinlogNote,
  decodeBinlogSettings,
  decodeBinlogStart,
  EVENT_FORMAT,
  EXACT_FORMAT,
  encodeBinlogNote,
  encodeBinlogRecord,
  GENERATED_KEY_FORMAT,
  isBinlogImage,
  MARIADB_LOG,
  type PlacedNote,
  PROGRAM_FORMAT,
  placeOfBinlogNote,
  REPLICA_FORMAT,
  type RowsNote,
  type SideLog,
  type TextNote,
  WRITES_FORMAT,
  type XaNote,
  ZONE_FORMAT,
} from './catalog/binlog-records.ts';
export { type BinlogSlot, readSlots } from './catalog/binlog-slots.ts';
export { databasesAt } from './catalog/catalog.ts';
export { type CatalogDatabase, CatalogSnapshot } from './catalog/catalog-snapshot.ts';
export { type DdlJob, decodeJob, type LoggedForm } from './catalog/ddl-job.ts';
export { readActiveVersion } from './catalog/feature-record.ts';
export {
  CLIENT_COLLATION,
  decodeSessionKind,
  readSessionKinds,
  type SessionSettings,
  sessionKindOfKey,
} from './catalog/interned-settings.ts';
export type { JobLease, JobLeases } from './catalog/job-lease.ts';
export { decodeDatabase, decodeTable } from './catalog/meta-json.ts';
export { definitionOf, type SchemaKey } from './catalog/meta-keys.ts';
export { inTransaction } from './catalog/metadata-transaction.ts';
export {
  disableTtl,
  isSchemaKey,
  lastIdIn,
  reserveTables,
  restoreSchema,
  restoreSettings,
  resumeEvents,
  settingRanges,
  suspendEvents,
  tableNameIn,
  whyNotEmpty,
} from './catalog/restored-schema.ts';
export { gatewayRecords } from './catalog/schema-records.ts';
export { hasShoalData, hasTidbData } from './catalog/tidb-data.ts';
export type { VirtualSchema, VirtualTable } from './catalog/virtual-schema.ts';
export { type ClockHistory, type SkewedPeriod, whyTimeIsUnreliable } from './cluster/clock-history.ts';
export { ClockSkew, MAX_SKEW_MS } from './cluster/clock-skew.ts';
export type { ClusterMembers, DetailRequest, LoadMetric, MemberReport } from './cluster/cluster-members.ts';
export type { ColumnarSettings } from './columnar/columnar-replicas.ts';
export { ColumnarNode } from './columnar/nodes/columnar-node.ts';
export type { NodeLinks, PartRequest } from './columnar/nodes/node-links.ts';
export { withColumnarNodeList } from './columnar/nodes/node-list.ts';
export type { NodeStatus } from './columnar/nodes/node-status.ts';
export { generatedKeyOf } from './ddl/compatibility/generated-key.ts';
export { showCreateTable } from './ddl/show-create.ts';
export { OWN_TABLES } from './ddl/statement-job.ts';
export type { ClientSession } from './dispatch/client-session.ts';
export { NO_CLIENT, openInternalSession, type ResultRow, resultOf } from './dispatch/internal-session.ts';
export type { SessionLayerOptions } from './dispatch/open-server-context.ts';
export { SqlSessionFactory } from './dispatch/session-factory.ts';
export { lockText, tablesById } from './monitoring/locks/lock-text.ts';
export type { TransactionReport } from './monitoring/locks/transaction-reports.ts';
export { ColumnsUnavailable, packFailure, unpackFailure } from './offload/failure.ts';
export type { HelperSettings } from './offload/helper-pool.ts';
export type { Offload } from './offload/offload.ts';
export type { PartStream } from './offload/parts.ts';
export { openSql, type SqlLayer, type SqlOptions } from './open-sql.ts';
export type { AccountCredentials } from './privilege/account-store.ts';
export type { LogReader } from './replication/binlog-reader.ts';
export { channelRange } from './replication/channels/channel-records.ts';
export { selectedText } from './replication/selection/selected-statement.ts';
export {
  isInternalAccount,
  isSystemDatabase,
  MIGRATION_DATABASE,
  parseReplicaSelections,
  type Selection,
  selectsAccount,
  selectsDatabase,
  selectsObject,
  selectsPrivileges,
} from './replication/selection/selection.ts';
export { serverUuid } from './replication/server-uuid.ts';
export type { Share as ResourceShare } from './resource-groups/share.ts';
export { makePasswordKey } from './server/auth/authenticator.ts';
export { hashCachingSha2Password } from './server/auth/caching-sha2-password.ts';
export { hashNativePassword } from './server/auth/native-password.ts';
export {
  type Admission,
  checkPlainPassword,
  isStillAdmitted,
  type PlainCredentials,
} from './server/auth/plain-password.ts';
export { MySqlServer } from './server/mysql-server.ts';
export { boundBytes, boundText } from './server/protocol/bound-parameters.ts';
export { QueryStatistics } from './server/query-statistics.ts';
export { type CertificateRequest, makeCertificate, makeServerCertificate } from './server/server-certificate.ts';
export type { MySqlServerOptions, ProxyProtocolOptions, TlsCredentials } from './server/server-options.ts';
export type {
  BoundParameter,
  ConnectionControl,
  ConnectionIdentity,
  ResultWriter,
  SessionFactory,
  SqlSession,
} from './server/session-port.ts';
export { hasNoBackslashEscapes } from './server/session-port.ts';
export { CapturingWriter } from './session/capture.ts';
export { clusterTransactions } from './session/cluster-transactions.ts';
export type { ServerContext } from './session/server-context.ts';
export type {
  BackupOptions,
  BackupRecord,
  Backups,
  LogBackupStatus,
  ObjectName,
  ObjectRestoreOptions,
  RestoreOptions,
  TableCopy,
} from './statement/backups.ts';
export { RESTORE_LOCK } from './statement/backups.ts';
export type {
  BinaryLog,
  DumpClient,
  DumpRequest,
  LogEventLine,
  LogFile,
  LogPosition,
  LogStatus,
} from './statement/binary-log.ts';
export { BINLOG_HISTORY_LOST, BINLOG_IS_HELD_UP } from './statement/binary-log.ts';
export type { BatchedTransaction } from './statement/binlog-metadata.ts';
export type { ColumnMatch, EventDecoder, JsonPatch, ReplayedRow, ReplayedRows } from './statement/event-decoder.ts';
export type { OkResult, ResultColumn } from './statement/result.ts';
export type {
  SourceChunk,
  SourceDefaults,
  SourceServer,
  SourceStep,
  SourceTransaction,
  StreamDecoder,
  TransactionEnd,
} from './statement/source-stream.ts';
export { hasZoneDependentRules } from './table/zone-dependence.ts';
export { type MysqlVersion, serverVersion, versionIdOf } from './variables/announced-version.ts';
export { localeNumber } from './variables/locales.ts';
export { parseSqlMode, sqlModeFromNumber, sqlModeNumber } from './variables/sql-mode.ts';
