/** The public API of the `sql` layer. */

export { quoteIdentifier } from '../parser/index.ts';
export type { ApplierFilter, LoggedStatement } from './background/replica/applier-filter.ts';
export { ApplyFailure } from './background/replica/apply-failure.ts';
export { applyLog, type BinlogToApply } from './background/replica/apply-log.ts';
export type { ColumnarSettings } from './columnar/columnar-replicas.ts';
export { ColumnarNode } from './columnar/nodes/columnar-node.ts';
export type { FragmentRequest, NodeTransport } from './columnar/nodes/node-links.ts';
export { withColumnarNodeList } from './columnar/nodes/node-list.ts';
export type { NodeStatus } from './columnar/nodes/node-status.ts';
export type { SequenceHandler, SequencerLink } from './coordination/ids/sequencer-link.ts';
export { adoptBaselineVersion } from './coordination/membership/baseline-version.ts';
export { readActiveVersion } from './coordination/membership/feature-record.ts';
export { gatewayRecords, type SequencerEndpoint } from './coordination/membership/gateway-records.ts';
export type { JobLease, JobLeases } from './coordination/membership/job-lease.ts';
export { generatedKeyOf } from './execution/ddl/compatibility/generated-key.ts';
export { addedPrimaryKeyParts } from './execution/ddl/compatibility/logged-primary-key.ts';
export {
  restoreCluster,
  restoredMetadataRanges,
  whyClusterNotEmpty,
} from './execution/ddl/recovery/restored-cluster.ts';
export { showCreateTable } from './execution/ddl/show-create.ts';
export { READS_TEMPORARY_TABLES_FLAG } from './execution/ddl/statement-job.ts';
export { maySeeJobError } from './infoschema/job-rows.ts';
export { decodeRecord, encodeRecord } from './metadata/json-records.ts';
export { accountsVersionKey, parseSchemaKey, type SchemaKey } from './metadata/meta-keys.ts';
export { inTransaction } from './metadata/metadata-transaction.ts';
export { pagesOf, scanAll, scanLatest } from './metadata/range-scans.ts';
export { BACKUP_JOB_PREFIX, backupCredentialsKey, copiedRanges } from './metadata/uncopied-ranges.ts';
export { migrateRecords } from './migrations/migrations.ts';
export type { MigrationStatus } from './migrations/table-migrator.ts';
export { openNodeThread } from './node-deployment.ts';
export { ColumnarUnavailableError, deserializeError, serializeError } from './offload/failure.ts';
export type { HelperSettings } from './offload/helper-pool.ts';
export type { FragmentStream } from './offload/parts.ts';
export { openSql, type SqlLayer, type SqlOptions } from './open-sql.ts';
export { isCondition } from './planning/binder/expression-text.ts';
export {
  type HttpClient,
  type HttpExchange,
  type HttpHeaders,
  IDEMPOTENCY_HEADER,
  RequestError,
} from './protocol/http/exchange.ts';
export { HttpEndpoint, type HttpForwarder, type StatementRequest } from './protocol/http/http-endpoint.ts';
export {
  isForwardedFromPlainHttp,
  isFromOwner,
  isProxied,
  isReadableOnNetwork,
  peerAddressOf,
} from './protocol/http/request-route.ts';
export { httpTimeZoneOf } from './protocol/http/session-pool.ts';
export type { ClientProcess } from './protocol/mysql/auth/admission.ts';
export { generateRsaPrivateKey } from './protocol/mysql/auth/authenticator.ts';
export {
  areCredentialsStillValid,
  belongToOtherUser,
  checkPlainPassword,
  type VerifiedCredentials,
} from './protocol/mysql/auth/plain-password.ts';
export {
  directClientHost,
  type HttpProxies,
  proxiedClientHost,
  TrustedProxies,
} from './protocol/mysql/client-origin.ts';
export { isLoopbackAddress } from './protocol/mysql/ip-address.ts';
export { boundBytes, boundText } from './protocol/mysql/messages/bound-parameters.ts';
export { shellFormatterOf } from './protocol/mysql/messages/shown-values.ts';
export { MySqlServer } from './protocol/mysql/mysql-server.ts';
export { QueryStatistics } from './protocol/mysql/query-statistics.ts';
export {
  type CertificateRequest,
  makeCertificate,
  makeServerCertificate,
} from './protocol/mysql/server-certificate.ts';
export type { MySqlServerOptions, ProxyProtocolOptions, TlsCredentials } from './protocol/mysql/server-options.ts';
export type {
  BoundParameter,
  ConnectionControl,
  PortableState,
  ResultWriter,
  ReusableSession,
  SessionFactory,
  SqlSession,
} from './protocol/mysql/session-port.ts';
export { hasNoBackslashEscapes } from './protocol/mysql/session-port.ts';
export {
  BackedUpSchema,
  dataRanges,
  rangesOfObjects,
  schemaKeyRanges,
  selectObjectsByName,
} from './schema/catalog/backed-up-schema.ts';
export {
  type BinlogFork,
  type BinlogMetadataRecord,
  type BinlogSettings,
  type BinlogStart,
  binlogBeginTs,
  binlogMetadataKey,
  binlogMetadataRange,
  binlogMetadataRangeOf,
  binlogRotationKey,
  binlogSettingsKey,
  binlogStartKey,
  type DdlMetadataRecord,
  DEFAULT_EXPIRY_SECONDS,
  DEFAULT_SLOT_RETENTION_BYTES,
  decodeBinlogMetadata,
  decodeBinlogSettings,
  decodeBinlogStart,
  encodeBinlogMetadata,
  encodeBinlogRecord,
  hasRetiredEventFormat,
  isRowImageKey,
  MARIADB_LOG,
  metadataPositionOfKey,
  type QueryMetadataRecord,
  type RecoveredRowsRecord,
  type SecondaryBinlog,
  type XaMetadataRecord,
} from './schema/catalog/binlog-records.ts';
export { BACKUP_SLOT_KEY, type BinlogSlot, readRetainingSlots } from './schema/catalog/binlog-slots.ts';
export { databasesAt } from './schema/catalog/catalog.ts';
export { allTables, CatalogSnapshot } from './schema/catalog/catalog-snapshot.ts';
export type { BinlogRewrite, DdlJob } from './schema/catalog/ddl-job.ts';
export {
  CLIENT_COLLATION,
  readInternedSettings,
  type SessionSettings,
  settingsIdOfKey,
} from './schema/catalog/interned-settings.ts';
export { skipLostIds } from './schema/catalog/lost-ids.ts';
export { decodeDatabase, decodeTable, encodeTable } from './schema/catalog/meta-json.ts';
export {
  disableTtl,
  persistedSettingKeyRanges,
  restoreSettings,
  resumeEvents,
  suspendEvents,
} from './schema/catalog/restored-schema.ts';
export { sideLogUuid } from './schema/catalog/side-logs.ts';
export { hasShoalData, hasTidbData } from './schema/catalog/tidb-data.ts';
export {
  endUnloggedPeriod,
  readUnloggedPeriods,
  recordUnloggedCommits,
  type UnloggedPeriod,
} from './schema/catalog/unlogged-changes.ts';
export {
  addPolicies,
  changeDefinitions,
  definitionRanges,
  definitionVersionRanges,
} from './schema/catalog/unlogged-definitions.ts';
export type { CatalogDatabase } from './schema/catalog/versions/databases.ts';
export { currentContents } from './schema/current-contents.ts';
export { maySeeLockedObject, maySeeStatementSamples } from './schema/privilege/system-tables.ts';
export { ScanProgress } from './schema/statistics/scan-progress.ts';
export { hasTimeZoneDependentRules } from './schema/table/zone-dependence.ts';
export { type SkewedPeriod, whyTimeIsUnreliable } from './session/cluster/clock-history.ts';
export { ClockSkew } from './session/cluster/clock-skew.ts';
export type { ClusterMembers, DetailRequest, LoadMetric, MemberReport } from './session/cluster/cluster-members.ts';
export type { HttpPeer, HttpPeers } from './session/cluster/gateway-group.ts';
export { type Blocker, type LockWait, lockWaits } from './session/cluster/lock-waits.ts';
export type { ClientSession } from './session/dispatch/client-session.ts';
export { NO_CLIENT, openInternalSession, type ResultRow, resultOf } from './session/dispatch/internal-session.ts';
export type { SessionLayerOptions } from './session/dispatch/open-server-context.ts';
export { SqlSessionFactory } from './session/dispatch/session-factory.ts';
export {
  disableAutocommit,
  recordReads,
  type SessionStatus,
  sessionStatusOf,
} from './session/dispatch/session-status.ts';
export { MAX_SUMMARY_SAMPLE_CHARACTERS } from './session/monitoring/limits.ts';
export { tablesById } from './session/monitoring/locks/lock-text.ts';
export type { TransactionReport } from './session/monitoring/locks/transaction-reports.ts';
export { transactionTag } from './session/monitoring/process-list.ts';
export type { StatementSummary } from './session/monitoring/statement-summaries.ts';
export type { BinlogDumpReader } from './session/replication/binlog-reader.ts';
export { relayRange } from './session/replication/channels/relay-records.ts';
export { filterStatementText } from './session/replication/selection/selected-statement.ts';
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
} from './session/replication/selection/selection.ts';
export { renewServerUuid, serverUuid } from './session/replication/server-uuid.ts';
export { CapturingWriter } from './session/state/capture.ts';
export { clusterLockReports } from './session/state/cluster-transactions.ts';
export type { ClientTls, ServerContext } from './session/state/server-context.ts';
export { serverVersion, versionIdOf } from './session/variables/announced-version.ts';
export { localeNumber } from './session/variables/locales.ts';
export { parseSqlMode, sqlModeFromNumber, sqlModeNumber } from './session/variables/sql-mode.ts';
export { requireVariable } from './session/variables/variable-definition.ts';
export { abandonsTransaction } from './statement/abandoned-transaction.ts';
export type {
  BackupContents,
  BackupGapKind,
  BackupOptions,
  BackupRecord,
  BackupSchedule,
  Backups,
  LogBackupOptions,
  LogBackupStatus,
  ObjectName,
  ObjectRestoreOptions,
  PurgeOptions,
  RestorablePeriod,
  RestoredTableMapping,
  RestoreOptions,
  TargetOptions,
} from './statement/backups.ts';
export { BACKUP_GAP_TEXTS, RESTORE_LOCK } from './statement/backups.ts';
export type {
  BinaryLog,
  DumpClient,
  DumpRequest,
  LogFile,
  LogPosition,
  LogStatus,
  ShowBinlogEventsRow,
} from './statement/binary-log.ts';
export {
  BINLOG_DIFFERS,
  BINLOG_HISTORY_LOST,
  BINLOG_PREFIX_DIFFERS,
  BINLOG_STALLED_TEXT,
  BINLOG_UNWRITABLE,
} from './statement/binary-log.ts';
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
export type { StatementAccess } from './statement/statement-access.ts';
export { TransferMemory } from './statement/transfer-memory.ts';
export { ThreadDeployment } from './thread-deployment.ts';
