/** The statements and clauses that MySQL 8.0 cannot parse in the body of a view or stored program. */

import { type SqlError, sqlErrors } from '../../../../engine/index.ts';
import type * as ast from '../../../../parser/index.ts';
import { NUMERIC_OPTIONS } from './logged-extensions.ts';

type Node = { readonly kind?: unknown };
type NodeKind = (ast.Statement | ast.ShowTarget | ast.AlterTableAction | ast.TableOption | ast.ColumnOption)['kind'];

const KINDS: ReadonlySet<unknown> = new Set<NodeKind | 'parquet'>([
  ...(['admin', 'backup', 'binding', 'placement-policy', 'query-watch', 'sequence', 'set-config', 'split'] as const),
  ...(['flashback-database', 'flashback-table', 'flashback-to-timestamp'] as const),
  // These are clauses.
  ...(['auto-random', 'parquet', 'partition-placement', 'remove-ttl', 'set-tiflash-replica', 'ttl'] as const),
  ...(['set-vector-format', 'vector-format'] as const),
]);

const SHOW_TARGETS =
  /^(analyze|backup|bindings|builtins|config|restores|stats_)|library|next_row_id|placement|regions|resource group|sequence/;
const MYSQL_RESOURCE_GROUP_OPTIONS = /^(type|vcpu|thread_priority|enable|disable|force)$/i;

/** Several kinds of node have these properties. */
const CLAUSES_BY_PROPERTY = Object.entries({
  asOf: 'AS OF',
  placementPolicy: 'PLACEMENT POLICY',
  qualify: 'QUALIFY',
  resourceGroup: 'RESOURCE GROUP',
  sample: 'TABLESAMPLE',
  tiflashReplicas: 'SET TIFLASH REPLICA',
  dryRun: 'DRY RUN',
});

function extensionName(node: Node): string | undefined {
  if (KINDS.has(node.kind)) return String(node.kind).replaceAll('-', ' ');
  const clause = CLAUSES_BY_PROPERTY.find(([property]) => Reflect.get(node, property) !== undefined);
  if (clause !== undefined) return clause[1];
  switch (node.kind) {
    case 'join':
      return (node as ast.Join).type === 'full' ? 'FULL OUTER JOIN' : undefined;
    case 'select': {
      const { groupBy } = node as ast.Select;
      if (groupBy?.sets !== undefined) return 'GROUPING SETS';
      return groupBy?.items.some(({ descending }) => descending) === true ? 'DESC' : undefined;
    }
    case 'show': {
      const { kind } = (node as ast.ShowStatement).what;
      return SHOW_TARGETS.test(kind) ? `SHOW ${kind}` : undefined;
    }
    case 'resource-group': {
      const { conditional, options } = node as ast.ResourceGroupStatement;
      return conditional ? 'IF' : options.find(({ name }) => !MYSQL_RESOURCE_GROUP_OPTIONS.test(name))?.name;
    }
    case 'other': {
      const { name = '' } = node as { readonly name?: string };
      return NUMERIC_OPTIONS.has(name) || name.startsWith('ttl_') ? name : undefined;
    }
    default:
      return undefined;
  }
}

/** Returns MySQL's error for one node of a syntax tree. */
export function shoalOnlySyntaxError(node: Node): SqlError | undefined {
  // DECLARE … HANDLER has the same kind as the HANDLER statement, but no table.
  if ((node.kind === 'handler' && 'table' in node) || node.kind === 'help')
    return sqlErrors.spBadStatement(node.kind.toUpperCase());
  if (node.kind === 'table-maintenance' && Reflect.get(node, 'operation') === 'check')
    return sqlErrors.spBadStatement('CHECK');
  const name = extensionName(node);
  return name === undefined ? undefined : sqlErrors.syntaxOfShoalOnly(name.toUpperCase());
}
