/** When a relay log is written, and what another gateway finds in it. */

import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { defined } from '../../../base/index.ts';
import { SourceDecoder } from '../../../binlog/index.ts';
import { RelayLog } from '../../../sql/background/replica/relay-log.ts';
import { scanLatest } from '../../../sql/metadata/range-scans.ts';
import { editChannel, withNewFencingEpoch } from '../../../sql/session/replication/channels/channel-records.ts';
import { relayRange } from '../../../sql/session/replication/channels/relay-records.ts';
import { RESERVED_DISK_BYTES } from '../../tikv/imitation/service.ts';
import { Stores } from '../../tikv-lite/client/stores.ts';
import { openGateway } from '../gateways/gateway-over-stores.ts';
import { type Gateway, openTwoGateways } from '../gateways/two-gateways.ts';

async function open(t: TestContext) {
  const gateways = await openTwoGateways({ openSourceDecoder: () => new SourceDecoder() });
  const { world, a } = gateways;
  const logs: RelayLog[] = [];
  t.after(async () => {
    for (const log of logs) await world.settle(log.close());
    await gateways.close();
  });
  await a.session().query("CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'source'");
  const failures: (number | undefined)[] = [];
  /** Takes the channel over, as a run does whose applier has committed up to `relayOffset`. */
  const openLog = async ({ storage, layer }: Gateway, relayOffset = 0) => {
    const stored = await world.settle(editChannel(storage, '', (found, tx) => found && withNewFencingEpoch(found, tx)));
    const progress = { ...defined(stored?.progress, 'the channel exists'), relayOffset };
    const log = new RelayLog(
      {
        server: layer.context,
        channel: '',
        decoder: new SourceDecoder(),
        onSave: (error) => failures.push(error?.errno),
      },
      progress,
    );
    logs.push(log);
    await world.settle(log.open(progress));
    return { log, progress };
  };
  /** Takes all chunks, and returns their ends. */
  const drain = async (log: RelayLog) => {
    const ends = [];
    while (log.bytes > 0) {
      ends.push((await world.settle(log.peek()))?.end);
      log.shift();
      log.release();
    }
    return ends;
  };
  const positions = async (log: RelayLog) => (await drain(log)).map((end) => end?.position);
  const stored = async () => (await world.settle(scanLatest(a.storage, relayRange))).map(({ value }) => value);
  return { ...gateways, failures, openLog, drain, positions, stored };
}

function receive(log: RelayLog, ...positions: number[]): void {
  for (const position of positions) {
    const start = { file: 'log.1', position: position - 1 };
    const transaction = { gtid: undefined, serverId: 1, seconds: 0, start, isStatement: false, xid: undefined };
    log.append({ transaction, steps: [], bytes: 1000, end: { ...start, position, outcome: 'commit', eventCount: 2 } });
  }
}

test('an applier that keeps up causes no writes', async (t) => {
  const { world, a, openLog, drain, stored } = await open(t);
  const { log } = await openLog(a);
  const before = await stored();
  for (let position = 10; position < 20; position++) {
    receive(log, position);
    await world.run(200);
    await drain(log);
  }
  await world.settle(log.close());
  assert.deepEqual(await stored(), before);
});

test('another gateway continues after the committed offset, and the former one can save nothing', async (t) => {
  const { world, a, b, openLog, drain, positions } = await open(t);
  const { log } = await openLog(a);
  receive(log, 10, 20, 30);
  await world.run(1100);
  const [first] = await drain((await openLog(b)).log);
  const { log: next } = await openLog(a, first?.relayOffset);
  receive(log, 40);
  await world.settle(log.close());
  assert.equal(next.received.position, 30);
  assert.deepEqual(await positions((await openLog(b, first?.relayOffset)).log), [20, 30]);
});

test('an applier that starts again gets what it has not committed, whether or not that is saved', async (t) => {
  const { world, a, openLog, positions } = await open(t);
  const { log, progress } = await openLog(a);
  for (const waitMs of [0, 1100]) {
    receive(log, 10, 20, 30);
    const relayOffset = log.first?.offset;
    log.shift();
    log.shift();
    await world.run(waitMs);
    assert.ok(log.rewind({ ...progress, relayOffset }));
    assert.deepEqual(await positions(log), [20, 30]);
  }
});

test('while saves fail, the receiver waits at the memory limit and the failure is reported', async (t) => {
  const { world, a, openLog, failures } = await open(t);
  const { log } = await openLog(a);
  a.storage.broken = 'transactions';
  for (let position = 10; !log.isFull; position++) receive(log, position);
  assert.equal(Math.round(log.bytes / 2 ** 20), 8);
  await world.run(1100);
  assert.deepEqual([log.isFull, failures.at(-1) !== undefined, failures.length <= 3], [true, true, true]);
  a.storage.broken = 'nothing';
  await world.run(2000);
  assert.deepEqual([log.isFull, failures.at(-1)], [false, undefined]);
});

test('on TiKV, a relay log leaves the reserved disk space to the statements that free space', async () => {
  const stores = await Stores.open({ seed: 1, stores: 1, isTikvOnly: true });
  const { world } = stores;
  const change = "CHANGE REPLICATION SOURCE TO SOURCE_HOST = 'source'";
  const options = { isShared: true, openSourceDecoder: () => new SourceDecoder() };
  const { server } = (await openGateway(stores, stores.client(), [change], options)).session.session;
  const stored = await world.settle(editChannel(server.storage, '', (found, tx) => withNewFencingEpoch(found!, tx)));
  const failures: (number | undefined)[] = [];
  const onSave = (error?: { errno: number }) => void failures.push(error?.errno);
  const log = new RelayLog({ server, channel: '', decoder: new SourceDecoder(), onSave }, stored!.progress);
  await world.settle(log.open(stored!.progress));
  stores.freeDiskBytes = RESERVED_DISK_BYTES;
  receive(log, 10);
  await world.run(3000);
  assert.equal(failures.at(-1), 1021);
  assert.equal((await world.settle(scanLatest(server.storage, relayRange))).length, 1, 'only the head is stored');
  stores.freeDiskBytes = 2 * RESERVED_DISK_BYTES;
  await world.run(3000);
  assert.equal(failures.at(-1), undefined);
});
