/** The time zones of a migration. Its sessions run in UTC, except while they compute values that depend on the zone. */

import { quoteIdentifier } from '../parser/index.ts';
import type { Connection } from './connection.ts';
import type { Migration } from './migration.ts';
import type { Column, Table } from './schema.ts';

const EXPRESSION_INDEX = /KEY `.*` \((.*,)?\(/;
/** Instants in winter, in summer, and between the dates on which America and Europe change their clocks. */
const SAMPLE_UNIX_TIMES = [1995, 2010, 2020].flatMap((year) =>
  ['01-15', '03-20', '07-15', '10-30'].map((day) => Date.parse(`${year}-${day}`) / 1000),
);

/** Servers name their system zone by an ambiguous abbreviation, so the zones are compared by their offsets. */
async function systemZoneOf(server: Connection): Promise<{ name: string | undefined; times: string }> {
  const conversions = SAMPLE_UNIX_TIMES.map((seconds) => `FROM_UNIXTIME(${seconds})`);
  await server.run("SET time_zone = 'SYSTEM'");
  const [[name, ...times] = []] = await server.rows(`SELECT @@system_time_zone, ${conversions.join(', ')}`);
  await server.run("SET time_zone = '+00:00'");
  return { name, times: times.join() };
}

export async function compareSystemZones({ source, target, progress }: Migration): Promise<void> {
  const [theirs, ours] = [await systemZoneOf(source), await systemZoneOf(target)];
  if (theirs.times === ours.times) return;
  progress.warn(
    `the system time zone is ${theirs.name} on the source and ${ours.name} on the target, so sessions and replicated ` +
      "statements with time_zone = SYSTEM get other local times; start Shoal with TZ set to the source's zone",
  );
}

/**
 * Returns the virtual columns that are computed from or into a TIMESTAMP. MySQL computes them in the reader's time zone
 * and Shoal in the writer's, so their values cannot be compared.
 */
export function zoneDependentColumns({ columns, definition }: Table): readonly Column[] {
  const lines = definition.toString().split('\n');
  const inputs = new Set(columns.filter(({ type }) => type === 'timestamp'));
  for (const column of columns.filter(({ isVirtual }) => isVirtual)) {
    const line = lines.find((each) => each.startsWith(`  ${quoteIdentifier(column.name)} `))?.toLowerCase();
    if ([...inputs].some(({ name }) => line?.includes(quoteIdentifier(name).toLowerCase()))) inputs.add(column);
  }
  return [...inputs].filter(({ isVirtual }) => isVirtual);
}

/** Returns whether the target may have to compute values that depend on the session's time zone. */
export function mayDependOnZone(table: Table): boolean {
  const hasTimestamp = table.columns.some(({ type }) => type === 'timestamp');
  return zoneDependentColumns(table).length > 0 || (hasTimestamp && EXPRESSION_INDEX.test(table.definition.toString()));
}
