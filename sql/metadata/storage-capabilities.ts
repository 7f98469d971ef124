/**
 * The differences between Shoal's stores and TiKV that concern the SQL layer, which asks for a capability and never for
 * the kind of storage. Locking and pushdown are not listed: `Transaction.ranges` and `Storage.coprocessor` describe them.
 */

export interface StorageCapabilities {
  /** PD serves Shoal's own requests, such as those for the feature version and the columnar nodes. */
  readonly hasPdExtensions: boolean;
  /** A range can be destroyed while requests for it are under way (see `Storage.destroyRange`). */
  readonly destroysBusyRanges: boolean;
  /** Garbage collection proceeds past the locks of a prepared XA transaction. */
  readonly collectsPastPrepared: boolean;
  /** What `Transaction.ranges.areLocked` will say, for EXPLAIN, which has no transaction. */
  readonly locksRanges: boolean;
  /** A bulk write can be ingested instead of being committed as a transaction. */
  readonly ingests: boolean;
  /** OPTIMIZE TABLE can make the stores compact a range. */
  readonly compactsOnRequest: boolean;
  /** A store's status includes the totals of its regions, so they need not be summed. */
  readonly reportsStoreTotals: boolean;
  /** A login may rely on the schema lease to know that the accounts are current, instead of asking a store. */
  readonly leasesAccounts: boolean;
  /** How long a login waits for the current accounts. Those loaded last might admit one that has been dropped since. */
  readonly accountsWaitMs: number;
}

const SHOAL_CAPABILITIES: StorageCapabilities = {
  hasPdExtensions: true,
  destroysBusyRanges: true,
  collectsPastPrepared: true,
  locksRanges: true,
  ingests: true,
  compactsOnRequest: true,
  reportsStoreTotals: false,
  leasesAccounts: true,
  // This is longer than a failover, and shorter than the 10 seconds after which most drivers give up on a login.
  accountsWaitMs: 8000,
};

const TIKV_CAPABILITIES: StorageCapabilities = {
  hasPdExtensions: false,
  destroysBusyRanges: false,
  collectsPastPrepared: false,
  locksRanges: false,
  ingests: false,
  compactsOnRequest: false,
  reportsStoreTotals: true,
  leasesAccounts: false,
  // TiKV elects a leader after 10 to 20 seconds. A login waits for that, although some drivers give up first.
  accountsWaitMs: 30_000,
};

/** Accepts a storage, or the view of its cluster. */
export function capabilitiesOf(storage: { readonly isTikv?: boolean | undefined }): StorageCapabilities {
  return storage.isTikv === true ? TIKV_CAPABILITIES : SHOAL_CAPABILITIES;
}
