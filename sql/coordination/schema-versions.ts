/** The waits that keep the schemas of all servers within one version of each other, as online DDL requires. */

import type { ValueOrPromise } from '../../base/index.ts';

export interface SchemaVersions {
  /** Loads the schema changes of other servers. It returns undefined at once if there are no other servers. */
  catchUp(): Promise<unknown> | undefined;
  /** Resolves when every other server works with `version` or a later one, or has lost its lease. */
  untilLoaded(version: number): ValueOrPromise<void>;
  /**
   * Resolves when every other server has loaded `version` or later and has no open transaction that wrote the table under
   * an older version. `keepWaiting` is called periodically and can abort the wait by throwing.
   */
  untilOldWritersEnd(tableId: number, version: number, keepWaiting: () => ValueOrPromise<void>): ValueOrPromise<void>;
}

export const LOCAL_SCHEMA_VERSIONS: SchemaVersions = {
  catchUp: () => undefined,
  untilLoaded: () => undefined,
  untilOldWritersEnd: () => undefined,
};
