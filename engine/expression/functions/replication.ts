/**
 * GTID_SUBSET, GTID_SUBTRACT and WAIT_FOR_EXECUTED_GTID_SET. SOURCE_POS_WAIT and MASTER_POS_WAIT return NULL, because
 * Shoal is never a replica.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { GtidSet } from '../../types/gtid-set.ts';
import { castTo } from '../cast/implicit-cast.ts';
import { liftMany, liftRows } from '../compiled-node.ts';
import type { FunctionDefinition } from '../definition.ts';
import { IMMUTABLE, WAITS } from '../function-traits.ts';
import { bigintType, binaryCollation, stringType, textLength, withNullable } from '../result-types.ts';
import { scalar } from '../scalar.ts';

function parseGtids(text: string): GtidSet {
  const gtids = GtidSet.parse(text);
  if (gtids === undefined) throw sqlErrors.malformedGtidSet(text);
  return gtids;
}

/** Defines a function that always returns NULL. */
function nothing(name: string, minArgs: number, maxArgs: number): FunctionDefinition {
  return {
    name,
    minArgs,
    maxArgs,
    traits: WAITS,
    resolve: (args, options) => ({
      kind: 'call',
      name,
      args: args.map((arg) => castTo(arg, 'text', options.collationConnection)),
      type: withNullable(bigintType(false, 21), true),
    }),
    compile: (call, args) => liftMany({ type: call.type, pure: true, quiet: true }, args, 'pass', () => null),
  };
}

/** Takes a GTID set and a timeout in seconds. Throws error 1772 for a malformed set and 1210 for an invalid timeout. */
const waitForGtids: FunctionDefinition = {
  name: 'wait_for_executed_gtid_set',
  minArgs: 1,
  maxArgs: 2,
  traits: { ...WAITS, inTableDefinitions: 'allowed' },
  resolve: ([gtids, timeout], options) => ({
    kind: 'call',
    name: 'wait_for_executed_gtid_set',
    args: [
      ...(gtids === undefined ? [] : [castTo(gtids, 'text', options.collationConnection)]),
      ...(timeout === undefined ? [] : [castTo(timeout, 'real', binaryCollation)]),
    ],
    type: bigintType(false, 21),
  }),
  compile: (call, args) =>
    liftRows({ type: call.type, pure: false, sequential: true }, args, (row, context) => {
      const gtids = parseGtids(String(args[0]?.row(row, context) ?? 'NULL'));
      const timeout = args[1] === undefined ? 0 : args[1].row(row, context);
      if (timeout === null || Number(timeout) < 0) throw sqlErrors.wrongArguments('WAIT_FOR_EXECUTED_GTID_SET.');
      return context.session.waitForGtids(gtids, Number(timeout));
    }),
};

export const replicationFunctions: readonly FunctionDefinition[] = [
  waitForGtids,
  scalar({
    name: 'gtid_subset',
    traits: IMMUTABLE,
    args: ['text', 'text'],
    result: bigintType(false, 21),
    evaluate: (_context, part, whole) => (parseGtids(whole).contains(parseGtids(part)) ? 1 : 0),
  }),
  scalar({
    name: 'gtid_subtract',
    traits: IMMUTABLE,
    args: ['text', 'text'],
    result: ({ originals, collation }) => stringType(textLength(originals[0]!.type) * 2, collation),
    evaluate: (_context, set, removed) => parseGtids(set).minus(parseGtids(removed)).toString(),
  }),
  nothing('source_pos_wait', 2, 4),
  nothing('master_pos_wait', 2, 4),
];
