/**
 * One period in which a gateway is registered and holds the schema lease. It ends when other gateways evict the gateway,
 * because it was too slow to renew the lease.
 *
 * A transaction commits under the registration in which it began, or under a successor that has taken it over. A
 * successor does that only if nothing happened in between that would have waited for the gateway's transactions.
 */

import type { Ts } from '../../../base/index.ts';
import { type CommitTsUpperBound, TransactionError } from '../../../tikv-lite/index.ts';
import type { SchemaRecords } from './gateway-records.ts';

/** The schema lease has expired, although the schema is not known to have changed. Clients get error 8027. */
export class SchemaLeaseError extends TransactionError {}

export function leaseRenewalError(cause?: string): SchemaLeaseError {
  return new SchemaLeaseError(
    'unavailable',
    `it could not be renewed in time${cause === undefined ? '' : `: ${cause}`}`,
  );
}

export function locksLostError(): SchemaLeaseError {
  return new SchemaLeaseError('schema-changed', 'the locks that this gateway held were released');
}

export class GatewayRegistration implements CommitTsUpperBound {
  readonly registeredTs: Ts;
  allowedUntil: Ts = 1n as Ts;
  isLost = false;
  /** The end of the lease on this machine's monotonic clock. */
  runsUntilMs = Number.NEGATIVE_INFINITY;
  /** The newest schema version that the gateway has acknowledged under this registration. */
  schemaVersion = 0;
  /** Once the gateway has registered again: the registration that took over the transactions, or why they fail. */
  outcome: GatewayRegistration | TransactionError | undefined;
  readonly #renewLease: (registration: GatewayRegistration, commitTs: Ts) => Promise<void>;

  constructor(registeredTs: Ts, renew: (registration: GatewayRegistration, commitTs: Ts) => Promise<void>) {
    this.registeredTs = registeredTs;
    this.#renewLease = renew;
  }

  allow(commitTs: Ts): Promise<void> {
    return this.#renewLease(this, commitTs);
  }

  /** Returns whether its transactions may commit at `commitTs` now. Throws if they never may. */
  allowsCommitAt(commitTs: Ts): boolean {
    let newest: GatewayRegistration = this;
    while (newest.outcome instanceof GatewayRegistration) newest = newest.outcome;
    if (newest.outcome !== undefined) throw newest.outcome;
    return !newest.isLost && commitTs <= newest.allowedUntil;
  }

  /**
   * Returns why its transactions cannot continue, given the records as read after the gateway registered again.
   * `hasOlderWrites`: one of them wrote under an earlier schema version, which an index backfill must wait for.
   */
  whyCannotContinue(
    { schemaVersion, claims, gateways }: SchemaRecords,
    hasOlderWrites: boolean,
  ): TransactionError | undefined {
    if (schemaVersion !== this.schemaVersion || hasOlderWrites)
      return new TransactionError('schema-changed', 'the schema changed while the schema lease was expired');
    if (claims.length > 0 || [...gateways.values()].some(({ locks = [] }) => locks.length > 0))
      return new SchemaLeaseError('schema-changed', 'another gateway has locked tables in the meantime');
    return undefined;
  }
}
