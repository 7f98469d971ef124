/**
 * The server's side of a search in a vector index. It runs as a small query in the replica process or on the nodes. Copying
 * the session for that query costs as much as the search, so one that needs no session is sent as a single request.
 */

import { memoized } from '../../../base/index.ts';
import type { Batch } from '../../../engine/index.ts';
import { ColumnarUnavailableError } from '../../offload/failure.ts';
import { encodeUint32 } from '../../offload/link.ts';
import { packSubplan } from '../../offload/portable-query.ts';
import { packedQueryFactory } from '../../offload/relay.ts';
import { requestSearch } from '../../offload/search-request.ts';
import type { NearestSearch, PhysicalScan } from '../../planning/plan/physical-plan.ts';
import { typesOf } from '../../planning/plan/plan-walk.ts';
import { drain } from '../../session/state/result-delivery.ts';
import type { RunningSession, StatementRun } from '../../session/state/statement-run.ts';
import type { VectorSearchRequest } from '../../statement/statement-context.ts';
import type { ColumnarRoute } from '../columnar-router.ts';
import { MAX_VECTOR_LAG_WAIT_MS } from '../limits.ts';
import { argumentsOf, candidateBatch, decodeCandidates, encodeSearch, needsSession } from './search-messages.ts';

const packedSearches = new WeakMap<PhysicalScan, Buffer>();

/** Returns the candidates of all shards, or undefined if the replicas cannot serve the search. */
export async function searchReplicas(
  route: ColumnarRoute,
  request: VectorSearchRequest<NearestSearch['search']>,
  run: StatementRun,
  session: RunningSession,
): Promise<readonly Batch[] | undefined> {
  const { search, parameters, ts } = request;
  const query = memoized(packedSearches, search, packSubplan);
  const output = typesOf(search);
  try {
    const waitLimit = { limitMs: MAX_VECTOR_LAG_WAIT_MS, checkInterrupted: () => run.checkInterrupted() };
    const { host, nodes } = await route.reach(ts, waitLimit);
    if (nodes === undefined && !needsSession(search.probe)) {
      const body = [encodeUint32(query.length), query, encodeSearch(ts, argumentsOf(search.probe, parameters, run))];
      return [candidateBatch(decodeCandidates(await requestSearch(host, body, waitLimit.checkInterrupted)), output)];
    }
    const statement = { run, session, deadlineMs: Number.POSITIVE_INFINITY };
    const relay = packedQueryFactory(query, output, statement, {
      parameters,
      rowFormat: undefined,
      columnsAt: ts,
      spread: route.spread,
    });
    const batches: Batch[] = [];
    await drain(
      relay(host, undefined, nodes),
      (batch) => void batches.push(batch),
      () => undefined,
    );
    return batches;
  } catch (error) {
    if (!(error instanceof ColumnarUnavailableError)) throw error;
    const other = route.failover?.(error);
    return other && (await searchReplicas(other, request, run, session));
  }
}
