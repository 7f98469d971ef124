/** All shapes of the scaling test. */

import { CONTEXTS } from './contexts.ts';
import { DEFINITIONS } from './definitions.ts';
import { EXPRESSIONS } from './expressions.ts';
import { QUERIES } from './queries.ts';
import { SESSIONS } from './sessions.ts';
import type { Shape } from './shape.ts';

/** Returns the shapes whose names match the regular expression. */
export function shapesMatching(pattern: string): readonly Shape[] {
  const shapes = [...EXPRESSIONS, ...QUERIES, ...CONTEXTS, ...DEFINITIONS, ...SESSIONS].filter(({ name }) =>
    new RegExp(pattern).test(name),
  );
  if (shapes.length === 0) throw new Error(`no shape matches ${pattern}`);
  return shapes;
}

/** The shapes of `--short`: one or two for each part of the code that has had a fault of this kind. */
export const SHORT_PATTERN = `^(${[
  'OR of ranges',
  'AND of ORs',
  'IN rows',
  'arguments of JSON_(SET|MERGE_PATCH)',
  'cross join',
  'star of joins',
  'blocks of ten joins',
  'NOT EXISTS',
  'IN subqueries',
  'unused CTEs',
  'a large query in (a correlated EXISTS|a shared CTE)',
  'DISTINCT columns',
  'optimizer hints',
  '(pruned|ordered) partitions',
  'INSERT with a row alias',
  'DELETE of the first row',
  'default expressions',
  'ENUM members',
  'DROP of missing tables',
  'parameters of a function',
  'GTID intervals',
  'grants to one account',
  'too many: (tables|joins|subqueries|added columns|selected columns|added indexes|SET members)',
  'endless: (large values in one expression|LIKE in many rows|cross product)',
].join('|')})$`;
