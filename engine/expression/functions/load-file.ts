/**
 * LOAD_FILE() in statements that evaluate their rows one at a time. The statement is suspended while the file is read.
 * In queries, a step of the plan reads the file instead; see `sql/planning/binder/bind-stored-call.ts`.
 */

import { tooLongForPacket } from '../diagnostics.ts';
import { BLOCKING_TRAITS } from '../function-traits.ts';
import { bytesType } from '../result-types.ts';
import { defineRowByRowFunction } from '../scalar.ts';

const MAX_RESULT_BYTES = 16_777_216;

export const loadFile = defineRowByRowFunction({
  name: 'load_file',
  traits: BLOCKING_TRAITS,
  args: ['text'],
  result: bytesType(MAX_RESULT_BYTES),
  evaluate: (context, argument) => {
    const name = argument(0);
    const contents = name === null ? null : (context.session.loadFile?.(String(name)) ?? null);
    return contents === 'too long' ? tooLongForPacket(context, 'load_file') : contents;
  },
});
