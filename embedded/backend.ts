/**
 * What the `Shoal` class needs of a running database. The database runs in this process (`local-backend.ts`), or in
 * whichever browser tab currently leads (`tabs/`).
 */

import type { Duplex } from 'node:stream';
import type { PortableState } from '../sql/index.ts';
import type { MemoryEngine } from '../tikv-lite/index.ts';
import type { Result } from './api.ts';
import type { Change, ChangeToken, TableChange, TableChangesOptions } from './change-events.ts';
import type { PlainRequest, PlainResponse } from './fetch.ts';
import type { Query } from './statements.ts';

/** The state of a connection between statements. That of a closed connection is the last one that it had. */
export interface ConnectionState {
  /** The database that was selected last. It may have been dropped since. */
  readonly database: string | undefined;
  /** That database is still selected, and exists. */
  readonly hasDatabase: boolean;
  /** The number of transactions with writes that it has committed. */
  readonly commits: number;
  /** What a new connection can take over, such as LAST_INSERT_ID(). A leader with an earlier version sends none. */
  readonly portable?: PortableState;
  /** What a new connection would still lack. */
  readonly holds: 'nothing' | 'settings' | 'transaction';
}

/** A session of the SQL layer, which runs statements one at a time. */
export interface Connection {
  /** True after `close`, KILL, an injected fault, or the loss of the leading tab. */
  readonly isClosed: boolean;
  /** Resolves when the connection is closed, for whatever reason. */
  readonly closed: Promise<void>;
  readonly state: ConnectionState;
  runQuery<Row>(query: Query): Promise<Result<Row>>;
  runScript(script: string | Uint8Array): Promise<void>;
  /** Starts a transaction. If the server rolls it back, all statements until `reset` repeat that error. */
  beginTransaction(): Promise<void>;
  /**
   * Runs a query. Each later call first waits for a commit that may have changed the result. The connection must run
   * nothing else.
   */
  runLiveQuery<Row>(query: Query): Promise<Result<Row>>;
  /** Resets the session state, so that the connection can be reused. */
  reset(): Promise<void>;
  /** Stops the running statement, refuses the waiting ones, and rolls back. */
  close(): Promise<void>;
}

export interface ChangeSource {
  /** The position at which every stream of this source starts. */
  readonly from: ChangeToken;
  /** The stream ends when the database is closed or reset, or when `stop` resolves. */
  stream(stop?: Promise<void>): AsyncGenerator<Change | TableChange>;
}

export interface Backend {
  /** The connection has no database if this one does not exist. It continues with `portable`, except for its database. */
  connect(database: string | undefined, portable?: PortableState): Promise<Connection>;
  createDatabaseIfMissing(name: string): Promise<void>;
  changes(options: Partial<TableChangesOptions>): Promise<ChangeSource>;
  fetch(request: PlainRequest): Promise<PlainResponse>;
  /** Serves the MySQL protocol on a stream. With `ownerPassword`, a client can log in as a root that has no password. */
  accept(client: Duplex, isUnixSocket: boolean, ownerPassword?: string): void;
  /** Returns an in-memory copy of the current contents. */
  copy(): Promise<MemoryEngine>;
  /** Replaces the contents, and closes all connections. It does not modify `data`. */
  reset(data: MemoryEngine): Promise<void>;
  close(): Promise<void>;
}
