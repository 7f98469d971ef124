/**
 * The internal function that implements MATCH … AGAINST. It computes a row's relevance from the searched columns and
 * from the full-text index statistics, which it receives as a serialized argument.
 */

import { relevanceOf, TokenizedRow } from '../../fulltext/relevance.ts';
import { castTo } from '../cast/implicit-cast.ts';
import { liftMany } from '../compiled-node.ts';
import type { FunctionDefinition } from '../definition.ts';
import { IMMUTABLE } from '../function-traits.ts';
import { doubleType } from '../result-types.ts';

export const MATCH = 'match against';

export const matchFunction: FunctionDefinition = {
  name: MATCH,
  minArgs: 2,
  maxArgs: 17,
  traits: IMMUTABLE,
  resolve: (args, options) => ({
    kind: 'call',
    name: MATCH,
    args: args.map((arg) => castTo(arg, 'text', options.collationConnection)),
    type: { ...doubleType(), nullable: false },
  }),
  compile: (call, args) => {
    let last: string | undefined;
    let search: ReturnType<typeof relevanceOf> | undefined;
    return liftMany({ type: call.type, pure: true, quiet: true }, args, 'pass', (_context, [figures, ...texts]) => {
      if (typeof figures !== 'string') return 0;
      if (search === undefined || figures !== last) {
        search = relevanceOf(figures);
        last = figures;
      }
      return search.relevance.of(new TokenizedRow(texts as (string | null)[], search.words));
    });
  },
};
