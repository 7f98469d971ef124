/**
 * The services that follow the cluster's records under a gateway's lease. `GatewayLease` gives them what each poll has
 * read, and writes what they acknowledge into the gateway's record.
 */

import type { Ts } from '../../../base/index.ts';
import type { GatewayRecord, LockRecord, SchemaRecords } from './gateway-records.ts';
import type { GatewayRpc } from './gateway-rpc.ts';

export interface SchemaFollower {
  /** The version that new statements are planned with. */
  readonly version: number;
  /** Loads the newest schema. */
  catchUp(): Promise<unknown>;
  /** See `GatewayRecord.olderWrites`. */
  olderWrites(): Readonly<Record<string, number>>;
  /** Returns a new timestamp if the schema is unchanged at it. Otherwise it loads the new schema. */
  tsOfLoadedSchema(): Promise<Ts | undefined>;
}

export interface SettingsFollower {
  /** Begins to load the settings in the background if they have changed. */
  follow(records: SchemaRecords): void;
  acknowledged(): Pick<GatewayRecord, 'accountsVersion' | 'settingsVersion'>;
  noteLeaseConfirmed(): void;
}

/** A kind of lock that each gateway takes locally on behalf of the others. */
export interface LockFollower {
  /** Whether this gateway holds or requests such a lock itself. */
  readonly hasOwn: boolean;
  /** Returns the names of the other gateways' locks that have been granted here. */
  acknowledged(): readonly string[];
  /** Releases the local locks that are held for other gateways. */
  releaseAll(): void;
}

export interface ClaimFollower extends LockFollower {
  /** Whether a change is running under a claim. A new registration waits for it, because it does not carry claims over. */
  readonly isChanging: boolean;
  /** Locks the tables that other gateways have newly claimed. */
  lockClaimed(records: SchemaRecords): void;
  /** Unlocks the tables that are no longer claimed. */
  unlockUnclaimed(records: SchemaRecords): void;
  /** Deletes the stored claims of this gateway that no statement uses. */
  deleteStale(records: SchemaRecords): Promise<void>;
}

export interface ExplicitLockFollower extends LockFollower {
  /** The locks that the gateway's record must list. Every change makes a new array. */
  readonly own: readonly LockRecord[] | undefined;
  /** Whether another gateway holds or requests a lock. */
  readonly hasRemote: boolean;
  /** Requests the locks that other gateways newly list, and releases those that they no longer list. */
  follow(records: SchemaRecords): void;
  /** Forgets this gateway's own locks, which have ended with its registration. */
  dropOwn(): void;
}

export interface LeaseFollowers {
  readonly schema: SchemaFollower;
  readonly settings: SettingsFollower;
  readonly claims: ClaimFollower;
  readonly explicitLocks: ExplicitLockFollower;
  readonly rpc: Pick<GatewayRpc, 'handleRequests'>;
}
