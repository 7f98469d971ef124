/** CREATE, ALTER, DROP and SHOW CREATE PLACEMENT POLICY. */

import { sqlErrors, stableTableId, type TableInfo } from '../../../engine/index.ts';
import { type PlacementPolicyStatement, quoteIdentifier } from '../../../parser/index.ts';
import { notePlacementIgnored } from '../../execution/ddl/placement-options.ts';
import type { SchemaEdit } from '../../schema/catalog/catalog.ts';
import { allTables } from '../../schema/catalog/catalog-snapshot.ts';
import { type PlacementSettings, settingsText } from '../../schema/catalog/placement-policy.ts';
import {
  dropPolicy,
  newestPolicies,
  newPolicyId,
  policyNamed,
  putPolicy,
  readPolicies,
} from '../../schema/catalog/policy-store.ts';
import { policiesOf } from '../../schema/placement/placed-table.ts';
import { compilePolicy } from '../../schema/placement/policy-rules.ts';
import type { Session } from '../state/session.ts';
import type { CommandResult } from './command.ts';
import { addNote, textColumn } from './rows.ts';

const MAX_POLICY_NAME_LENGTH = 64;
const MEDIUMTEXT_LENGTH = 16_777_215;

export async function runPlacementPolicy(session: Session, statement: PlacementPolicyStatement): Promise<void> {
  if (session.state.variables.getByName('tidb_placement_mode') === 'IGNORE') return notePlacementIgnored(session.state);
  const { catalog } = session.planner;
  const settings = settingsOf(statement);
  if (statement.action !== 'drop') compilePolicy(settings);
  const followed = await catalog.changeSchema((schema) => applyPolicyChange(session, schema, statement, settings));
  await followed?.();
}

function settingsOf({ options }: PlacementPolicyStatement): PlacementSettings {
  return Object.fromEntries(options.flatMap(({ name, value }) => (value === '' || value === 0 ? [] : [[name, value]])));
}

type AfterCommit = (() => Promise<void>) | undefined;

async function applyPolicyChange(
  session: Session,
  schema: SchemaEdit,
  { action, orReplace, isConditional, policy: { name } }: PlacementPolicyStatement,
  settings: PlacementSettings,
): Promise<AfterCommit> {
  const policies = await readPolicies(schema.transaction);
  const known = policies.get(name.toLowerCase());
  if (action === 'create' && !(known !== undefined && orReplace)) {
    if (known !== undefined) {
      if (!isConditional) throw sqlErrors.placementPolicyExists(known.name);
      return void addNote(session, sqlErrors.placementPolicyExists(known.name));
    }
    if (name === '' || name.length > MAX_POLICY_NAME_LENGTH) throw sqlErrors.tooLongIdent(name);
    putPolicy(schema, { id: await newPolicyId(schema), name, settings });
    return undefined;
  }
  if (known === undefined && isConditional) return void addNote(session, sqlErrors.placementPolicyNotExists(name));
  const policy = policyNamed(policies, name);
  if (action === 'drop') {
    if (isUsed(schema, policy.name)) throw sqlErrors.placementPolicyInUse(policy.name);
    dropPolicy(schema, policy);
    return undefined;
  }
  const changed = { ...policy, settings };
  putPolicy(schema, changed);
  const tables = tablesUsingPolicy(schema, name);
  const updated = new Map(policies).set(name.toLowerCase(), changed);
  return session.planner.catalog.placement?.followPolicies(new Set(tables.map(stableTableId)), tables, updated);
}

function tablesUsingPolicy(schema: SchemaEdit, policy: string): readonly TableInfo[] {
  const isPolicy = (name: string): boolean => name.toLowerCase() === policy.toLowerCase();
  return allTables(schema.databases()).filter((table) => policiesOf(table).some(isPolicy));
}

function isUsed(schema: SchemaEdit, policy: string): boolean {
  const databases = [...schema.databases().values()];
  const isDefault = databases.some(({ info }) => info.placement?.name.toLowerCase() === policy.toLowerCase());
  return isDefault || tablesUsingPolicy(schema, policy).length > 0;
}

export async function showCreatePolicy(session: Session, name: string): Promise<CommandResult> {
  const policy = policyNamed(await newestPolicies(session.server.storage), name);
  const text = `CREATE PLACEMENT POLICY ${quoteIdentifier(policy.name)} ${settingsText(policy.settings)}`.trimEnd();
  return {
    columns: [textColumn('Policy', MAX_POLICY_NAME_LENGTH), textColumn('Create Policy', MEDIUMTEXT_LENGTH)],
    rows: [[policy.name, text]],
  };
}
