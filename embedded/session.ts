/** The application's handle of a separate connection. */

import type { Result, Session } from './api.ts';
import type { Connection } from './backend.ts';
import { type Query, Statements } from './statements.ts';

export class SessionHandle extends Statements implements Session {
  readonly #connection: Connection;

  constructor(connection: Connection) {
    super();
    this.#connection = connection;
  }

  runQuery<Row>(query: Query): Promise<Result<Row>> {
    return this.#connection.runQuery(query);
  }

  runScript(script: string | Uint8Array): Promise<void> {
    return this.#connection.runScript(script);
  }

  close(): Promise<void> {
    return this.#connection.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
