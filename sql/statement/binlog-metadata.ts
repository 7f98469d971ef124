/** What a session tells the binlog of each of its changes, as far as it is not what others expect. */

export interface StatementNote {
  readonly kind: 'statement';
  /** binlog_row_image, where it is not FULL. */
  readonly rowImage?: 'minimal' | 'noblob' | undefined;
  /** foreign_key_checks or unique_checks are off. */
  readonly skipsForeignKeys?: boolean | undefined;
  readonly skipsUniqueKeys?: boolean | undefined;
  /** Ids of the columns that it gives values to, by table, 'all' where it names none; only where images are not full. */
  readonly given?: Readonly<Record<number, readonly number[] | 'all'>> | undefined;
  /** The statement makes rows: one that takes the place of another counts as written in all columns. */
  readonly inserts?: boolean | undefined;
  /** REPLACE: rows may go with those that a foreign key leads to. */
  readonly replaces?: boolean | undefined;
  /** Numbers of the tables that it may write with all its programs, where it has any. */
  readonly locked?: readonly number[] | undefined;
  /** binlog_rows_query_log_events: the text as it was sent. */
  readonly text?: string | undefined;
}

export interface TransactionNote {
  readonly kind: 'transaction';
  /** sql_log_bin is off: nothing of it is in the log. */
  readonly isHidden?: boolean | undefined;
  /** GTID_NEXT, as `uuid:number`. */
  readonly gtid?: string | undefined;
  /** Where another server has written it first. */
  readonly serverId?: number | undefined;
}

/** What the session has set, where it is not what all have at first. */
export interface NotedSession {
  /** The kind that stands for the settings (`catalog/session-kinds.ts`); 0 where none does. */
  readonly number: number;
  readonly settings: Readonly<Record<string, string | number | null>>;
}

/** How a session tells of itself. */
export interface LoggedSession {
  /** For a transaction whose first change may have depended on the time zone. Undefined: all is as at first. */
  noted(usesTimeZone: boolean): NotedSession | undefined;
  /** Whether the binlog wants to know `StatementNote.locked`. */
  readonly tellsLocked: boolean;
  /** The same for `given` and `replaces`. */
  readonly tellsWrites: boolean;
  /** A row that a foreign key takes along is told in front of those that follow from it. */
  readonly putsParentsFirst: boolean;
}

export interface ChangeNotes {
  readonly session?: LoggedSession | undefined;
  readonly transaction?: TransactionNote | undefined;
  readonly statement?: StatementNote | undefined;
}
