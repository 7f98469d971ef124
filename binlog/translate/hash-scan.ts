/**
 * In a table without a primary key, a MySQL replica finds the rows of an event by a hash scan, and applies them in the
 * order of an index. It stops if that order violates a constraint, or if it matches a row again that it has just moved
 * to another partition. This file decides which changes must therefore not share an event.
 */

import { type Datum, isClusteredKey, isGlobalIndex, type TableInfo } from '../../engine/index.ts';
import { isSameInImage } from '../format/rows-event.ts';
import type { TableFormat } from '../format/table-format.ts';

type Row = readonly Datum[];

/** An event holds far fewer rows, so this only bounds the memory. */
const MAX_REMEMBERED_ROWS = 4096;

export interface HashScanRisks {
  /** Returns whether a row's update, or its deletion if `after` is undefined, must keep its position. */
  mustKeepPosition(before: Row, after: Row | undefined): boolean;
  readonly isPartitioned: boolean;
}

/** Returns undefined if a replica uses no hash scan for the table, or if that cannot fail. */
export function hashScanRisks(table: TableInfo, format: TableFormat): HashScanRisks | undefined {
  const hasKey = format.primaryKey.length > 0 || (format.uniqueKey ?? []).length > 0;
  // A global key may be an ordinary index on the replica.
  const mayLackKey = table.indexes.some(isGlobalIndex) && !table.indexes.some(isClusteredKey);
  if (hasKey && !mayLackKey) return undefined;
  const selfReferences = table.foreignKeys.filter(
    ({ referencedDatabase, referencedTable }) =>
      referencedDatabase === format.database && referencedTable === table.name,
  );
  const names = [
    ...selfReferences.flatMap(({ columns, referencedColumns }) => [...columns, ...referencedColumns]),
    ...table.indexes
      .filter(({ unique }) => unique)
      .flatMap(({ columns }) => columns.map(({ columnOffset }) => table.columns[columnOffset]?.name ?? '')),
  ];
  const isPartitioned = table.partitioning !== undefined;
  if (names.length === 0 && !isPartitioned) return undefined;
  const found = names.map((name) => format.columns.findIndex((each) => each.name.toLowerCase() === name.toLowerCase()));
  // The value of an index expression is not in the row image, so any column may change it.
  const columns = [...format.columns.entries()].filter(([i]) => found.includes(i) || found.includes(-1));
  return {
    isPartitioned,
    mustKeepPosition: (before, after) =>
      after === undefined
        ? selfReferences.length > 0
        : columns.some(([i, column]) => !isSameInImage(column, before[i] ?? null, after[i] ?? null)),
  };
}

/** Follows the updates and deletions of one transaction in tables with `HashScanRisks`. */
export class RowsEventSplitter {
  #lastRowNeededOwnEvent = false;
  /** Hashes of the old and the new rows of partitioned tables since the last break. */
  readonly #beforeImageHashes = new Set<number>();
  readonly #afterImageHashes = new Set<number>();

  /** Returns whether the change must start a new event. */
  needsNewEvent(risks: HashScanRisks, before: Row, after: Row | undefined): boolean {
    const isAlone = risks.mustKeepPosition(before, after);
    const hashes = risks.isPartitioned && after !== undefined ? ([hashOf(before), hashOf(after)] as const) : undefined;
    const isChained =
      hashes !== undefined && (this.#afterImageHashes.has(hashes[0]) || this.#beforeImageHashes.has(hashes[1]));
    const breaks =
      isAlone ||
      this.#lastRowNeededOwnEvent ||
      isChained ||
      this.#beforeImageHashes.size + this.#afterImageHashes.size >= 2 * MAX_REMEMBERED_ROWS;
    this.#lastRowNeededOwnEvent = isAlone;
    if (breaks) for (const rows of [this.#beforeImageHashes, this.#afterImageHashes]) rows.clear();
    if (hashes !== undefined) {
      this.#beforeImageHashes.add(hashes[0]);
      this.#afterImageHashes.add(hashes[1]);
    }
    return breaks;
  }
}

/** A collision only causes a needless break. */
function hashOf(row: Row): number {
  let hash = 0;
  for (const value of row) {
    const text = `${value instanceof Uint8Array ? value.subarray(0, 64) : value},`;
    for (let at = 0; at < text.length; at++) hash = (Math.imul(hash, 31) + text.charCodeAt(at)) | 0;
  }
  return hash;
}
