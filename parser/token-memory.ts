/**
 * What a statement takes of the heap once it is parsed, planned and compiled, told from its tokens before any of that is done. By
 * statements of one kind each, grown until they filled a heap.
 */

import { TOKEN } from './tokens.ts';

const PUNCTUATION_BYTES = 32;
const NUMBER_BYTES = 200;
const OPERATOR_BYTES = 500;
const OTHER_BYTES = 800;
/** With the operators of its plan. */
const QUERY_BYTES = 8000;

export function tokenMemory(type: number, symbol: string): number {
  switch (type) {
    case TOKEN.operator:
      return symbol === ',' || symbol === '(' || symbol === ')' ? PUNCTUATION_BYTES : OPERATOR_BYTES;
    case TOKEN.integer:
    case TOKEN.float:
      return NUMBER_BYTES;
    case TOKEN.parameter:
      return OPERATOR_BYTES;
    default:
      return symbol === 'SELECT' ? QUERY_BYTES : OTHER_BYTES;
  }
}
