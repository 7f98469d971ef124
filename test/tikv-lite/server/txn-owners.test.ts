import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Ts } from '../../../base/index.ts';
import { TxnOwner, TxnOwners } from '../../../tikv-lite/server/txn-owners.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';

const FIRST = 1n as Ts;

function start() {
  const world = new SimulatedWorld(1);
  const owners = new TxnOwners(world.machine('store').timers);
  const connect = () => {
    const owner = new TxnOwner();
    owner.enableLivenessTracking(true);
    return owner;
  };
  return { world, owners, connect };
}

test('a transaction counts as abandoned some seconds after its connection ends, unless its client reconnects', async () => {
  const { world, owners, connect } = start();
  const broken = connect();
  owners.assignOwner(FIRST, broken);
  broken.ended();
  broken.markClosed();
  await world.run(5000);
  assert.equal(owners.isAbandoned(FIRST), false);
  await world.run(2000);
  assert.equal(owners.isAbandoned(FIRST), true);
  owners.assignOwner(FIRST, connect());
  assert.equal(owners.isAbandoned(FIRST), false);
});

test('transactions count as abandoned 3 s after an abrupt disconnect, unless the client predates shutdown messages', async () => {
  const { world, owners, connect } = start();
  const [dead, older] = [connect(), new TxnOwner()];
  older.enableLivenessTracking(false);
  owners.assignOwner(FIRST, dead);
  owners.assignOwner(2n as Ts, older);
  for (const owner of [dead, older]) owner.markClosed();
  await world.run(2000);
  assert.equal(owners.isAbandoned(FIRST), false);
  await world.run(1000);
  assert.deepEqual(
    [FIRST, 2n as Ts].map((ts) => owners.isAbandoned(ts)),
    [true, false],
    'a client of an earlier version says no good-bye',
  );
});

test('a client that supports shutdown messages counts as dead if its stream ends without one', async () => {
  const { world, owners } = start();
  const [killed, leaving] = [new TxnOwner(), new TxnOwner()];
  for (const owner of [killed, leaving]) owner.enableLivenessTracking(true, true);
  owners.assignOwner(FIRST, killed);
  owners.assignOwner(2n as Ts, leaving);
  leaving.enableLivenessTracking(false, true);
  for (const owner of [killed, leaving]) {
    owner.ended();
    owner.markClosed();
  }
  await world.run(3000);
  assert.deepEqual(
    [FIRST, 2n as Ts].map((ts) => owners.isAbandoned(ts)),
    [true, false],
  );
});

test('the transactions of a silent client count as abandoned after some seconds, but not while it sends heartbeats', async () => {
  const { world, owners, connect } = start();
  const [silent, alive] = [connect(), connect()];
  owners.assignOwner(FIRST, silent);
  owners.assignOwner(2n as Ts, alive);
  for (let second = 0; second < 7; second++) {
    await world.run(1000);
    alive.recordActivity();
  }
  assert.deepEqual(
    [FIRST, 2n as Ts].map((ts) => owners.isAbandoned(ts)),
    [true, false],
  );
  silent.recordActivity();
  assert.equal(owners.isAbandoned(FIRST), false, 'it lives after all');
});

test('finished transactions and those of clients without heartbeat support never count as abandoned', async () => {
  const { world, owners, connect } = start();
  const other = new TxnOwner();
  owners.assignOwner(FIRST, other);
  other.markClosed();
  const own = connect();
  owners.assignOwner(2n as Ts, own);
  owners.ended(2n as Ts);
  own.markClosed();
  await world.run(10_000);
  assert.deepEqual(
    [FIRST, 2n as Ts].map((ts) => owners.isAbandoned(ts)),
    [false, false],
  );
});
