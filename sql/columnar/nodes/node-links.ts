/** The transport from gateways and columnar nodes to columnar nodes. `cli/columnar` implements it with gRPC. */

import type { Ts } from '../../../base/index.ts';
import { ColumnarUnavailableError } from '../../offload/failure.ts';
import type { FragmentStarter, FragmentStream } from '../../offload/parts.ts';
import type { NodeStatus } from './node-status.ts';

export interface FragmentRequest {
  /** The address of the node that serves each shard in this query. A node may serve several. */
  readonly nodes: readonly string[];
  /** The index of the shard that the fragment reads. */
  readonly shard: number;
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

/** Returns the function that starts one query's fragments on the nodes. Their errors name the node that failed. */
export function fragmentStarter(
  links: NodeTransport,
  common: Pick<FragmentRequest, 'nodes' | 'build' | 'patienceMs'>,
): FragmentStarter {
  return (fragment) => {
    const address = common.nodes[fragment.shard]!;
    const stream = links.start(address, { ...common, ...fragment });
    const fail = (error: unknown): never => {
      // The node may only be passing on the failure of another.
      if (error instanceof ColumnarUnavailableError) error.node ??= address;
      throw error;
    };
    return { next: () => stream.next().catch(fail), close: () => stream.close() };
  };
}
