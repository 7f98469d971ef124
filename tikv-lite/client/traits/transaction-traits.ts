/** The traits that only a transaction needs: the implementations of its locks. */

import type { ClientContext } from '../client-context.ts';
import type { LockOwner, SharedKeyLocks } from '../locks/key-locks.ts';
import type { RangeLocks } from '../locks/range-locks.ts';
import type { ForeignKeyCheckDependencies, ForeignKeyChecks } from '../tikv-locks/references.ts';
import type { StoreTraits } from './store-traits.ts';

export interface TransactionTraits extends StoreTraits {
  openRangeLocks(owner: LockOwner): RangeLocks;
  /** Absent if range locks serve as shared locks. */
  readonly openSharedKeyLocks?: (owner: LockOwner) => SharedKeyLocks;
  /** Absent if locks protect foreign keys. */
  readonly openForeignKeyChecks?: (dependencies: ForeignKeyCheckDependencies) => ForeignKeyChecks;
}

export interface TransactionContext extends ClientContext {
  readonly traits: TransactionTraits;
}
