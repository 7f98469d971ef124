/** The public types of `db.import()`. This file imports nothing, so that its declarations stand alone. */

export type ImportFormat = 'csv' | 'tsv' | 'json' | 'jsonl' | 'xlsx' | 'parquet';

/** Each option that describes the file overrides what would be detected. */
export interface ImportOptions {
  /** The default is the file's name without its extension. */
  readonly table?: string | undefined;
  /** The default is the current database. */
  readonly database?: string | undefined;
  /** Adds the rows to an existing table. Columns are matched by name. */
  readonly append?: boolean | undefined;
  /** The columns of the new table's primary key. */
  readonly primaryKey?: readonly string[] | undefined;
  /** SQL types by column name, such as `{ zip: 'CHAR(5)' }`. */
  readonly types?: Readonly<Record<string, string>> | undefined;
  readonly format?: ImportFormat | undefined;
  /** For example 'utf-8', 'windows-1251' or 'shift_jis'. */
  readonly encoding?: string | undefined;
  readonly separator?: string | undefined;
  /** The quote character of a CSV file, or 'none'. The default is '"'. */
  readonly quote?: string | undefined;
  /** Whether the first row holds the column names. */
  readonly header?: boolean | undefined;
  /** The number of lines above the table. */
  readonly skip?: number | undefined;
  /** The number of rows to leave out below the header, such as units. */
  readonly skipFirst?: number | undefined;
  /** The number of rows to leave out at the end, such as totals. */
  readonly skipLast?: number | undefined;
  /** The values that mean NULL. */
  readonly null?: readonly string[] | undefined;
  /** Stores NULL for a Parquet value that its column cannot hold, such as infinity. */
  readonly nullOutOfRange?: boolean | undefined;
  readonly dateOrder?: 'dmy' | 'mdy' | 'ymd' | undefined;
  /** The decimal separator. */
  readonly decimal?: 'point' | 'comma' | undefined;
  /** Keeps the spaces around unquoted CSV fields. */
  readonly keepSpaces?: boolean | undefined;
  /** Fills the missing fields of short CSV rows with NULL. */
  readonly allowShortRows?: boolean | undefined;
  /** The name of a workbook's sheet. */
  readonly sheet?: string | undefined;
  /** The member of a top-level JSON object that holds the array of records. */
  readonly records?: string | undefined;
  /** Reads the whole file and reports what would be imported, without changing the database. */
  readonly dryRun?: boolean | undefined;
  /** Cancels the import, unless the server is already committing it. */
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((progress: ImportProgress) => void) | undefined;
}

export interface ImportProgress {
  /** A file is analyzed before it is loaded if its first rows do not determine the column types. */
  readonly phase: 'analyzing' | 'loading';
  /** The part of the file that this phase has read, from 0 to 1. */
  readonly share: number;
}

export interface ImportResult {
  readonly database: string;
  readonly table: string;
  readonly rowCount: number;
  readonly columns: readonly { readonly name: string; readonly type: string }[];
  readonly format: ImportFormat;
  readonly encoding?: string;
  readonly separator?: string;
  readonly header?: boolean;
  readonly sheet?: string;
  /** The decisions that deserve a look, as sentences. Each names the option that overrides it. */
  readonly notes: readonly string[];
}
