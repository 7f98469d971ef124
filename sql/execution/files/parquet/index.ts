/** Parquet for `shoal import` and `shoal export`. It is separate from `sql/index.ts`, so that it is loaded only when needed. */

export { type ParquetPart, parquetParts, streamParts } from './folder.ts';
export { ParquetOutput } from './parquet-output.ts';
export { ParquetSource } from './parquet-source.ts';
export type { StoredType } from './sql-types.ts';
