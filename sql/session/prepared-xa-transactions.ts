/**
 * The registry of prepared XA transactions. They belong to the server, so any session can commit or roll back one, even
 * after the preparing session has disconnected. They do not survive the process.
 */

import { sqlErrors } from '../../engine/index.ts';
import type { XaStatement } from '../../parser/index.ts';
import type { Transaction } from '../../tikv-lite/index.ts';
import { MAX_PREPARED_XA_TRANSACTIONS } from './limits.ts';

export type Xid = NonNullable<XaStatement['xid']>;

/** An XA transaction that is still attached to its session. */
export interface Branch {
  readonly xid: Xid;
  phase: 'active' | 'idle' | 'prepared';
}

export interface PreparedXaTransaction {
  readonly xid: Xid;
  /** Undefined if nothing was read or written. */
  readonly transaction: Transaction | undefined;
}

export function nameOf({ formatId, gtrid, bqual }: Xid): string {
  return `${formatId}:${gtrid.length}:${gtrid}${bqual}`;
}

/** Returns the part of an XID that must be unique, which excludes the format id. */
function claimOf(xid: Xid): string {
  return nameOf({ ...xid, formatId: 0 });
}

export class PreparedXaTransactions {
  readonly #branches = new Map<string, PreparedXaTransaction>();
  /** The XIDs of all XA transactions, prepared or not, for the uniqueness check. */
  readonly #names = new Set<string>();

  get all(): Iterable<PreparedXaTransaction> {
    return this.#branches.values();
  }

  /** Throws 1440. */
  begin(xid: Xid): void {
    const name = claimOf(xid);
    if (this.#names.has(name)) throw sqlErrors.xaerDupid();
    this.#names.add(name);
  }

  /** Releases the XID of a finished transaction. */
  forget(xid: Xid): void {
    this.#names.delete(claimOf(xid));
  }

  has(xid: Xid): boolean {
    return this.#branches.has(nameOf(xid));
  }

  /** Throws error 1401 if there are too many prepared transactions. */
  checkRoom(): void {
    if (this.#branches.size >= MAX_PREPARED_XA_TRANSACTIONS) throw sqlErrors.xaerRmerr();
  }

  add(branch: PreparedXaTransaction): void {
    this.#branches.set(nameOf(branch.xid), branch);
  }

  /** Removes a prepared transaction so that a session can finish it. Throws error 1397. */
  take(xid: Xid): PreparedXaTransaction {
    const name = nameOf(xid);
    const branch = this.#branches.get(name);
    if (branch === undefined) throw sqlErrors.xaerNota();
    this.#branches.delete(name);
    this.forget(xid);
    return branch;
  }

  async close(): Promise<void> {
    const branches = [...this.#branches.values()];
    this.#branches.clear();
    for (const { transaction } of branches) await transaction?.rollback();
  }
}
