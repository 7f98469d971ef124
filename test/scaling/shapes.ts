/** All shapes of the scaling test. */

import { DEFINITIONS } from './definitions.ts';
import { EXPRESSIONS } from './expressions.ts';
import { QUERIES } from './queries.ts';
import { SESSIONS } from './sessions.ts';
import type { Shape } from './shape.ts';

/** Returns the shapes whose names match the regular expression. */
export function shapesMatching(pattern: string): readonly Shape[] {
  const shapes = [...EXPRESSIONS, ...QUERIES, ...DEFINITIONS, ...SESSIONS].filter(({ name }) =>
    new RegExp(pattern).test(name),
  );
  if (shapes.length === 0) throw new Error(`no shape matches ${pattern}`);
  return shapes;
}
