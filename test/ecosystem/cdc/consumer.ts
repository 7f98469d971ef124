/** The interface of a CDC consumer under test: how it is started, and the copy of the data that it maintains. */

import type { Connection } from 'mysql2/promise';
import type { Needs } from '../tools.ts';

/** The word with which the names of all followed databases begin. */
export const FOLLOWED = 'followed';

export interface Source {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password: string;
  /** Whether it is Shoal, and thus has the tables of workload/extension-tables.sql. */
  readonly hasExtensions: boolean;
  /** Where the log ended before the first row was written. */
  readonly start: LogPosition;
}

export interface LogPosition {
  readonly file: string;
  readonly position: number;
  readonly gtids: string;
  readonly milliseconds: number;
}

/** Tables that a consumer filled, on a server that answers SQL. */
export interface Copy {
  readonly connection: Connection;
  /** The prefix that replaces FOLLOWED in its database names. */
  readonly prefix: string;
}

export interface Consumer {
  readonly copy: Copy;
  /** Stops the consumer or its connection at an arbitrary point. */
  stop(): Promise<void>;
  /** Resumes from the last position. */
  resume(): Promise<void>;
  /** Reads the outstanding changes, for consumers that do not follow continuously. */
  catchUp?(): Promise<void>;
  /** Returns the consumer's own error message if it is stuck. */
  complaint(): Promise<string | undefined>;
  /** A counter that grows while the consumer makes progress. */
  progress?(): number;
  /** Returns the consumer's most recent output. */
  lastWords?(): string;
  close(): Promise<void>;
}

/** Whether a column of a table (`database.table`), or all of it (`*`), is neither copied nor compared. */
export type IsLeftOut = (table: string, column: string) => boolean;

export interface Surroundings {
  readonly source: Source;
  /** Returns a shared server for consumers that have none of their own. It is started once. */
  readonly copies: () => Promise<{ readonly port: number }>;
  /** An empty directory for this consumer. */
  readonly directory: string;
  readonly isLeftOut: IsLeftOut;
}

export interface ConsumerKind {
  readonly name: string;
  readonly needs: Needs;
  /** A global variable that it needs; sources that do not know it are not for this consumer. */
  readonly setting?: string;
  /** Starts from a snapshot of the tables. Other consumers start before the first row is written. */
  readonly takesSnapshot?: boolean;
  /** It reads table definitions from the source when rows arrive, so it must catch up before any DDL. */
  readonly readsDefinitionsLate?: boolean;
  /** Its copy may hold half a transaction for a while. */
  readonly dividesTransactions?: boolean;
  /** Knows none of MySQL 8's collations, not even as what a session has set. */
  readonly knowsOldCollations?: boolean;
  /** False when types have other names there. */
  readonly comparesDefinitions?: boolean;
  /** Columns (database.table.column) or tables that come out wrong from any server, and why. */
  readonly faults?: Readonly<Record<string, string>>;
  start(surroundings: Surroundings): Promise<Consumer>;
}
