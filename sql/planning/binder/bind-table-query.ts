/** Binds `TABLE t` as `SELECT * FROM t`. */

import type * as ast from '../../../parser/index.ts';
import { plainSelect } from '../../../parser/index.ts';
import type { BindContext } from './bind-context.ts';
import { bindSelect, type QueryTail } from './bind-select.ts';
import type { BoundQuery, QueryBlock } from './block.ts';

export function bindStoredTableQuery(
  context: BindContext,
  block: QueryBlock,
  node: ast.TableQuery,
  tail: QueryTail,
): BoundQuery {
  const { start, end } = node;
  const table: ast.BaseTable = {
    kind: 'table',
    table: node.table,
    alias: undefined,
    partitions: [],
    indexHints: [],
    asOf: undefined,
    sample: undefined,
    start,
    end,
  };
  const everything: ast.SelectWildcard = { kind: 'wildcard', schema: undefined, table: undefined, start, end };
  const select = plainSelect([everything], [table], node);
  return bindSelect(context, block, select, tail);
}
