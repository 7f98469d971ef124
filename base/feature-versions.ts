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
 * No process below `BASELINE_FEATURE_VERSION` runs beside this release (`retired-processes.ts`), so the features up to
 * that version need no check and are not listed.
 */

export const FEATURES = {
  /** The binlog has event format 9, whose statements quote the names that MySQL 8.4 or 9 reserves. */
  'quoted-new-keywords': 31,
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
  /** A table copy ingests its rows, and the gateway that takes its job over starts it again in other key ranges. */
  'ingested-copies': 31,
  /** A node may have further gateways, its SQL threads, which do not report as processes of their own. */
  'node-threads': 31,
} as const;

export type Feature = keyof typeof FEATURES;

/** The version that this release announces. */
export const NEWEST_FEATURE_VERSION: number = Math.max(...Object.values(FEATURES));

/** The version of Shoal 0.19.0, the oldest that may run beside this release. Older data is raised to it when it is opened. */
export const BASELINE_FEATURE_VERSION = 30;

/** The oldest format of binlog events that this release writes. Earlier ones are only read and served. */
export const BASELINE_EVENT_FORMAT = 8;

/** Returns the newest event format that a feature version allows. */
export function eventFormatAt(version: number): number {
  return hasFeature(version, 'quoted-new-keywords') ? 9 : BASELINE_EVENT_FORMAT;
}

export const NEWEST_EVENT_FORMAT: number = eventFormatAt(NEWEST_FEATURE_VERSION);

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
