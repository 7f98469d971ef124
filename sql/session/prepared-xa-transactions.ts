/**
 * Branches of distributed transactions behind XA PREPARE. They are the server's, not their session's: any session may end one,
 * also after the one that prepared it has left. They end with the process.
 */

import { sqlErrors } from '../../engine/index.ts';
import type { XaStatement } from '../../parser/index.ts';
import type { Transaction } from '../../tikv-lite/index.ts';
import { MAX_PREPARED_BRANCHES } from './limits.ts';

export type Xid = NonNullable<XaStatement['xid']>;

/** One that its session is still busy with. */
export interface Branch {
  readonly xid: Xid;
  phase: 'active' | 'idle' | 'prepared';
}

export interface PreparedBranch {
  readonly xid: Xid;
  /** Undefined where nothing was read or written. */
  readonly transaction: Transaction | undefined;
}

export function nameOf({ formatId, gtrid, bqual }: Xid): string {
  return `${formatId}:${gtrid.length}:${gtrid}${bqual}`;
}

/** What no two branches may share, whatever their formats. */
function claimOf(xid: Xid): string {
  return nameOf({ ...xid, formatId: 0 });
}

export class PreparedBranches {
  readonly #branches = new Map<string, PreparedBranch>();
  /** Of all that are known, prepared or not: no two may have the same. */
  readonly #names = new Set<string>();

  get all(): Iterable<PreparedBranch> {
    return this.#branches.values();
  }

  /** Throws 1440. */
  begin(xid: Xid): void {
    const name = claimOf(xid);
    if (this.#names.has(name)) throw sqlErrors.xaerDupid();
    this.#names.add(name);
  }

  /** It is over. */
  forget(xid: Xid): void {
    this.#names.delete(claimOf(xid));
  }

  has(xid: Xid): boolean {
    return this.#branches.has(nameOf(xid));
  }

  /** Throws 1401 where there are too many. */
  checkRoom(): void {
    if (this.#branches.size >= MAX_PREPARED_BRANCHES) throw sqlErrors.xaerRmerr();
  }

  add(branch: PreparedBranch): void {
    this.#branches.set(nameOf(branch.xid), branch);
  }

  /** For the session that ends it. Throws 1397. */
  take(xid: Xid): PreparedBranch {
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
