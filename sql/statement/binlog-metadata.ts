/**
 * The metadata records that a session attaches to its changes for the binlog. Only values that differ from the defaults
 * are recorded.
 */

export interface StatementMetadata {
  readonly kind: 'statement';
  /** binlog_row_image, where it is not FULL. */
  readonly rowImage?: 'minimal' | 'noblob' | undefined;
  /** foreign_key_checks or unique_checks are off. */
  readonly skipsForeignKeys?: boolean | undefined;
  readonly skipsUniqueKeys?: boolean | undefined;
  /**
   * The ids of the columns that the statement assigns, by table, or 'all' if it has no column list. Set only if row
   * images are not full.
   */
  readonly given?: Readonly<Record<number, readonly number[] | 'all'>> | undefined;
  /** The statement inserts rows, so a row that replaces another counts as written in all columns. */
  readonly inserts?: boolean | undefined;
  /** The statement is a REPLACE whose deletions may cascade through foreign keys. */
  readonly replaces?: boolean | undefined;
  /** The ids of the tables that the statement and its triggers and functions may write, if it has any of those. */
  readonly locked?: readonly number[] | undefined;
  /** binlog_rows_query_log_events: the text as it was sent. */
  readonly text?: string | undefined;
}

export interface TransactionMetadata {
  readonly kind: 'transaction';
  /** sql_log_bin is off, so the transaction is not logged. */
  readonly isHidden?: boolean | undefined;
  /** GTID_NEXT, as `uuid:number`. */
  readonly gtid?: string | undefined;
  /** The originating server, if the transaction was replicated from another one. */
  readonly serverId?: number | undefined;
  /** The further replicated transactions that commit together with this one. Each is logged separately. */
  readonly following?: readonly BatchedTransaction[] | undefined;
}

export interface BatchedTransaction extends Pick<TransactionMetadata, 'gtid' | 'serverId'> {
  /** Its changes are those from this order up to that of the next transaction. */
  readonly order: number;
}

/** The session settings that differ from the defaults. */
export interface SessionMetadata {
  /** The id of the interned settings (`catalog/interned-settings.ts`), or 0 if they are not interned. */
  readonly number: number;
  readonly settings: Readonly<Record<string, string | number | null>>;
}

/** The session information that writes record for the binlog. */
export interface LoggedSession {
  /**
   * Returns the settings, including the time zone if the first change may have depended on it. Returns undefined if all
   * are defaults.
   */
  sessionMetadata(usesTimeZone: boolean): SessionMetadata | undefined;
}

export interface ChangeMetadata {
  readonly session?: LoggedSession | undefined;
  readonly transaction?: TransactionMetadata | undefined;
  readonly statement?: StatementMetadata | undefined;
}
