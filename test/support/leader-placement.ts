/** Puts the leaders of a test cluster where a test needs them, as an administrator would. */

import { setTimeout as delay } from 'node:timers/promises';
import { realEnv } from '../../base/index.ts';
import { etcdserverpb, GrpcChannel } from '../../base/rpc/index.ts';
import { type PdAdmin, PdError } from '../../pd/index.ts';
import { GrpcPdClient } from '../../pd/rpc/index.ts';
import type { ClusterProcesses, Member } from './cluster-process.ts';
import { leadingDriver } from './cluster-view.ts';

const LIMIT_MS = 60_000;
const POLL_MS = 100;
const MAX_REGIONS = 10_000;
const CALL = { timeoutMs: LIMIT_MS };

const { clock, timers } = realEnv;

export async function withPd<T>(cluster: ClusterProcesses, use: (pd: PdAdmin) => Promise<T>): Promise<T> {
  const endpoints = cluster.drivers.map(({ address }) => address);
  const pd = await GrpcPdClient.connect({ endpoints, clock, timers, security: await cluster.security() });
  try {
    return await use(pd);
  } finally {
    await pd.close();
  }
}

/** PD then moves no leader of its own accord, but still repairs replicas. */
export async function pauseSchedulers(pd: PdAdmin): Promise<void> {
  for (const { name } of await pd.ask({ kind: 'schedulers' })) await pd.ask({ kind: 'pause-scheduler', name });
}

/** `addressOf` returns the address of the store that is to lead a region. Regions are numbered in key order. */
export async function placeLeaders(pd: PdAdmin, addressOf: (index: number) => string): Promise<void> {
  const storeIds = new Map((await pd.ask({ kind: 'stores' })).map(({ address, storeId }) => [address, storeId]));
  let refusal = '';
  for (const endMs = performance.now() + LIMIT_MS; performance.now() < endMs; await delay(POLL_MS)) {
    const moves = (await pd.ask({ kind: 'regions', limit: MAX_REGIONS }))
      .map((region, index) => ({ ...region, storeId: storeIds.get(addressOf(index)) ?? 0 }))
      .filter(({ leaderStoreId, storeId }) => leaderStoreId !== storeId);
    if (moves.length === 0) return;
    for (const { regionId, storeId } of moves) {
      try {
        await pd.ask({ kind: 'add-operator', operator: { kind: 'transfer-leader', regionId, storeId } });
      } catch (error) {
        // The region may have an operator already, or a replica that is still catching up.
        if (!(error instanceof PdError)) throw error;
        refusal = error.message;
      }
    }
  }
  throw new Error(`the leaders did not move within ${LIMIT_MS} ms: ${refusal}`);
}

/** Returns the Raft term of a PD member, which every election raises. */
export async function pdTerm(cluster: ClusterProcesses, { address }: Member): Promise<number> {
  const channel = new GrpcChannel({ address, clock, security: await cluster.security() });
  try {
    return Number((await channel.client(etcdserverpb.MaintenanceDefinition).status({}, CALL)).raftTerm);
  } finally {
    channel.close();
  }
}

export async function placePdLeader(cluster: ClusterProcesses, target: Member): Promise<void> {
  for (const endMs = performance.now() + LIMIT_MS; performance.now() < endMs; await delay(POLL_MS)) {
    const { driver, status } = await leadingDriver(cluster);
    if (driver === target) return;
    const memberId = status.members.find(({ address }) => address === target.address)?.memberId ?? 0;
    const channel = new GrpcChannel({ address: driver.address, clock, security: await cluster.security() });
    try {
      await channel.client(etcdserverpb.MaintenanceDefinition).moveLeader({ targetID: BigInt(memberId) }, CALL);
    } finally {
      channel.close();
    }
  }
  throw new Error(`${target.name} did not become the PD leader within ${LIMIT_MS} ms`);
}
