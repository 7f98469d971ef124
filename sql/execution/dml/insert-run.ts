/** The state of one execution of INSERT, REPLACE or LOAD DATA. */

import type { WriteSession } from '../../schema/table/write-session.ts';
import type { RowSubqueryEvaluator } from '../executor/row-subqueries.ts';
import type { InsertIds } from './insert-ids.ts';
import type { ReturnedRows } from './returning.ts';

/** Counters of one execution, as MySQL keeps them. */
export class InsertRun {
  /** It changes between batches if each has a transaction of its own. */
  session: WriteSession;
  readonly ids: InsertIds;
  /** The number of rows so far, for messages. */
  records: number;
  /** The rows that a CHECK constraint rejected under IGNORE. MySQL does not count them. */
  omitted = 0;
  /** Rows that were stored, updated ones included. */
  copied = 0;
  deleted = 0;
  updated = 0;
  /** Rows that an upsert found, changed or not. */
  touched = 0;
  /** The net change in the table's row count. */
  added = 0;
  /** The uniqueness check is deferred to the commit. */
  claimsAtCommit = false;
  /** `claimsAtCommit` is set once the statement has written many rows. */
  defersWhenLarge = false;
  /** Set if some values are queries of their own. They may read the earlier rows, so each row is written at once. */
  evaluateSubquery: RowSubqueryEvaluator | undefined;
  /** Receives each stored row if the statement has RETURNING. */
  returned: ReturnedRows | undefined;

  /** `before` is the number of the statement's rows in earlier executions. */
  constructor(session: WriteSession, ids: InsertIds, before = 0) {
    this.session = session;
    this.ids = ids;
    this.records = before;
  }

  countInserted(): void {
    this.copied++;
    this.added++;
    this.ids.rowInserted();
  }
}
