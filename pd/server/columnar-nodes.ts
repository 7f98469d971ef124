/**
 * The list of nodes that hold columnar replicas, in the order in which they joined. A node's position in the list
 * determines which shards of the rows it holds (see `sql/columnar`). The list therefore changes only when a node joins
 * or is removed.
 */

import type { ColumnarNodeResponse } from '../client/pd-admin.ts';
import { PdError } from '../protocol/messages.ts';
import type { DurableState } from '../state/durable-state.ts';

export type ColumnarNodeList = Pick<DurableState, 'columnarNodes'>;

/** The limit is low because every node consumes the whole change feed and every query goes to all nodes. */
const MAX_NODES = 32;

export function columnarNodes({ columnarNodes: nodes = [] }: ColumnarNodeList): readonly ColumnarNodeResponse[] {
  return nodes.map((address, at) => ({ share: at + 1, address }));
}

export function withColumnarNode<State extends ColumnarNodeList>(state: State, address: string): State {
  const { columnarNodes = [] } = state;
  if (columnarNodes.includes(address)) return state;
  if (columnarNodes.length >= MAX_NODES)
    throw new PdError('invalid-value', `there can be at most ${MAX_NODES} columnar nodes`);
  return { ...state, columnarNodes: [...columnarNodes, address] };
}

export function withoutColumnarNode<State extends ColumnarNodeList>(state: State, address: string): State {
  const { columnarNodes = [] } = state;
  if (!columnarNodes.includes(address)) throw new PdError('invalid-value', `there is no columnar node ${address}`);
  return { ...state, columnarNodes: columnarNodes.filter((other) => other !== address) };
}
