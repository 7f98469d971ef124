/** CREATE, ALTER and DROP DATABASE. */

import type { DatabaseId } from '../../../base/index.ts';
import { type Collation, type DatabaseInfo, sqlErrors } from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import { checkedCollation } from '../../planning/binder/column-type.ts';
import { checkReplicaCount, columnarReplicasOf, withColumnarReplicas } from '../../schema/catalog/columnar-replicas.ts';
import { givenOrCurrentDatabase } from '../../statement/default-database.ts';
import { logColumnarReplicas, logDatabaseChange } from './compatibility/logged-table.ts';
import {
  changeNamedTables,
  changeSchema,
  charsetCollation,
  collationOf,
  type DdlContext,
  storedDatabase,
  throwOrAddNote,
  writableDatabase,
} from './ddl-context.ts';
import { resolvePlacementPolicy } from './placement-options.ts';
import { recycleDatabase } from './recovery/recycle.ts';

export async function createDatabase(context: DdlContext, node: ddl.CreateDatabase): Promise<number> {
  const name = node.name.name;
  checkDatabaseName(name);
  logDatabaseChange(context);
  const server = { collation: String(context.statement.variable('collation_server').value) };
  const collation = databaseCollation(context, node.options, collationOf(server));
  const chosen = node.options.placementPolicy && resolvePlacementPolicy(context, node.options.placementPolicy);
  await changeSchema(context, (schema) => {
    if (schema.snapshot.hasDatabase(name)) {
      throwOrAddNote(node.ifNotExists, context, sqlErrors.dbCreateExists(name));
      return;
    }
    schema.putDatabase({
      id: schema.allocateId() as DatabaseId,
      name,
      charset: collation.charset,
      collation: collation.name,
      placement: chosen?.policy && { id: chosen.policy.id, name: chosen.policy.name },
    });
  });
  return 1;
}

export function checkDatabaseName(name: string): void {
  if (name === '' || name.endsWith(' ')) throw sqlErrors.wrongDbName(name);
  if (name.length > 64) throw sqlErrors.tooLongIdent(name);
}

function databaseCollation(context: DdlContext, options: ddl.DatabaseOptions, inherited: Collation): Collation {
  if (options.collation !== undefined) return checkedCollation(options.collation, options.charset);
  return options.charset === undefined ? inherited : charsetCollation(context, options.charset);
}

export async function alterDatabase(context: DdlContext, node: ddl.AlterDatabase): Promise<number> {
  const name = givenOrCurrentDatabase(node.name, context.statement.currentDatabase());
  checkDatabaseName(name);
  if (node.tiflashReplicas !== undefined) return setColumnarReplicas(context, name, node.tiflashReplicas);
  const { placementPolicy, readOnly } = node.options;
  logDatabaseChange(context);
  const chosen = placementPolicy && resolvePlacementPolicy(context, placementPolicy);
  await changeSchema(context, (schema) => {
    const { info } = (mayAlterIfReadOnly(node.options) ? storedDatabase : writableDatabase)(schema, context, name);
    const collation = databaseCollation(context, node.options, collationOf(info));
    const policy = chosen === undefined ? info.placement : chosen.policy;
    const placement = policy && { id: policy.id, name: policy.name };
    const isReadOnly: DatabaseInfo['isReadOnly'] = (readOnly ?? info.isReadOnly) || undefined;
    schema.putDatabase({ ...info, charset: collation.charset, collation: collation.name, placement, isReadOnly });
  });
  return 1;
}

/** The other options of a read-only database can change only in a statement that makes it writable. */
function mayAlterIfReadOnly({ readOnly, ...others }: ddl.DatabaseOptions): boolean {
  return readOnly === false || (readOnly === true && Object.values(others).every((option) => option === undefined));
}

/** Sets the replica count of the tables that the database has now, all in one schema change. */
async function setColumnarReplicas(context: DdlContext, name: string, count: number): Promise<number> {
  checkReplicaCount(count);
  await changeSchema(context, async (schema) => {
    const { info, tables } = writableDatabase(schema, context, name);
    const differing = [...tables.values()].filter(
      (table) => table.view === undefined && columnarReplicasOf(table) !== count,
    );
    logColumnarReplicas(context, name, differing, count);
    for (const table of differing)
      schema.putTable(info, { ...table, options: withColumnarReplicas(table.options, count) });
  });
  return 0;
}

/** Returns the number of dropped tables, as MySQL does. */
export async function dropDatabase(context: DdlContext, node: ddl.DropDatabase): Promise<number> {
  const name = node.name.name;
  return changeNamedTables(context, async (schema): Promise<number> => {
    if (!schema.snapshot.hasDatabase(name)) {
      throwOrAddNote(node.ifExists, context, sqlErrors.dbDropExists(name));
      return 0;
    }
    const { info, tables } = writableDatabase(schema, context, name);
    await schema.dropDatabase(info);
    await recycleDatabase(context.catalog, schema, info, tables.values());
    return tables.size;
  });
}
