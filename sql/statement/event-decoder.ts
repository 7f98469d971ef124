/**
 * The interface for decoding the row events in a BINLOG '…' statement, which mysqlbinlog generates. It is implemented
 * in a higher layer. Without a decoder, the statement fails.
 */

import type { ColumnInfo, Datum, FieldType, Json } from '../../engine/index.ts';

/** A row's before and after image, each null if there is none. Columns missing from an image are undefined. */
export interface ReplayedRow {
  readonly before: readonly (Datum | undefined)[] | null;
  readonly after: readonly (Datum | undefined)[] | null;
  /** Partial updates of JSON columns, which take the place of those columns in `after`. */
  readonly patches?: readonly JsonPatch[] | undefined;
}

export interface JsonPatch {
  readonly column: number;
  apply(before: Json): Json;
}

/** How an event's column type maps to the table's. */
export type ColumnMatch =
  | { readonly kind: 'same' }
  /** The source stores the same declared type as `type`, so the values are always converted. */
  | { readonly kind: 'aliased'; readonly type: FieldType }
  /** The values have `type` and are converted by assignment. `isLossy` means that this may lose data. */
  | {
      readonly kind: 'converted';
      readonly type: FieldType;
      readonly isLossy: boolean;
      readonly from: string;
      readonly to: string;
    }
  | { readonly kind: 'impossible'; readonly from: string; readonly to: string };

export interface ReplayedRows {
  readonly database: string;
  readonly table: string;
  readonly kind: 'insert' | 'update' | 'delete';
  /** The source may omit a stored generated column from an image although its value has changed, as MariaDB 11.8 does. */
  readonly omitsGeneratedColumns?: boolean;
  /** False for rows changed by a foreign key action, and if the checks were off on the source. */
  readonly checksForeignKeys: boolean;
  /** True if the event belongs to another statement of the source than the event before it. */
  readonly startsStatement: boolean;
  /** The value of @@time_zone under which the source changed the rows. The default is the applying session's. */
  readonly timeZone?: string | undefined;
  /** Returns the same rows for the table of the same name in another database. */
  inDatabase(database: string): ReplayedRows;
  /** Returns the match for each column that both the event and the table have, in order. */
  matchColumns(columns: readonly ColumnInfo[]): readonly ColumnMatch[];
  /** Decodes the rows to the types of `columns`, or to those that `matchColumns` returned. TIMESTAMP values are in UTC. */
  rows(columns: readonly ColumnInfo[]): readonly ReplayedRow[];
}

/** Each session has its own decoder, because later statements depend on the format and table maps from earlier ones. */
export interface EventDecoder {
  /** Throws SqlError 1149, 1609 and 1730. */
  decode(events: Buffer): readonly ReplayedRows[];
}
