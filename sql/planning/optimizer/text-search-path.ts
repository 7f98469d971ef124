/** The access path of a full-text search, which finds every row whose relevance is not zero. */

import { type Expression, MATCH } from '../../../engine/index.ts';
import { isExecutionConstant, rewrite, sameExpression } from '../plan/expressions.ts';
import type { DataSource } from '../plan/logical-plan.ts';
import { type AccessPath, fullScanPath, type TextSearchAccess } from './access-path.ts';
import { LOOKUP_COST } from './cost-units.ts';

const MATCH_SELECTIVITY = 0.05;

/** Returns the path if a condition rejects the rows without relevance, such as MATCH itself or `MATCH > 0`. */
export function fulltextAccessPath(source: DataSource): AccessPath | undefined {
  for (const condition of source.conditions) {
    const search = fulltextSearchFor(condition);
    if (search === undefined || (search.readsAllIf !== undefined && !source.figures.isFalse(search.readsAllIf)))
      continue;
    const estimatedRows = Math.max(1, source.estimatedRows * MATCH_SELECTIVITY);
    return { ...fullScanPath(source, estimatedRows, estimatedRows * (1 + LOOKUP_COST)), search };
  }
  return undefined;
}

function fulltextSearchFor(condition: Expression): TextSearchAccess | undefined {
  const match = findMatch(condition);
  const statistics = match?.kind === 'call' ? match.args[0] : undefined;
  if (match === undefined || statistics?.kind !== 'parameter') return undefined;
  if (match === condition) return { number: statistics.index, match, readsAllIf: undefined };
  const zero: Expression = { kind: 'constant', value: 0, type: match.type };
  const readsAllIf = rewrite(condition, (node) => (sameExpression(node, match) ? zero : undefined));
  return isExecutionConstant(readsAllIf) ? { number: statistics.index, match, readsAllIf } : undefined;
}

function findMatch(expression: Expression): Expression | undefined {
  if (expression.kind !== 'call') return undefined;
  return expression.name === MATCH ? expression : expression.args.map(findMatch).find((match) => match !== undefined);
}
