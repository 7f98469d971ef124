/** Tests a store that is partitioned silently, as by a pulled cable: connections stay open but carry no data. */
import assert from 'node:assert/strict';
import { EventEmitter, once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { type TestContext, test } from 'node:test';
import {
  keyOf,
  NO_TS,
  type PeerId,
  type RegionId,
  realEnv,
  type StoreId,
  type Timers,
  yieldNow,
} from '../../../base/index.ts';
import { GrpcServer, tikvpb } from '../../../base/rpc/index.ts';
import type { RequestContext } from '../../../tikv-lite/index.ts';
import { serveBatchCommands } from '../../../tikv-lite/server/batch-commands.ts';
import { GrpcStoreClient } from '../../../tikv-lite/server/index.ts';
import { MAX_FRAME_BYTES, QUIET_CHECKS_BEFORE_GIVING_UP } from '../../../tikv-lite/server/limits.ts';
import { aStore } from '../../pd/support/fixtures.ts';
import { HandTimers } from '../../support/hand-timers.ts';

const STORE = 1 as StoreId;
const SILENT = /does not respond to pings/;
const CONTEXT: RequestContext = {
  regionId: 2 as RegionId,
  epoch: { confVer: 1, version: 1 },
  peer: { peerId: 3 as PeerId, storeId: STORE, role: 'voter' },
};

/** A TCP proxy. Once cut, it still accepts connections and bytes but forwards nothing. */
class Cable {
  readonly #target: number;
  readonly #sockets = new Set<Socket>();
  readonly #server = createServer((near) => this.#join(near));
  #isCut = false;

  constructor(target: number) {
    this.#target = target;
  }

  async listen(): Promise<string> {
    this.#server.listen(0, '127.0.0.1');
    await once(this.#server, 'listening');
    return `127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  cut(): void {
    this.#isCut = true;
  }

  mend(): void {
    this.#isCut = false;
  }

  close(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#server.close();
  }

  #join(near: Socket): void {
    const far = connect(this.#target, '127.0.0.1');
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      this.#sockets.add(from);
      from.on('data', (bytes) => {
        if (!this.#isCut) to.write(bytes);
      });
      from.on('error', () => undefined);
      from.on('close', () => to.destroy());
    }
  }
}

/**
 * Opens a store behind the proxy. A read of 'slow' completes only when `release` is called. `asked` resolves after
 * `count` liveness probes.
 */
async function openStore(context: TestContext, timers: Timers) {
  const server = new GrpcServer();
  const questions = new EventEmitter();
  let asks = 0;
  const asked = async (count: number): Promise<void> => {
    while (asks < count) await once(questions, 'asked');
  };
  const empty = async ({ testId }: { readonly testId: bigint }) => {
    asks++;
    questions.emit('asked');
    return { testId };
  };
  let release = (): void => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  const answer = async ({ key }: { readonly key: Uint8Array }) => {
    if (Buffer.from(key).includes('slow')) await released;
    return { value: Buffer.from('value'), notFound: false, commitTs: 0n };
  };
  server.add(tikvpb.TikvDefinition, {
    batchCommands: (stream) => serveBatchCommands(stream, { get: answer, empty }, realEnv.timers),
  });
  const { port } = await server.listen({ host: '127.0.0.1', port: 0 });
  const cable = new Cable(port);
  const address = await cable.listen();
  const { clock } = realEnv;
  const client = new GrpcStoreClient({ clock, timers, pd: { getStore: async (id) => aStore(id, { address }) } });
  context.after(async () => {
    await client.close();
    cable.close();
    await server.close();
  });
  const get = (key: string, timeoutMs = 30_000) =>
    client.call(STORE, CONTEXT, 'getLatest', [keyOf(key)], { timeoutMs });
  return { client, cable, get, release, asked };
}

test('a silent store is marked unreachable before calls time out, and is used again when it responds', async (context) => {
  const timers = new HandTimers();
  const { client, cable, get } = await openStore(context, timers);
  await get('a');
  assert.equal(client.isReachable(STORE), true);
  cable.cut();
  const lost = assert.rejects(get('a'), { name: 'StoreUnreachableError', mayHaveRun: true, message: SILENT });
  // The call is sent at the end of the event-loop iteration.
  await yieldNow(timers);
  for (let check = 0; check < QUIET_CHECKS_BEFORE_GIVING_UP; check++) {
    assert.equal(client.isReachable(STORE), true);
    timers.ring();
  }
  await lost;
  await assert.rejects(get('a'), { name: 'StoreUnreachableError', mayHaveRun: false, message: SILENT });
  assert.equal(client.isReachable(STORE), false);
  cable.mend();
  timers.ring();
  while (!client.isReachable(STORE)) await yieldNow(timers);
  await get('a');
});

test('a store is not marked unreachable while a large request is in flight', async (context) => {
  const timers = new HandTimers();
  const { client, cable, get } = await openStore(context, timers);
  await get('a');
  cable.cut();
  const mutations = [{ op: 'put' as const, key: keyOf('a'), value: Buffer.alloc(2 * MAX_FRAME_BYTES) }];
  const request = { mutations, primary: keyOf('a'), lockTtlMs: 0, txnSize: 1, tryOnePc: false };
  const times = { startTs: NO_TS, forUpdateTs: NO_TS, minCommitTs: NO_TS, maxCommitTs: NO_TS };
  client.call(STORE, CONTEXT, 'prewrite', [{ ...request, ...times }]).catch(() => undefined);
  await yieldNow(timers);
  for (let check = 0; check < 2 * QUIET_CHECKS_BEFORE_GIVING_UP; check++) timers.ring();
  assert.equal(client.isReachable(STORE), true);
});

test('a slow call does not fail while the store responds to liveness probes', async (context) => {
  const { get, release, asked } = await openStore(context, realEnv.timers);
  const slow = get('slow');
  const failure = slow.then(
    () => undefined,
    (error: unknown) => error,
  );
  // If its responses were ignored, it would be probed once and then considered unreachable.
  assert.equal(await Promise.race([failure, asked(3)]), undefined);
  release();
  assert.equal(await failure, undefined);
});

test('three timeouts in a row open the circuit breaker of a store until one trial call succeeds', async (context) => {
  const { client, get, release } = await openStore(context, realEnv.timers);
  await get('a');
  const overdue = [1, 2, 3].map(() => assert.rejects(get('slow', 50), { mayHaveRun: true }));
  await Promise.all(overdue);
  await assert.rejects(get('a'), { mayHaveRun: false, message: /3 calls in a row got no answer in time/ });
  assert.equal(client.links().get(STORE)?.isRefusing, true);
  while (!client.isReachable(STORE)) await yieldNow(realEnv.timers);
  const trial = get('slow');
  await assert.rejects(get('a'), { mayHaveRun: false });
  release();
  await trial;
  await get('a');
  assert.deepEqual(client.links().get(STORE)?.isRefusing, false);
});
