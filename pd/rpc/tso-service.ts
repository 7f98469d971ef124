/**
 * The server side of the TSO stream. Each request asks for a batch of timestamps, and responses are sent in request
 * order.
 */

import { isPromise, type Ts } from '../../base/index.ts';
import { type MessageStream, type pdpb, RpcError } from '../../base/rpc/index.ts';
import type { PlacementDriver } from '../server/placement-driver.ts';
import { timestampToProto } from './convert-heartbeat.ts';

const MAX_BATCH = 1 << 17;

export function serveTso(
  driver: PlacementDriver,
  stream: MessageStream<pdpb.TsoRequest, pdpb.TsoResponse>,
  checkCluster: (header: pdpb.RequestHeader | undefined) => void,
): void {
  const header = { clusterId: driver.clusterId };
  /** Set while a request waits for the timestamp bound to be persisted. Later requests queue after it. */
  let tail: Promise<void> | undefined;
  const answer = ({ count, sequences: requests }: pdpb.TsoRequest, ts: Ts): void => {
    const sequences = requests.map((request, i) => driver.sequencer.handle(request, ts - BigInt(i)));
    stream.send({ header, count, timestamp: timestampToProto(ts), sequences, majorityTimeMs: driver.majorityTimeMs() });
  };
  const fail = (error: unknown): void => {
    stream.cancel(new RpcError('unavailable', String(error)));
  };
  stream.onMessage((request) => {
    const { count } = request;
    try {
      checkCluster(request.header);
      if (count < Math.max(1, request.sequences.length) || count > MAX_BATCH)
        throw new RpcError('invalid-argument', `invalid timestamp batch size ${count}`);
    } catch (error) {
      stream.cancel(error instanceof RpcError ? error : new RpcError('internal', String(error)));
      return;
    }
    const ts = tail === undefined ? driver.getTsBatch(count) : tail.then(() => driver.getTsBatch(count));
    if (!isPromise(ts)) {
      answer(request, ts);
      return;
    }
    const turn: Promise<void> = ts.then((later) => answer(request, later)).catch(fail);
    tail = turn;
    void turn.then(() => {
      if (tail === turn) tail = undefined;
    });
  });
  stream.onEnd(() => stream.end());
}
