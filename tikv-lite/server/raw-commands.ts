/**
 * The RawKV commands of tikvpb.Tikv. An invalid request is reported in the `error` field of the response. Scans return
 * the full requested number of pairs, because clients take a shorter result for the end of the region.
 */

import { type KvPair, keyFromBytes, type Logger } from '../../base/index.ts';
import { kvrpcpb } from '../../base/rpc/index.ts';
import { rangeFromProto } from '../../pd/rpc/index.ts';
import { RawRegion } from '../raw/raw-region.ts';
import type { KvService } from '../txn/kv-service.ts';
import { Latches } from '../txn/latches.ts';
import { type CommandWrapper, commandWrapper } from './command-support.ts';
import {
  contextFromProto,
  keysFromBytes,
  NO_BYTES,
  pairFromProto,
  pairToProto,
  scanRangeFromProto,
} from './convert/basics.ts';

/** The request cannot be served as it is. */
class RefusedRequest extends Error {
  override readonly name = 'RefusedRequest';
}

const TTL_NOT_ENABLED = 'TTL is not enabled on this store';

function refuseTtl(ttl: bigint): void {
  if (ttl !== 0n) throw new RefusedRequest(TTL_NOT_ENABLED);
}

export function rawCommands(kv: KvService, logger: Logger | undefined) {
  const answering = commandWrapper(logger);
  const latches = new Latches();

  /** Returns the request's region, which this store must lead. Rejects with RegionError or RefusedRequest. */
  const regionOf = async (request: {
    readonly context?: kvrpcpb.Context | undefined;
    readonly cf?: string;
  }): Promise<RawRegion> => {
    if (request.context !== undefined && request.context.apiVersion !== kvrpcpb.APIVersion.V1)
      throw new RefusedRequest('API version mismatch: this store uses v1');
    if (request.cf !== undefined && request.cf !== '' && request.cf !== 'default')
      throw new RefusedRequest(`no column family ${request.cf}`);
    return new RawRegion(await kv.requireLeader(contextFromProto(request.context)), latches);
  };
  /** Like `answering`, for the commands whose response has an `error` field. */
  const refusable: CommandWrapper = (type, run) =>
    answering(type, (request) =>
      run(request).catch((error: unknown) => {
        if (!(error instanceof RefusedRequest)) throw error;
        return { ...type.decode(NO_BYTES), error: error.message };
      }),
    );

  return {
    rawGet: refusable(kvrpcpb.RawGetResponse, async (request: kvrpcpb.RawGetRequest) => {
      const region = await regionOf(request);
      const found = region.get(keyFromBytes(request.key));
      return { error: '', value: found ?? NO_BYTES, notFound: found === undefined };
    }),

    rawBatchGet: answering(kvrpcpb.RawBatchGetResponse, async (request: kvrpcpb.RawBatchGetRequest) => {
      const region = await regionOf(request);
      const pairs: kvrpcpb.KvPair[] = [];
      for (const key of keysFromBytes(request.keys)) {
        const found = region.get(key);
        if (found !== undefined) pairs.push(pairToProto({ key, value: found }));
      }
      return { pairs };
    }),

    rawPut: refusable(kvrpcpb.RawPutResponse, async (request: kvrpcpb.RawPutRequest) => {
      refuseTtl(request.ttl);
      const write = { key: keyFromBytes(request.key), value: request.value };
      await (await regionOf(request)).put([write], { forCas: request.forCas });
      return { error: '' };
    }),

    rawBatchPut: refusable(kvrpcpb.RawBatchPutResponse, async (request: kvrpcpb.RawBatchPutRequest) => {
      const { pairs, ttl, ttls, forCas } = request;
      for (const at of pairs.keys()) refuseTtl(ttls[ttls.length === 1 ? 0 : at] ?? ttl);
      const writes = pairs.map(pairFromProto);
      await (await regionOf(request)).put(writes, { forCas });
      return { error: '' };
    }),

    rawDelete: refusable(kvrpcpb.RawDeleteResponse, async (request: kvrpcpb.RawDeleteRequest) => {
      await (await regionOf(request)).delete([keyFromBytes(request.key)], { forCas: request.forCas });
      return { error: '' };
    }),

    rawBatchDelete: refusable(kvrpcpb.RawBatchDeleteResponse, async (request: kvrpcpb.RawBatchDeleteRequest) => {
      await (await regionOf(request)).delete(keysFromBytes(request.keys), { forCas: request.forCas });
      return { error: '' };
    }),

    rawScan: answering(kvrpcpb.RawScanResponse, async (request: kvrpcpb.RawScanRequest) => {
      const range = scanRangeFromProto(request, request.reverse);
      const pairs = await (await regionOf(request)).scan(range, request.limit, request.reverse);
      return { kvs: toProto(pairs, request.keyOnly) };
    }),

    rawBatchScan: answering(kvrpcpb.RawBatchScanResponse, async (request: kvrpcpb.RawBatchScanRequest) => {
      const region = await regionOf(request);
      const kvs: kvrpcpb.KvPair[] = [];
      for (const range of request.ranges) {
        const pairs = await region.scan(scanRangeFromProto(range, request.reverse), request.eachLimit, request.reverse);
        for (const pair of toProto(pairs, request.keyOnly)) kvs.push(pair);
      }
      return { kvs };
    }),

    rawDeleteRange: refusable(kvrpcpb.RawDeleteRangeResponse, async (request: kvrpcpb.RawDeleteRangeRequest) => {
      await (await regionOf(request)).deleteRange(rangeFromProto(request.startKey, request.endKey));
      return { error: '' };
    }),

    rawGetKeyTTL: refusable(kvrpcpb.RawGetKeyTTLResponse, async (request: kvrpcpb.RawGetKeyTTLRequest) => {
      await regionOf(request);
      throw new RefusedRequest(TTL_NOT_ENABLED);
    }),

    rawCompareAndSwap: refusable(kvrpcpb.RawCASResponse, async (request: kvrpcpb.RawCASRequest) => {
      const region = await regionOf(request);
      refuseTtl(request.ttl);
      const { succeeded, previous } = await region.compareAndSwap({
        key: keyFromBytes(request.key),
        expected: request.previousNotExist ? undefined : request.previousValue,
        value: request.delete ? undefined : request.value,
      });
      return {
        error: '',
        succeed: succeeded,
        previousNotExist: previous === undefined,
        previousValue: previous ?? NO_BYTES,
      };
    }),

    rawChecksum: refusable(kvrpcpb.RawChecksumResponse, async (request: kvrpcpb.RawChecksumRequest) => {
      const region = await regionOf(request);
      const ranges = request.ranges.map(({ startKey, endKey }) => rangeFromProto(startKey, endKey));
      const { checksum, keys, bytes } = await region.checksum(ranges);
      return { error: '', checksum, totalKvs: BigInt(keys), totalBytes: BigInt(bytes) };
    }),
  };
}

function toProto(pairs: readonly KvPair[], isKeyOnly: boolean): kvrpcpb.KvPair[] {
  return pairs.map(({ key, value }) => pairToProto({ key, value: isKeyOnly ? NO_BYTES : value }));
}
