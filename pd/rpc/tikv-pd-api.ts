/** The client of the HTTP API of TiKV's PD. It has the sizes, the traffic and the store health that pdpb leaves out. */

import { z } from 'zod';
import { type KeyRange, MEGABYTE, type Timers } from '../../base/index.ts';
import { httpGet, RpcError, type RpcSecurity } from '../../base/rpc/index.ts';
import type { HotRegionResponse } from '../client/pd-admin.ts';
import type { StoreBalanceScores, TikvPdStats, TikvRegionStats, TikvStoreStats } from '../client/tikv-figures.ts';
import { PdError } from '../protocol/messages.ts';
import { CALL_TIMEOUT_MS } from './leader-finder.ts';

const FAULTS_BY_STATE: Record<string, TikvStoreStats['trouble']> = { Down: 'down', Disconnected: 'disconnected' };
const NUMBER_OR_ZERO_SCHEMA = z.number().default(0);

const REGIONS_RESPONSE_SCHEMA = z.object({
  regions: z
    .array(
      z.object({
        id: z.number(),
        approximate_size: NUMBER_OR_ZERO_SCHEMA,
        approximate_keys: NUMBER_OR_ZERO_SCHEMA,
        written_bytes: NUMBER_OR_ZERO_SCHEMA,
        read_bytes: NUMBER_OR_ZERO_SCHEMA,
      }),
    )
    .nullish(),
});

const STORES_RESPONSE_SCHEMA = z.object({
  stores: z.array(
    z.object({
      store: z.object({ id: z.number(), state_name: z.string() }),
      status: z.object({
        leader_count: NUMBER_OR_ZERO_SCHEMA,
        leader_weight: NUMBER_OR_ZERO_SCHEMA,
        leader_score: NUMBER_OR_ZERO_SCHEMA,
        leader_size: NUMBER_OR_ZERO_SCHEMA,
        region_count: NUMBER_OR_ZERO_SCHEMA,
        region_weight: NUMBER_OR_ZERO_SCHEMA,
        region_score: NUMBER_OR_ZERO_SCHEMA,
        region_size: NUMBER_OR_ZERO_SCHEMA,
      }),
    }),
  ),
});

const HOT_PEER_SCHEMA = z.object({
  region_id: z.number(),
  store_id: z.number(),
  stores: z.array(z.number()).nullish(),
  hot_degree: NUMBER_OR_ZERO_SCHEMA,
  flow_bytes: NUMBER_OR_ZERO_SCHEMA,
  flow_keys: NUMBER_OR_ZERO_SCHEMA,
  flow_query: NUMBER_OR_ZERO_SCHEMA,
});
const HOT_REGIONS_SCHEMA = z
  .object({ as_leader: z.record(z.string(), z.object({ statistics: z.array(HOT_PEER_SCHEMA).nullish() })).nullish() })
  .nullable();

const STATUS_RESPONSE_SCHEMA = z.object({ version: z.string(), start_timestamp: NUMBER_OR_ZERO_SCHEMA });

export interface TikvPdApiOptions {
  /** Returns the host:port of the member to ask. */
  readonly address: () => string;
  readonly security: RpcSecurity | undefined;
  readonly timers: Timers;
}

/** Every call rejects with PdError: 'unsupported' if PD has no such API, and otherwise 'unavailable'. */
export class TikvPdApi implements TikvPdStats {
  readonly #options: TikvPdApiOptions;

  constructor(options: TikvPdApiOptions) {
    this.#options = options;
  }

  async regions({ start, end }: KeyRange, limit: number): Promise<ReadonlyMap<number, TikvRegionStats>> {
    const escaped = (key = ''): string => Buffer.from(key, 'latin1').toString('hex').replace(/../g, '%$&');
    const path = `regions/key?key=${escaped(start)}&end_key=${escaped(end)}&limit=${limit}`;
    const { regions } = await this.#get(path, REGIONS_RESPONSE_SCHEMA);
    return new Map(
      regions?.map((region) => [
        region.id,
        {
          approximateBytes: region.approximate_size * MEGABYTE,
          approximateKeys: region.approximate_keys,
          bytesWritten: region.written_bytes,
          bytesRead: region.read_bytes,
        },
      ]),
    );
  }

  async stores(): Promise<ReadonlyMap<number, TikvStoreStats>> {
    const { stores } = await this.#get('stores', STORES_RESPONSE_SCHEMA);
    return new Map(
      stores.map(({ store: { id, state_name: state }, status }) => {
        const scores = (kind: 'leader' | 'region'): StoreBalanceScores => ({
          count: status[`${kind}_count`],
          weight: status[`${kind}_weight`],
          score: status[`${kind}_score`],
          sizeMb: status[`${kind}_size`],
        });
        return [id, { trouble: FAULTS_BY_STATE[state], leaders: scores('leader'), regions: scores('region') }];
      }),
    );
  }

  async hotRegions(flow: string): Promise<readonly HotRegionResponse[]> {
    const stores = (await this.#get(`hotspot/regions/${flow}`, HOT_REGIONS_SCHEMA))?.as_leader ?? {};
    return Object.values(stores)
      .flatMap(({ statistics }) => statistics ?? [])
      .map((peer) => ({
        regionId: peer.region_id,
        leaderStoreId: peer.store_id,
        storeIds: peer.stores ?? [],
        hotDegree: peer.hot_degree,
        bytesPerSecond: Math.round(peer.flow_bytes),
        keysPerSecond: Math.round(peer.flow_keys),
        requestsPerSecond: Math.round(peer.flow_query),
      }));
  }

  /** Describes the member itself. Without the header, a follower would forward the request to the leader. */
  async member(): Promise<{ readonly version: string; readonly startedAtMs: number }> {
    const status = await this.#get('status', STATUS_RESPONSE_SCHEMA, { 'PD-Allow-follower-handle': 'true' });
    return { version: status.version.replace(/^v/, ''), startedAtMs: status.start_timestamp * 1000 };
  }

  async #get<T>(name: string, schema: z.ZodType<T>, headers: Readonly<Record<string, string>> = {}): Promise<T> {
    const { address, security, timers } = this.#options;
    const request = { address: address(), path: `/pd/api/v1/${name}`, headers, security, timers };
    try {
      return schema.parse(JSON.parse(await httpGet({ ...request, timeoutMs: CALL_TIMEOUT_MS })));
    } catch (error) {
      if (error instanceof RpcError)
        throw new PdError(error.code === 'unimplemented' ? 'unsupported' : 'unavailable', error.message);
      if (!(error instanceof SyntaxError || error instanceof z.ZodError)) throw error;
      throw new PdError('unsupported', `the response of PD to ${request.path} has an unknown format`);
    }
  }
}
