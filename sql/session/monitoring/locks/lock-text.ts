/** Describes a lock in InnoDB's terms: its table, index and mode, and the values of its key or range. */

import { type Key, keyToHex, reportIfDecoderBug } from '../../../../base/index.ts';
import {
  decodeIntHandle,
  decodeKeyPart,
  type Handle,
  type IndexInfo,
  indexIdOfKey,
  indexPrefix,
  needsRestoredData,
  recordPrefix,
  type TableInfo,
  tableIdOfKey,
  valueFormatterOf,
} from '../../../../engine/index.ts';
import type { CatalogSnapshot } from '../../../schema/catalog/catalog-snapshot.ts';
import type { ReportedLock } from './transaction-reports.ts';

/** The length of the LOCK_DATA column. */
const MAX_LOCK_DATA = 8192;
const INT_HANDLE_BYTES = 8;

export interface NamedTable {
  readonly database: string;
  readonly info: TableInfo;
}

export interface LockText {
  readonly table: NamedTable;
  /** Null for a lock on the rows and all indexes of a table. */
  readonly index: string | null;
  readonly mode: string;
  readonly data: string | null;
}

export function tablesById({ databases }: Pick<CatalogSnapshot, 'databases'>): ReadonlyMap<number, NamedTable> {
  const tables = new Map<number, NamedTable>();
  for (const { info: database, tables: own } of databases.values()) {
    for (const info of own.values()) tables.set(info.id, { database: database.name, info });
  }
  return tables;
}

/** Returns undefined if the lock is not on a table that exists. */
export function lockText(lock: ReportedLock, tables: ReadonlyMap<number, NamedTable>): LockText | undefined {
  const table = tables.get(tableIdOfKey(lock.start) ?? -1);
  if (table === undefined) return undefined;
  const { info } = table;
  const isRow = lock.start.startsWith(recordPrefix(info.id));
  const index = isRow ? undefined : info.indexes.find(({ id }) => id === indexIdOfKey(lock.start));
  const mode = modeText(lock);
  if (!isRow && index === undefined) return { table, index: null, mode, data: null };
  const keys = new LockKeyFormatter(info, index);
  const data = lock.end === undefined ? keys.key(lock.start) : keys.range(lock.start, lock.end);
  const name = index?.name ?? (info.pkIsHandle || info.isCommonHandle ? 'PRIMARY' : 'GEN_CLUST_INDEX');
  return { table, index: name, mode, data: data.slice(0, MAX_LOCK_DATA) };
}

function hexText(bytes: string): string {
  return `0x${keyToHex(bytes as Key)}`;
}

function modeText({ mode, end }: ReportedLock): string {
  if (mode === 'insert') return 'X,GAP,INSERT_INTENTION';
  if (mode === 'gap') return 'S,GAP';
  return `${mode === 'shared' ? 'S' : 'X'}${end === undefined ? ',REC_NOT_GAP' : ''}`;
}

/** Formats the keys of one index, or without an index those of the rows. */
class LockKeyFormatter {
  readonly #table: TableInfo;
  readonly #index: IndexInfo | undefined;
  readonly #prefix: Key;

  constructor(table: TableInfo, index: IndexInfo | undefined) {
    this.#table = table;
    this.#index = index;
    this.#prefix = index === undefined ? recordPrefix(table.id) : indexPrefix(table.id, index.id);
  }

  key(key: Key): string {
    const encoded = key.slice(this.#prefix.length);
    return this.#decodeKeyValues(encoded)?.join(', ') ?? hexText(encoded);
  }

  range(start: Key, end: Key): string {
    const bounds = [this.#formatRangeBound(start, '>=', '>'), this.#formatRangeBound(end, '<', '<=')].filter(
      (text) => text !== undefined,
    );
    return bounds.length === 0 ? 'all records' : bounds.join(' AND ');
  }

  /** A bound is a key, a prefix of keys, or the successor of either. Returns undefined for an end of the index. */
  #formatRangeBound(key: Key, atKey: string, afterKey: string): string | undefined {
    const encoded = key.slice(this.#prefix.length);
    if (!key.startsWith(this.#prefix) || encoded.length <= 1) return undefined;
    const text = (operator: string, parts: string): string | undefined => {
      const values = this.#decodeKeyValues(parts);
      return values && `${operator} ${values.length === 1 ? values[0] : `(${values.join(', ')})`}`;
    };
    const [stem, last] = [encoded.slice(0, -1), encoded.charCodeAt(encoded.length - 1)];
    return (
      text(atKey, encoded) ??
      text(afterKey, last === 0 || last === 0xff ? stem : stem + String.fromCharCode(last - 1)) ??
      `${atKey} ${hexText(encoded)}`
    );
  }

  /** Returns undefined unless `encoded` consists of whole values. */
  #decodeKeyValues(encoded: string): string[] | undefined {
    const table = this.#table;
    const primary = table.isCommonHandle ? table.indexes.find((index) => index.primary) : undefined;
    const texts: string[] = [];
    let at = 0;
    try {
      for (const { columnOffset, descending } of [...(this.#index?.columns ?? []), ...(primary?.columns ?? [])]) {
        const type = table.columns[columnOffset]?.type;
        if (type === undefined || at >= encoded.length) break;
        const { value, end } = decodeKeyPart(encoded, at, type, descending);
        if (value === null) texts.push('NULL');
        // Such a key holds only the collation weights of the string.
        else if (needsRestoredData(type)) texts.push(hexText(encoded.slice(at + 1, end)));
        else texts.push(type.class === 'string' ? `'${value}'` : valueFormatterOf(type)(value));
        at = end;
      }
    } catch (error) {
      reportIfDecoderBug(error);
      // The bound of a range need not be a valid key.
      return undefined;
    }
    if (at === encoded.length) return texts;
    // In an index key, a type flag precedes an integer handle.
    const handle = encoded.slice(this.#index === undefined ? at : at + 1);
    if (primary !== undefined || handle.length !== INT_HANDLE_BYTES) return undefined;
    return [...texts, String(decodeIntHandle(handle as Handle))];
  }
}
