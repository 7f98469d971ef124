/** Assigns global variables on all servers. `cluster-globals.ts` has the implementation for a cluster. */

import type { ValueOrPromise } from '../../../base/index.ts';
import type { Datum } from '../../../engine/index.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { inTransaction, type TransactionWriter } from '../../metadata/metadata-transaction.ts';
import type { LoggedSession } from '../monitoring/logs/logged-session.ts';
import { withLinkedGlobals } from '../variables/global-value.ts';
import { requireVariable, type VariableDefinition } from '../variables/variable-definition.ts';

export interface SharedGlobals {
  /** Prepares the values for a starting server. Call it before `SettingsSync.start`. */
  join(): ValueOrPromise<void>;
  /** Applies the values that other servers have assigned, unless it has done so at this version of the settings. */
  load(version: number): ValueOrPromise<void>;
  /** Resolves when every server has the values. `persist` is committed together with them. */
  set(
    values: readonly (readonly [string, Datum])[],
    persist?: TransactionWriter,
    author?: LoggedSession,
  ): Promise<void>;
}

export interface SharedGlobalsOptions {
  readonly storage: Storage;
  /** The values with which this server has started. */
  readonly persisted: ReadonlyMap<string, Datum>;
  /** Changes this server's copy. Undefined stands for the default. */
  apply(definition: VariableDefinition, value: Datum | undefined): void;
  /** Must be called after `apply`. `author` is the session that made the change, if it is on this server. */
  noteChange(author: LoggedSession | undefined): void;
}

/** A single server keeps the values that are not persisted only in memory. */
export function localGlobals({ storage, apply, noteChange }: SharedGlobalsOptions): SharedGlobals {
  return {
    join: () => undefined,
    load: () => undefined,
    set: async (values, persist, author) => {
      if (persist !== undefined) await inTransaction(storage, persist);
      for (const [name, value] of withLinkedGlobals(values)) apply(requireVariable(name), value);
      noteChange(author);
    },
  };
}
