/** Tests the thresholds at which flow control admits and rejects proposals. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { FlowControl, ProposalLoadCounter, pressureOf } from '../../../../tikv-lite/raftstore/flow-control.ts';
import {
  MAX_RECEIVED_ENTRY_BYTES,
  MAX_STALL_MS,
  WRITE_STALL_THRESHOLD_MS,
} from '../../../../tikv-lite/raftstore/limits.ts';

const LIMIT = 1000;

class Host {
  nowMs = 0;
  readonly log = { segmentCount: 1, writtenBytes: 0 };
  readonly maxProposalBytes = LIMIT;
  readonly flow = new FlowControl(this);

  monotonicMs(): number {
    return this.nowMs;
  }

  region(): ProposalLoadCounter {
    return new ProposalLoadCounter(this.flow.underWay);
  }

  /** Proposes `bytes` repeatedly until it is rejected, and returns the number of accepted proposals. */
  fill(region: ProposalLoadCounter, bytes: number): number {
    let taken = 0;
    for (; this.flow.proposalRejection(bytes, region) === undefined; taken++) region.add(bytes);
    return taken;
  }
}

test('a busy region may use half of the limit on pending Raft proposals, and each further one half of the rest', () => {
  const host = new Host();
  const [first, second, third] = [host.region(), host.region(), host.region()];
  assert.equal(host.fill(first, 10), 50);
  assert.equal(host.fill(second, 10), 25);
  assert.equal(host.fill(third, 10), 13);
  assert.equal(host.fill(host.region(), 10), 6);
});

test('a region without pending proposals is throttled only if the limit of the store would be exceeded', () => {
  const host = new Host();
  const hot = host.region();
  host.fill(hot, 100);
  assert.equal(host.flow.proposalRejection(400, host.region()), undefined);
  assert.equal(host.flow.proposalRejection(501, host.region())?.kind, 'server-is-busy');
});

test('a proposal larger than the limit is accepted when no other is pending', () => {
  const host = new Host();
  assert.equal(host.flow.proposalRejection(5 * LIMIT, host.region()), undefined);
});

test('completed Raft proposals no longer count towards the limit on pending proposals', () => {
  const host = new Host();
  const region = host.region();
  const taken = host.fill(region, 10);
  for (let i = 0; i < taken; i++) region.remove(10);
  assert.deepEqual({ count: host.flow.underWay.count, bytes: host.flow.underWay.bytes }, { count: 0, bytes: 0 });
  assert.equal(host.fill(region, 10), taken);
});

test('a stalled Raft log write gradually lowers the proposal limit to zero', () => {
  const host = new Host();
  host.flow.logWriteBegins();
  const room: number[] = [];
  for (const ms of [0, WRITE_STALL_THRESHOLD_MS, (WRITE_STALL_THRESHOLD_MS + MAX_STALL_MS) / 2, MAX_STALL_MS]) {
    host.nowMs = ms;
    const region = host.region();
    region.add(1);
    room.push(host.fill(region, 1));
    while (region.count > 0) region.remove(1);
  }
  assert.deepEqual(room, [499, 499, 249, 0]);
  host.flow.logWriteEnded();
  assert.equal(host.flow.pressure.level, 0);
});

test('a throttled write reports the main cause: slow Raft log writes, a storage engine stall or the log size', () => {
  const calm = { logWriteMs: 0, engineWaitMs: 0, raftLogSegments: 3 };
  assert.equal(pressureOf(calm).level, 0);
  assert.match(pressureOf({ ...calm, engineWaitMs: 3000 }).reason, /engine has taken no writes for 3000 ms/);
  assert.match(pressureOf({ ...calm, raftLogSegments: 48, logWriteMs: 600 }).reason, /raft log has 48 segments/);
  assert.match(pressureOf({ ...calm, logWriteMs: 4000, engineWaitMs: 900 }).reason, /writing the raft log for 4000 ms/);
});

test('a throttled proposal gets the estimated time to drain the backlog as its backoff', () => {
  const host = new Host();
  for (let i = 0; i < 100; i++) {
    host.flow.logWriteBegins();
    host.nowMs += 50;
    host.log.writtenBytes += 100;
    host.flow.logWriteEnded();
  }
  const region = host.region();
  host.fill(region, 10);
  const { details } = host.flow.proposalRejection(10, region) ?? {};
  assert.deepEqual(details, { backOffMs: 250, estimatedWaitMs: 250 });
});

test('appends from other stores are refused above a byte limit, and accepted again after the log write', () => {
  const { flow } = new Host();
  const entries = [
    { type: 'EntryNormal' as const, term: 1, index: 1, data: new Uint8Array(MAX_RECEIVED_ENTRY_BYTES / 4) },
  ];
  const append = { type: 'MsgApp' as const, entries };
  for (let i = 0; i < 4; i++) assert.equal(flow.tryAdmitEntries(append), true);
  assert.equal(flow.tryAdmitEntries(append), false);
  assert.equal(flow.tryAdmitEntries({ type: 'MsgApp', entries: [] }), true);
  flow.logWriteBegins();
  assert.equal(flow.tryAdmitEntries(append), false);
  flow.logWriteEnded();
  assert.equal(flow.tryAdmitEntries(append), true);
  flow.onLogIdle();
  assert.equal(flow.unloggedReceivedBytes, 0);
});

test('small writes do not inflate the estimated time for a 64 MiB write, and a few are accepted while it is pending', () => {
  let nowMs = 0;
  const log = { segmentCount: 1, writtenBytes: 0 };
  const flow = new FlowControl({ log, monotonicMs: () => nowMs });
  for (let i = 0; i < 100; i++) {
    flow.logWriteBegins();
    nowMs += 1;
    log.writtenBytes += 100;
    flow.logWriteEnded();
  }
  const region = new ProposalLoadCounter(flow.underWay);
  region.add(64 << 20);
  assert.equal(Math.round(flow.estimatedWaitMs), 257);
  assert.equal(flow.proposalRejection(1 << 20, region)?.kind, 'server-is-busy');
  while (flow.proposalRejection(100, region) === undefined) region.add(100);
  assert.equal(region.count, 64);
});
