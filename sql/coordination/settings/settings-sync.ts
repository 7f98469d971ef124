/** Keeps a server's copies of the stored settings current: accounts, global variables, resource groups and others. */

import type { ValueOrPromise } from '../../../base/index.ts';

export interface SettingsSync {
  /** `loadAll` must read the newest settings. It runs now, and again after each change on another server. */
  start(loadAll: (version: number) => Promise<void>): Promise<void>;
  /**
   * Returns whether the settings are known, without a request, to include every completed change. Reads pass a margin of
   * 0, so that they continue without PD for as long as the schema lease allows.
   */
  areCurrent(marginMs?: number): boolean;
  /** Resolves when the settings include every change that completed before the call. Rejects with TransactionError. */
  confirm(): ValueOrPromise<void>;
  /** Like `confirm`, but never rejects, and waits only at the beginning of an outage. */
  delayCommand(): Promise<unknown> | undefined;
  /** Resolves when the other servers have loaded every change that is committed. */
  publish(): ValueOrPromise<void>;
  /** Returns a version of the accounts that includes every completed change, or undefined if only a store can tell. */
  leasedAccountsVersion(): string | undefined;
  /** Resolves when every other server knows of the committed changes of accounts, or has lost its lease. */
  untilAccountsLoaded(): ValueOrPromise<void>;
  close(): ValueOrPromise<void>;
}

/** A single server makes all changes itself, so its copies are always current. */
export const LOCAL_SETTINGS: SettingsSync = {
  start: (loadAll) => loadAll(0),
  areCurrent: () => true,
  confirm: () => undefined,
  delayCommand: () => undefined,
  publish: () => undefined,
  leasedAccountsVersion: () => undefined,
  untilAccountsLoaded: () => undefined,
  close: () => undefined,
};
