/** Row providers for virtual tables. A provider returns records keyed by column name, in scan order. */

import type { ValueOrPromise } from '../../base/index.ts';
import type { Datum, TableInfo } from '../../engine/index.ts';
import type { RowPrefilter } from '../catalog/virtual-schema.ts';
import type { ServerContext } from '../session/server-context.ts';
import type { StatementContext } from '../statement/statement-context.ts';
import type { StatisticsManager } from '../statistics/statistics-manager.ts';
import type { CatalogView } from './catalog-view.ts';

/** The state that a provider can read. */
export interface VirtualContext {
  readonly server: ServerContext;
  readonly catalog: CatalogView;
  readonly statement: StatementContext;
  readonly mayWant: RowPrefilter;
  /** The next AUTO_INCREMENT value of a stored table. */
  nextId(table: TableInfo): ValueOrPromise<bigint>;
  /** Table statistics. */
  readonly statistics: Pick<StatisticsManager, 'summary' | 'histograms'>;
}

/** Returns a filter for the connections that the user may see. Those of other users require PROCESS. */
export function mayKnow({ statement: { access } }: VirtualContext): (process: { readonly user: string }) => boolean {
  if (access.holdsGlobally('PROCESS')) return () => true;
  const own = access.account?.slice(0, access.account.lastIndexOf('@'));
  return ({ user }) => user === own;
}

export type VirtualRow = Readonly<Record<string, Datum>>;

export type RowProvider = (context: VirtualContext) => ValueOrPromise<Iterable<VirtualRow>>;

/** Providers by lower-case table name; tables without one are empty. */
export type RowProviders = Readonly<Record<string, RowProvider>>;

/** Returns the value for a NOT NULL column that a provider omits. */
function emptyValue(typeClass: TableInfo['columns'][number]['type']['class']): Datum {
  switch (typeClass) {
    case 'string':
      return '';
    case 'bytes':
      return new Uint8Array(0);
    case 'int':
    case 'real':
    case 'enum':
    case 'set':
    case 'time':
      return 0;
    default:
      return null;
  }
}

/**
 * Converts records to rows in column order. ENUM and SET values are given as text. Only the properties for the columns
 * at `offsets` are read, so an expensive one can be a getter.
 */
export function* orderedRows(
  info: TableInfo,
  records: Iterable<VirtualRow>,
  offsets: readonly number[],
): Generator<readonly Datum[]> {
  const wanted = new Set(offsets);
  const columns = info.columns.map(({ name, type }) => ({
    name,
    fallback: type.nullable ? null : emptyValue(type.class),
    convert: converter(type),
  }));
  for (const record of records) {
    yield columns.map(({ name, fallback, convert }, offset) => {
      if (!wanted.has(offset)) return null;
      const value = record[name];
      return value === undefined ? fallback : convert(value);
    });
  }
}

function converter(type: TableInfo['columns'][number]['type']): (value: Datum) => Datum {
  if (type.class === 'enum') {
    return (value) => (typeof value === 'string' ? type.elements.indexOf(value) + 1 : value);
  }
  if (type.class === 'set') {
    return (value) => (typeof value === 'string' ? setMask(value, type.elements) : value);
  }
  if (type.class === 'bytes') {
    return (value) => (typeof value === 'string' ? Buffer.from(value, 'utf8') : value);
  }
  return (value) => value;
}

function setMask(text: string, elements: readonly string[]): number {
  let mask = 0;
  for (const word of text.split(',')) {
    const at = elements.indexOf(word);
    if (at >= 0) mask += 2 ** at;
  }
  return mask;
}
