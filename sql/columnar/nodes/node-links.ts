/** The transport from gateways and columnar nodes to columnar nodes. `cli/columnar` implements it with gRPC. */

import type { Ts } from '../../../base/index.ts';
import type { FragmentStarter, FragmentStream } from '../../offload/parts.ts';
import type { NodeStatus } from './node-status.ts';

export interface FragmentRequest {
  /** The addresses of all nodes, in shard order. */
  readonly nodes: readonly string[];
  readonly build: string;
  readonly tables: readonly number[];
  readonly ts: Ts;
  /** How long to wait for lagging replicas. Infinity waits as long as the caller does. */
  readonly patienceMs: number;
  readonly query: Uint8Array;
}

export interface NodeTransport {
  /** Rejects if the node is unreachable. */
  status(address: string): Promise<NodeStatus>;
  start(address: string, request: FragmentRequest): FragmentStream;
  close(): void;
}

/** Returns the function that starts one query's fragments on the nodes. */
export function fragmentStarter(
  links: NodeTransport,
  common: Pick<FragmentRequest, 'nodes' | 'build' | 'patienceMs'>,
): FragmentStarter {
  return ({ node, tables, ts, query }) => links.start(common.nodes[node]!, { ...common, tables, ts, query });
}
