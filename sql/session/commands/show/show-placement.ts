/**
 * SHOW PLACEMENT [FOR …] and SHOW PLACEMENT LABELS, which list placement policies, the objects that use them, and their
 * scheduling state.
 */

import { physicalIds, sqlErrors, type TableInfo } from '../../../../engine/index.ts';
import type { ShowTarget } from '../../../../parser/index.ts';
import { type HexKeyRange, PdError, type PlacementState } from '../../../../pd/index.ts';
import { settingsText } from '../../../schema/catalog/placement-policy.ts';
import { newestPolicies } from '../../../schema/catalog/policy-store.ts';
import { hexRangeOf, policyOf } from '../../../schema/placement/placed-table.ts';
import { givenOrCurrentDatabase } from '../../../statement/default-database.ts';
import { sqlErrorOfPd } from '../../cluster/pd-errors.ts';
import type { Session, SessionWith } from '../../state/session.ts';
import type { CommandResult } from '../command.ts';
import { requestFromPd } from '../placement.ts';
import { showRowsQuery } from './shown-rows.ts';

/** `where` is the SQL text of the WHERE clause that filters the result. */
export async function showPlacement(
  session: SessionWith<'cluster'>,
  what: ShowTarget,
  where: string,
): Promise<CommandResult> {
  const policies = await newestPolicies(session.server.storage);
  const policyRows = [...policies.values()].map(({ name, settings }) => [
    `POLICY ${name}`,
    settingsText(settings),
    'NULL',
  ]);
  const rows = what.kind === 'placement' ? [...(await clusterRows(session)), ...policyRows] : [];
  const objects = objectsForTarget(session, what);
  const states = await placementStates(session, objects);
  for (const [at, { target, policy }] of objects.entries())
    rows.push([target, settingsText(policies.get(policy.toLowerCase())?.settings ?? {}), states[at] ?? 'PENDING']);
  return showRowsQuery(session, ['Target', 'Placement', 'Scheduling_State'], rows, where);
}

/** Returns the row for the cluster's default rule, which applies to data without a policy. */
async function clusterRows(session: SessionWith<'cluster'>): Promise<(readonly string[])[]> {
  const settings = await session.server.cluster?.ask({ kind: 'settings' }).catch((error: unknown) => {
    // An in-memory database has no PD.
    if (error instanceof PdError && error.kind === 'invalid-value') return undefined;
    throw sqlErrorOfPd(error);
  });
  if (settings === undefined) return [];
  const faulty = await requestFromPd(session, { kind: 'regions', limit: 1, fault: 'miss-peer' });
  return [['CLUSTER', `VOTERS=${settings['max-replicas']}`, faulty.length === 0 ? 'SCHEDULED' : 'INPROGRESS']];
}

/** Returns each store label with a JSON array of its values. */
export async function showPlacementLabels(session: SessionWith<'cluster'>, where: string): Promise<CommandResult> {
  const values = new Map<string, Set<string>>();
  for (const { store } of (await session.server.cluster?.stores()) ?? []) {
    for (const { key, value } of store.labels) values.set(key, (values.get(key) ?? new Set()).add(value));
  }
  const rows = [...values.keys()].sort().map((key) => {
    const quoted = [...(values.get(key) ?? [])].sort().map((one) => JSON.stringify(one));
    return [key, `[${quoted.join(', ')}]`];
  });
  return showRowsQuery(session, ['Key', 'Values'], rows, where);
}

interface ObjectPlacement {
  readonly target: string;
  readonly policy: string;
  readonly ranges: readonly HexKeyRange[];
}

const STATES: Readonly<Record<PlacementState, string>> = {
  scheduled: 'SCHEDULED',
  'in-progress': 'INPROGRESS',
  pending: 'PENDING',
};

function objectsForTarget({ access, state, planner }: Session, what: ShowTarget): readonly ObjectPlacement[] {
  const databases = [...planner.schema().databases].sort(([a], [b]) => (a < b ? -1 : 1));
  switch (what.kind) {
    case 'placement of database': {
      const name = what.database.name;
      const found = databases.filter(([database]) => database === name && access.seesDatabase(name));
      if (found.length === 0) throw sqlErrors.badDb(name);
      return found.flatMap(([database, { info, tables }]) => objectsInDatabase(database, info.placement?.name, tables));
    }
    case 'placement of table': {
      const database = givenOrCurrentDatabase(what.table.schema, state.database);
      const table = planner.schema().database(database)?.tables.get(what.table.name.name);
      if (table === undefined) throw sqlErrors.noSuchTable(database, what.table.name.name);
      return objectsInTable(database, table, what.partition?.name);
    }
    default:
      return [
        ...databases
          .filter(([name]) => access.seesDatabase(name))
          .flatMap(([name, { info, tables }]) => objectsInDatabase(name, info.placement?.name, tables)),
        ...databases.flatMap(([name, { tables }]) =>
          [...tables.values()]
            .filter((table) => access.seesTable(name, table.name))
            .sort((a, b) => (a.name < b.name ? -1 : 1))
            .flatMap((table) => objectsInTable(name, table, undefined)),
        ),
      ];
  }
}

function objectsInDatabase(
  name: string,
  policy: string | undefined,
  tables: ReadonlyMap<string, TableInfo>,
): readonly ObjectPlacement[] {
  if (policy === undefined) return [];
  const ranges = [...tables.values()].filter(({ view }) => view === undefined).flatMap(rangesOf);
  return [{ target: `DATABASE ${name}`, policy, ranges }];
}

/** Returns the table and its partitions, or only the named partition. Throws error 1735. */
function objectsInTable(database: string, table: TableInfo, partition: string | undefined): readonly ObjectPlacement[] {
  const own = policyOf(table);
  const target = `TABLE ${database}.${table.name}`;
  const { partitioning } = table;
  const isWanted = ({ name }: { readonly name: string }): boolean =>
    partition === undefined || name.toLowerCase() === partition.toLowerCase();
  const parts = partitioning?.partitions.filter(isWanted) ?? [];
  if (partition !== undefined && parts.length === 0) throw sqlErrors.unknownPartition(partition, table.name);
  const places = parts.flatMap((part): readonly ObjectPlacement[] => {
    const policy = policyOf(part) ?? own;
    if (policy === undefined || partitioning === undefined) return [];
    const only = { ...table, partitioning: { ...partitioning, partitions: [part] } };
    return [{ target: `${target} PARTITION ${part.name}`, policy, ranges: rangesOf(only) }];
  });
  if (partition !== undefined || own === undefined) return places;
  return [{ target, policy: own, ranges: rangesOf(table) }, ...places];
}

/** Returns the least advanced scheduling state for each object. */
async function placementStates(
  session: SessionWith<'cluster'>,
  objects: readonly ObjectPlacement[],
): Promise<readonly string[]> {
  const places = objects.map(({ ranges }) => ranges);
  if (places.length === 0) return [];
  // With a single store, nothing is scheduled.
  if (session.planner.catalog.placement?.isEffective !== true) return places.map(() => 'PENDING');
  const states = await requestFromPd(session, { kind: 'placement-states', ranges: places.flat() });
  let at = 0;
  return places.map((ranges) => {
    const own = new Set(states.slice(at, (at += ranges.length)));
    const worst = (['pending', 'in-progress', 'scheduled'] as const).find((state) => own.has(state)) ?? 'scheduled';
    return STATES[worst];
  });
}

function rangesOf(table: TableInfo): readonly HexKeyRange[] {
  return physicalIds(table).map(hexRangeOf);
}
