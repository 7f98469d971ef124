/** The stored row count of a table. It is small, so that the counts of all tables can be read at once. */

import type { CollectedSummary } from './table-summary.ts';

export interface TableRowCount {
  /** The id of its key range. */
  readonly table: number;
  /** The table's identity, under which its statistics are stored. */
  readonly identity: number;
  /** Undefined if the table was never counted. */
  readonly rows?: number | undefined;
  /** Rows that changed since statistics were collected. */
  readonly changed: number;
  /** The time of the last collection, in seconds since the epoch, or 0 if there was none. */
  readonly collected: number;
  /** When the counts last changed, in seconds since the epoch. Versions before 0.20.0 do not record it. */
  readonly updated?: number | undefined;
  readonly summary?: CollectedSummary | undefined;
  /** When a server's claim to collect expires, in seconds since the epoch. */
  readonly claimed?: number | undefined;
  /** True if a server may have counted changes that it has not stored yet. */
  readonly open?: boolean | undefined;
}
