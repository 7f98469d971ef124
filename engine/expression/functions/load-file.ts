/**
 * LOAD_FILE() in statements that evaluate their rows one at a time. The statement is suspended while the file is read.
 * In queries, a step of the plan reads the file instead; see `sql/planning/binder/bind-stored-call.ts`.
 */

import { castTo } from '../cast/implicit-cast.ts';
import { liftRows } from '../compiled-node.ts';
import type { FunctionDefinition } from '../definition.ts';
import { tooLongForPacket } from '../diagnostics.ts';
import { BLOCKING_TRAITS } from '../function-traits.ts';
import { bytesType, withNullable } from '../result-types.ts';

const MAX_RESULT_BYTES = 16_777_216;

export const loadFile: FunctionDefinition = {
  name: 'load_file',
  minArgs: 1,
  maxArgs: 1,
  traits: BLOCKING_TRAITS,
  resolve: (args, options) => ({
    kind: 'call',
    name: 'load_file',
    args: args.map((arg) => castTo(arg, 'text', options.collationConnection)),
    type: withNullable(bytesType(MAX_RESULT_BYTES), true),
  }),
  compile: (call, args) =>
    liftRows({ type: call.type, pure: false, sequential: true }, args, (row, context) => {
      const name = args[0]?.row(row, context) ?? null;
      const contents = name === null ? null : (context.session.loadFile?.(String(name)) ?? null);
      return contents === 'too long' ? tooLongForPacket(context, 'load_file') : contents;
    }),
};
