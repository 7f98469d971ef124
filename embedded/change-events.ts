/** The public types of `db.changes()`. */

import type { Field } from './api.ts';

/** A position in the change stream. A consumer stores it together with its own results, to resume from there. */
export type ChangeToken = string;

export interface Change<Row = Record<string, unknown>> {
  readonly kind: 'insert' | 'update' | 'delete';
  readonly database: string;
  readonly table: string;
  /** The row before the change. It is undefined for an insert. */
  readonly before: Row | undefined;
  /** The row after the change. It is undefined for a delete. */
  readonly after: Row | undefined;
  /** An identifier that all changes of one transaction share. */
  readonly transaction: string;
  readonly token: ChangeToken;
}

export interface ChangesOptions {
  /** The token of the last processed change. By default, the stream starts with the next commit. */
  readonly from?: ChangeToken;
}

export interface TableChangesOptions extends ChangesOptions {
  /** Also yields a `TableChange` when a table is created, emptied, renamed or dropped, or gets other columns. */
  readonly ddl: boolean;
}

/** All earlier rows of the table are gone. After 'reset', the table exists, and its rows follow as inserts. */
export interface TableChange extends Pick<Change, 'database' | 'table' | 'transaction' | 'token'> {
  readonly kind: 'reset' | 'drop';
  /** The table's columns from now on. There are none after 'drop'. */
  readonly fields: readonly Field[];
  /** The names of the columns of the primary key, if there is one. */
  readonly primaryKey: readonly string[];
}
