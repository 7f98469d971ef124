/**
 * GTID_SUBSET, GTID_SUBTRACT, WAIT_FOR_EXECUTED_GTID_SET and SOURCE_POS_WAIT.
 */

import { sqlErrors } from '../../errors/sql-errors.ts';
import { GtidSet } from '../../types/gtid-set.ts';
import { castTo } from '../cast/implicit-cast.ts';
import { liftRows } from '../compiled-node.ts';
import type { FunctionDefinition } from '../definition.ts';
import { BLOCKING_TRAITS, IMMUTABLE } from '../function-traits.ts';
import { bigintType, binaryCollation, stringType, textLength, withNullable } from '../result-types.ts';
import { scalar } from '../scalar.ts';

function parseGtids(text: string): GtidSet {
  const gtids = GtidSet.parse(text);
  if (gtids === undefined) throw sqlErrors.malformedGtidSet(text);
  return gtids;
}

/** Takes a file, a position, a timeout in seconds and a channel. Throws error 1210 for a negative timeout. */
function defineSourcePosWait(name: string): FunctionDefinition {
  return {
    name,
    minArgs: 2,
    maxArgs: 4,
    traits: BLOCKING_TRAITS,
    resolve: (args, options) => ({
      kind: 'call',
      name,
      args: args.map((arg, i) => castTo(arg, i === 1 || i === 2 ? 'real' : 'text', options.collationConnection)),
      type: withNullable(bigintType(false, 21), true),
    }),
    compile: (call, args) =>
      liftRows({ type: call.type, pure: false, sequential: true }, args, (row, context) => {
        const [file, position, timeout = 0, channel] = args.map((arg) => arg.row(row, context));
        if (file === null || file === '' || channel === null) return null;
        if (Number(timeout) < 0) throw sqlErrors.wrongArguments('SOURCE_POS_WAIT.');
        return context.session.waitForSourcePosition({
          file: String(file),
          position: Number(position),
          timeoutSeconds: Number(timeout),
          channel: channel === undefined ? undefined : String(channel),
        });
      }),
  };
}

/** Takes a GTID set and a timeout in seconds. Throws error 1772 for a malformed set and 1210 for an invalid timeout. */
const waitForGtids: FunctionDefinition = {
  name: 'wait_for_executed_gtid_set',
  minArgs: 1,
  maxArgs: 2,
  traits: { ...BLOCKING_TRAITS, inTableDefinitions: 'allowed' },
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
  defineSourcePosWait('source_pos_wait'),
  defineSourcePosWait('master_pos_wait'),
];
