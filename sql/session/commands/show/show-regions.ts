/** SHOW TABLE t [INDEX i] REGIONS, with TiDB's result columns. */

import type { KeyRange } from '../../../../base/index.ts';
import {
  type Datum,
  fieldTypes,
  type IndexInfo,
  indexRanges,
  sqlErrors,
  type TableInfo,
  tableRanges,
} from '../../../../engine/index.ts';
import { quoteIdentifier, type ShowTarget, type TableName } from '../../../../parser/index.ts';
import type { RegionStatus } from '../../../../tikv-lite/index.ts';
import { givenOrCurrentDatabase } from '../../../statement/default-database.ts';
import { regionMetrics } from '../../cluster/region-figures.ts';
import { regionKeyText } from '../../cluster/region-keys.ts';
import type { Session, SessionWith } from '../../state/session.ts';
import type { CommandResult } from '../command.ts';
import { withClusterView } from '../placement.ts';
import { resultColumn, textColumn } from '../rows.ts';

const number = (name: string) => resultColumn(name, fieldTypes.bigint());
const KEY_COLUMN_LENGTH = 64;
const PEERS_COLUMN_LENGTH = 100;

const COLUMNS = [
  number('REGION_ID'),
  textColumn('START_KEY', KEY_COLUMN_LENGTH),
  textColumn('END_KEY', KEY_COLUMN_LENGTH),
  number('LEADER_ID'),
  number('LEADER_STORE_ID'),
  textColumn('PEERS', PEERS_COLUMN_LENGTH),
  resultColumn('SCATTERING', fieldTypes.tinyint()),
  number('WRITTEN_BYTES'),
  number('READ_BYTES'),
  number('APPROXIMATE_SIZE(MB)'),
  number('APPROXIMATE_KEYS'),
  textColumn('SCHEDULING_CONSTRAINTS', PEERS_COLUMN_LENGTH),
  textColumn('SCHEDULING_STATE', PEERS_COLUMN_LENGTH),
];

/** Throws 1046, 1049, 1146. */
export function tableOf(session: Session, { schema, name }: TableName): TableInfo {
  const database = givenOrCurrentDatabase(schema, session.state.database);
  return session.planner.storedTable(database, name.name);
}

/** Throws 1176. */
export function indexOf(table: TableInfo, name: string): IndexInfo {
  const index = table.indexes.find((one) => one.name.toLowerCase() === name.toLowerCase() && one.state === 'public');
  if (index === undefined) throw sqlErrors.keyDoesNotExist(name, table.name);
  return index;
}

export async function showTableRegions(
  session: SessionWith<'cluster'>,
  what: ShowTarget & { readonly kind: 'table regions' },
  where: string,
): Promise<CommandResult> {
  if (what.partitions.length > 0) throw sqlErrors.notSupportedYet('PARTITION');
  const table = tableOf(session, what.table);
  const ranges: readonly KeyRange[] =
    what.index === undefined ? tableRanges(table) : indexRanges(table, indexOf(table, what.index.name));
  const found = await withClusterView(session, (cluster) => Promise.all(ranges.map((range) => cluster.regions(range))));
  // Adjacent partitions may share a region.
  const regions = [...new Map(found.flat().map((region) => [region.region.regionId, region])).values()];
  const rows = regions.map(rowOf);
  if (where === '') return { columns: COLUMNS, rows };
  const names = COLUMNS.map(({ name }) => quoteIdentifier(name)).join(', ');
  const literal = (value: Datum): string => (typeof value === 'string' ? `'${value}'` : String(value));
  const values = rows.map((row) => `ROW(${row.map(literal).join(', ')})`).join(', ');
  return { query: `SELECT * FROM (VALUES ${values}) AS shown (${names})${where}` };
}

function rowOf(status: RegionStatus): readonly Datum[] {
  const { region, leader, keys, statistics } = status;
  const figures = regionMetrics(status);
  return [
    region.regionId,
    regionKeyText(keys.start),
    regionKeyText(keys.end),
    leader?.peerId ?? 0,
    leader?.storeId ?? 0,
    region.peers.map(({ peerId }) => peerId).join(', '),
    statistics.isScheduling ? 1 : 0,
    figures.writtenBytes,
    figures.readBytes,
    figures.sizeMb,
    figures.keys,
    '',
    '',
  ];
}
