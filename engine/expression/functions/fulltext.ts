/**
 * The internal function that implements MATCH … AGAINST. It computes a row's relevance from the searched columns and
 * from the full-text index statistics, which it receives as a serialized argument.
 */

import { relevanceOf } from '../../fulltext/relevance.ts';
import { castTo } from '../cast/implicit-cast.ts';
import { vectorizeVariadic } from '../compiled-node.ts';
import type { FunctionDefinition } from '../definition.ts';
import { callOf } from '../expression.ts';
import { IMMUTABLE } from '../function-traits.ts';
import { memoizeLast } from '../memoize-last.ts';
import { doubleType } from '../result-types.ts';

export const MATCH = 'match against';

export const matchFunction: FunctionDefinition = {
  name: MATCH,
  minArgs: 2,
  maxArgs: 17,
  traits: IMMUTABLE,
  resolve: (args, options) =>
    callOf(
      MATCH,
      args.map((arg) => castTo(arg, 'text', options.collationConnection)),
      { ...doubleType(), nullable: false },
    ),
  compile: (call, args) => {
    const scorerOf = memoizeLast(relevanceOf);
    return vectorizeVariadic(
      { type: call.type, pure: true, quiet: true },
      args,
      'pass',
      (_context, [figures, ...texts]) => {
        if (typeof figures !== 'string') return 0;
        return scorerOf(figures)(texts as (string | null)[]);
      },
    );
  },
};
