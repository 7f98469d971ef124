/** Resolves the PLACEMENT POLICY option of databases, tables and partitions. */

import { type DatabaseInfo, type PartitioningInfo, sqlErrors, type TableInfo } from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import { newestPolicies, policyNamed } from '../../schema/catalog/policy-store.ts';
import { findNamed } from '../../schema/find-named.ts';
import { withPolicy } from '../../schema/placement/placed-table.ts';
import { type DdlContext, reportAsWarning } from './ddl-context.ts';

/** The policy that a statement sets. Undefined removes the current policy. */
export interface ChosenPolicy {
  readonly policy: { readonly id: number; readonly name: string } | undefined;
}

/** Loads the policies into the context if the statement may name one. */
export async function withPolicies(context: DdlContext): Promise<DdlContext> {
  if (!/placement/i.test(Buffer.from(context.source).toString('latin1'))) return context;
  return { ...context, policies: await newestPolicies(context.catalog.storage) };
}

/** Returns undefined if the option is to be ignored. Throws 8239 for an unknown policy. */
export function resolvePlacementPolicy(
  context: DdlContext,
  reference: ddl.PlacementPolicyReference,
): ChosenPolicy | undefined {
  const { statement, policies = new Map(), catalog } = context;
  const { name, isInComment } = reference;
  if (isPlacementIgnored(context)) {
    notePlacementIgnored(statement);
    return undefined;
  }
  if (name === undefined) return { policy: undefined };
  if (isInComment && !policies.has(name.toLowerCase())) {
    reportAsWarning(statement, sqlErrors.placementPolicyNotExists(name));
    return undefined;
  }
  const policy = policyNamed(policies, name);
  if (catalog.placement?.isEffective !== true) {
    const message = `Placement policy '${policy.name}' is saved, but has no effect while there is only one store`;
    statement.warn({ level: 'Note', errno: 1105, message });
  }
  return { policy };
}

function isPlacementIgnored({ statement }: DdlContext): boolean {
  return String(statement.variable('tidb_placement_mode').value) === 'IGNORE';
}

export function notePlacementIgnored(statement: Pick<DdlContext['statement'], 'warn'>): void {
  const message = "Placement is ignored when TIDB_PLACEMENT_MODE is 'IGNORE'";
  statement.warn({ level: 'Note', errno: 1105, message });
}

function lastPolicyReference(options: readonly ddl.TableOption[]): ddl.PlacementPolicyReference | undefined {
  return options.findLast((option) => option.kind === 'placement-policy')?.policy;
}

/** Returns `options` with the policy that `given` names, if any. */
export function optionsWithPolicy(
  context: DdlContext,
  options: TableInfo['options'],
  given: readonly ddl.TableOption[],
): TableInfo['options'] {
  const reference = lastPolicyReference(given);
  const chosen = reference && resolvePlacementPolicy(context, reference);
  return chosen === undefined ? options : withPolicy(options, chosen.policy?.name);
}

/** A new table inherits the policy of its database unless it names one. Throws 8006 if a temporary table names one. */
export function newOptionsWithPolicy(
  context: DdlContext,
  options: TableInfo['options'],
  given: readonly ddl.TableOption[],
  database: Pick<DatabaseInfo, 'placement'>,
  isTemporary: boolean,
): TableInfo['options'] {
  const reference = lastPolicyReference(given);
  if (!isTemporary) {
    const inherited = isPlacementIgnored(context) ? undefined : database.placement?.name;
    return optionsWithPolicy(context, withPolicy(options, inherited), given);
  }
  if (reference?.name !== undefined && !reference.isInComment) throw sqlErrors.optionOnTemporaryTable('PLACEMENT');
  return options;
}

/** Throws 1735. */
export function partitionWithPolicy(
  context: DdlContext,
  { name: table, partitioning }: Pick<TableInfo, 'name' | 'partitioning'>,
  { partition: { name }, policy }: Extract<ddl.AlterTableAction, { readonly kind: 'partition-placement' }>,
): PartitioningInfo {
  if (partitioning === undefined) throw sqlErrors.partitionMgmtOnNonpartitioned();
  const named = findNamed(partitioning.partitions, name);
  if (named === undefined) throw sqlErrors.unknownPartition(name, table);
  const chosen = resolvePlacementPolicy(context, policy);
  if (chosen === undefined) return partitioning;
  const partitions = partitioning.partitions.map((partition) =>
    partition === named ? { ...partition, options: withPolicy(partition.options, chosen.policy?.name) } : partition,
  );
  return { ...partitioning, partitions };
}
