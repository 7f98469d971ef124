/**
 * The ordered table of feature versions, after the format major versions of Pebble.
 *
 * A feature is anything that a process of an earlier release would misread or damage: a kind of record, a Raft command,
 * a message. Every process announces the newest version that it supports. A cluster has one active version, which is
 * raised only when all of its processes support the new one, and is never lowered. A process that does not support the
 * active version refuses to open the data or to join the cluster.
 *
 * To add a feature, append it with the next number. Check that it is active before writing or sending it, and accept it
 * at all times, because processes learn of a new active version at different moments.
 *
 * No process below `BASELINE_FEATURE_VERSION` runs beside this release, so the features up to that version need no check
 * and are not listed. The exception is the binlog, which keeps its event format until a binlog node raises it.
 */

/** The features that change the binlog's events. Each version in this part of the table begins an event format. */
const BINLOG_FEATURES = {
  /** Events are those of MySQL 9.7. Before, BEGIN had no session settings, and XA transactions looked like ordinary ones. */
  'mysql-events': 3,
  'logged-programs': 4,
  'logged-partitions': 6,
  /** Partial row images, and XA transactions that are rolled back after XA PREPARE. */
  'written-columns': 7,
  /** DDL is normalized for MySQL replicas, and non-transactional tables get separate statements. */
  'normalized-statements': 9,
  /** One commit may hold several replicated transactions, and replicated DDL keeps its text and server id. */
  'logged-channels': 16,
  /** Objects that FLASHBACK or RESTORE brings back are logged with their rows. */
  'logged-recovery': 16,
  'tagged-gtids': 18,
  /** Gateways record which changes result from foreign key actions, and no row image is empty. */
  'recorded-cascades': 18,
  /** A TABLE_MAP says whether its table has a generated invisible primary key. */
  'logged-generated-keys': 18,
  /** Rows and replicated DDL are logged with the time zone on which they depend, and DDL with the stopword setting. */
  'logged-time-zones': 18,
  /** Statements quote the names that MySQL 8.4 or 9 reserves. */
  'quoted-new-keywords': 31,
} as const;

export const FEATURES = {
  ...BINLOG_FEATURES,
  /** REPLICATE_SELECTION and `binlog_replica_selections`. */
  'replication-selections': 18,
  /** The active version is stored in the cluster and in every data directory. */
  'stored-feature-version': 19,
  /** Every call names its cluster, so stores refuse Raft messages that do not. */
  'cluster-id-headers': 19,
  /** The Raft commands with which stores compare the replicas of a region. */
  'consistency-check': 20,
  /** On TiKV, a transaction that removes a parent row checks for new children at its commit, so they need not lock it. */
  'validated-references': 21,
  /** On TiKV, order records are stored beside the rows (format 2), which binlog nodes and columnar nodes must know. */
  'order-records-beside-rows': 21,
  /** The call with which OPTIMIZE TABLE has stores compact key ranges. */
  'manual-compaction': 22,
  /** Processes may be nodes, which run all roles on one port. */
  nodes: 23,
  /** Scans can lock, prewrites can check ranges in any region that their store leads, and commits can be reserved. */
  'combined-range-requests': 23,
  /** A change of accounts waits until all gateways know of it, so that logins need not ask a store. */
  'leased-accounts': 23,
  /** VECTOR columns with a dimension, and vector indexes. */
  vectors: 24,
  /** Indexes that span all partitions of a table, and online schema changes of partitioned tables. */
  'global-indexes': 24,
  /** A VECTOR column records whether it returns text or packed floats. */
  'vector-formats': 25,
  /** New partitioned tables compare PAD SPACE strings with their bounds as SQL does, instead of in key order. */
  'padded-keys': 26,
  /** Columns in gbk_chinese_ci and gb18030_chinese_ci have their keys in pinyin order. */
  'pinyin-collations': 26,
  /** The binlog extends a global primary key by the partition columns. */
  'extended-logged-keys': 26,
  /** A column definition may name its VECTOR FORMAT, and SHOW CREATE TABLE prints it. */
  'declared-vector-formats': 26,
  /** Transactions in a cluster commit binlog notes of format 2. */
  'notes-beside-rows': 27,
  /** A lock request may carry write intents for other regions of its store. */
  'attached-intents': 27,
  /** Global variables are stored, and gateways load them under their lease. */
  'stored-globals': 27,
  /** After an unsafe recovery, the binlog forks and continues under a new server UUID. */
  'history-forks': 27,
  /** AUTO_INCREMENT values come from a sequencer, unless the table asks for ranges. */
  'ordered-ids': 27,
  /** A transaction under GTID_NEXT stores a claim of its GTID. */
  'claimed-gtids': 27,
  /** Statements that wait for table locks publish their place in the queue. */
  'lock-tickets': 27,
  /** Stores serve ReadIndexes, with which a node reads its own followers. */
  'local-reads': 27,
  /** Stores serve LockFreeRanges, with which garbage collection skips idle regions. */
  'lock-free-ranges': 27,
  /** The change feed reads large transactions from their locks, and may repeat those changes after its initial scan. */
  'changes-from-locks': 27,
  /** The binlog backup has a replication slot and may have a schedule, and backups are compressed. */
  'managed-backups': 28,
  /** Schema diffs name the moved tables and the changed programs. */
  'schema-load-hints': 28,
  /** Replication channels store the events that they have received and not applied. */
  'relay-logs': 28,
  /** Gateways list their metadata locks for each other. */
  'metadata-lock-reports': 28,
  /** ALTER DATABASE … READ ONLY is stored and enforced. */
  'read-only-databases': 28,
  /** A foreign key is enforced but hidden while a DDL job validates it. */
  'online-foreign-keys': 28,
  /** The binlog follows an ALTER TABLE with updates of the rows whose values a replica cannot compute. */
  'logged-row-updates': 28,
  /** Global indexes may have entries of removed partitions, which readers and writers ignore. */
  'leftover-entries': 28,
  /** The bodies of procedures and events may have RETURNING clauses. */
  'returning-in-programs': 29,
  /** Equal strings have equal keys (key format 2). */
  'collation-keys': 30,
  /** Columns in the Japanese and Chinese 0900 collations have their keys in the order of their language. */
  'east-asian-collations': 30,
  /** A table that moves to another database keeps the keys of its id counters. */
  'fixed-counter-keys': 30,
  /** On TiKV, gateways get AUTO_INCREMENT values from the gateway that owns the counter, instead of taking it over. */
  'gateway-sequencers': 30,
  /** The binlog backup writes each object once, and its records list its gaps. */
  'write-once-backups': 30,
  /** Leader leases grow with the election timeout, for which a restarted member withholds its vote. */
  'long-leases': 30,
  /** The TTL of a prepared transaction leaves room for the mark of commit priority. */
  'prepared-priority': 30,
  /** Binlog nodes compare their files by checksums, and one that differs stops serving. */
  'binlog-checksums': 30,
  /** Backups and restores are stored as jobs of the cluster. */
  'backup-jobs': 31,
  /** Requests name the locks that their transaction holds, and fail if one was lost. XA PREPARE stores range locks. */
  'held-lock-checks': 31,
  /** Only confirmed copies of the binlog have a vote when binlog nodes differ. */
  'confirmed-binlogs': 31,
  /** Every gateway computes generated columns with revision 2 of the functions. */
  'revised-functions': 31,
  /** Gateways send each other their statement summaries and ANALYZE jobs, and kills that have a condition. */
  'gateway-monitoring': 31,
  /** The grants of an account are stored in records of their own. */
  'grant-records': 31,
} as const;

export type Feature = keyof typeof FEATURES;

/** The version that this release announces. */
export const NEWEST_FEATURE_VERSION: number = Math.max(...Object.values(FEATURES));

/**
 * The version of Shoal 0.8.0. It is the oldest that may run beside this release (`retired-processes.ts`), and the active
 * version of all data that has none stored, whichever release wrote it.
 */
export const BASELINE_FEATURE_VERSION = 17;

export type BinlogFeature = keyof typeof BINLOG_FEATURES;

const EVENT_FORMAT_VERSIONS: readonly number[] = [...new Set(Object.values(BINLOG_FEATURES))];

/** Returns the newest event format that a feature version allows. Logs that record no format have format 1. */
export function eventFormatAt(version: number): number {
  return EVENT_FORMAT_VERSIONS.findLastIndex((first) => first <= version) + 2;
}

export const NEWEST_EVENT_FORMAT: number = eventFormatAt(NEWEST_FEATURE_VERSION);

/** Returns whether a binlog in this event format has the feature. Undefined stands for format 1. */
export function formatHas(eventFormat: number | undefined, feature: BinlogFeature): boolean {
  return (eventFormat ?? 1) >= EVENT_FORMAT_VERSIONS.indexOf(BINLOG_FEATURES[feature]) + 2;
}

export interface ActiveFeatures {
  has(feature: Feature): boolean;
}

/** A process of a cluster, and the newest feature version that it supports. */
export interface ProcessVersion {
  /** The role and the address or id, for messages. */
  readonly process: string;
  readonly version: number;
}

export function hasFeature(version: number, feature: Feature): boolean {
  return version >= FEATURES[feature];
}

export function featuresAt(version: number): ActiveFeatures {
  return { has: (feature) => hasFeature(version, feature) };
}

export function withoutFeatures(features: ActiveFeatures, ...hidden: readonly Feature[]): ActiveFeatures {
  return { has: (feature) => !hidden.includes(feature) && features.has(feature) };
}

/** Returns the newest version that this process and all of `others` support. */
export function commonVersion(others: readonly ProcessVersion[]): number {
  return others.reduce((lowest, { version }) => Math.min(lowest, version), NEWEST_FEATURE_VERSION);
}

/** Returns why this release must refuse `subject`, which has the active version `version`, or undefined if it need not. */
export function whyTooNew(subject: string, version: number | undefined): string | undefined {
  if (version === undefined || version <= NEWEST_FEATURE_VERSION) return undefined;
  return (
    `${subject} has feature version ${version}, but this release of Shoal supports only versions up to ` +
    `${NEWEST_FEATURE_VERSION}; start a newer release`
  );
}
