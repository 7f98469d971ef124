/**
 * The fenced lease that gives a background job to one server: a DDL job, a row expiry job, a replication channel, an
 * event, the upload of the binlog, or the filling of a new table.
 *
 * The lease is stored in the job's own record, in the fields that earlier releases use for the job's owner. It lasts as
 * long as its owner is a registered gateway, so it needs no renewal of its own. A server acquires it by writing the record
 * with a new epoch. The holder checks the epoch in every transaction that writes the record, so a former holder's
 * transaction either sees the new epoch or has a write conflict.
 */

import { physicalMsOf } from '../../../base/index.ts';
import type { Transaction } from '../../../tikv-lite/index.ts';
import { gatewayKey } from './gateway-records.ts';

export interface JobLease {
  /** The id of the holder's gateway. */
  readonly owner: string;
  /** Differs with each acquisition. Earlier releases leave it out, or keep the one that they found. */
  readonly epoch?: string | undefined;
  /** If present, the lease ends at this TSO time instead, so that a live holder loses it when it stops renewing it. */
  readonly untilMs?: number | undefined;
}

/** Returns whether `stored` is still the lease `own`. */
export function isSameLease(stored: JobLease | undefined, own: JobLease): boolean {
  return stored?.owner === own.owner && stored.epoch === own.epoch;
}

/** Returns an epoch that fences every earlier holder, if `transaction` commits. */
export function newFencingToken({ startTs }: Transaction): string {
  return String(startTs);
}

export interface JobLeases {
  /** The name of this server in the leases that it holds. */
  readonly owner: string;
  /**
   * Returns a new lease, which the caller must store in `transaction`, or undefined if another server holds `found`. It
   * replaces a lease of this server too, so call it only for a job that is not running here.
   */
  acquire(
    transaction: Transaction,
    found: JobLease | undefined,
  ): Promise<{ readonly owner: string; readonly epoch: string } | undefined>;
}

/** On a single server, every other owner is an earlier run of that server. */
export function localJobLeases(owner: string): JobLeases {
  return { owner, acquire: async (transaction) => ({ owner, epoch: newFencingToken(transaction) }) };
}

export function clusterJobLeases(owner: string): JobLeases {
  return {
    owner,
    acquire: async (transaction, found) =>
      found !== undefined && found.owner !== owner && (await isHeld(transaction, found))
        ? undefined
        : { owner, epoch: newFencingToken(transaction) },
  };
}

async function isHeld(transaction: Transaction, { owner, untilMs }: JobLease): Promise<boolean> {
  if (untilMs !== undefined) return untilMs > physicalMsOf(transaction.startTs);
  return (await transaction.get(gatewayKey(owner))) !== undefined;
}
