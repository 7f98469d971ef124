/**
 * Estimates from a statement's tokens how much heap it will need once it is parsed, planned and compiled. The constants
 * were measured by growing statements of one kind until they filled the heap.
 */

import { TOKEN } from './tokens.ts';

const PUNCTUATION_BYTES = 32;
const NUMBER_BYTES = 200;
const OPERATOR_BYTES = 500;
const DEFAULT_TOKEN_BYTES = 800;
/** The cost of a SELECT, including the operators of its plan. */
const QUERY_BLOCK_MEMORY_BYTES = 8000;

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
      return symbol === 'SELECT' ? QUERY_BLOCK_MEMORY_BYTES : DEFAULT_TOKEN_BYTES;
  }
}
