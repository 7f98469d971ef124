/** Tests the rotation of a binlog file by its age, and the start with a large, old one. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { composeTs, createLogger, type Ts } from '../../../base/index.ts';
import { rotateOldFiles } from '../../../binlog/age-rotation.ts';
import { binlogRotationKey } from '../../../sql/index.ts';
import { SimulatedWorld } from '../../simulation/env/index.ts';
import { openClockedServer } from '../../sql/past/clocked-server.ts';
import { openLog, SETTINGS, START_MS, writeHistory } from './histories.ts';

test('a file is rotated once when it is a day old, unless it is empty or files do not expire', async (t) => {
  const { storage, pass } = await openClockedServer(t);
  const world = new SimulatedWorld(1);
  const log = await world.settle(openLog(world.machine('node')));
  const requestsRotation = async (afterHours?: number): Promise<boolean> => {
    if (afterHours !== undefined) {
      await pass(afterHours * 3_600_000);
      log.markResolved(await storage.currentTs());
    }
    const before = String(await storage.getLatest(binlogRotationKey));
    await rotateOldFiles(storage, [log]);
    return String(await storage.getLatest(binlogRotationKey)) !== before;
  };
  assert.equal(await requestsRotation(48), false, 'the file is empty');
  await log.rotate(await storage.currentTs());
  await world.settle(writeHistory(log, [{ ts: await storage.currentTs(), settings: SETTINGS, pieces: [0, 10] }]));
  assert.equal(await requestsRotation(23), false, 'the file is too young');
  log.applySettings({ ...SETTINGS, expireSeconds: 0 });
  assert.equal(await requestsRotation(2), false, 'files do not expire');
  log.applySettings(SETTINGS);
  assert.equal(await requestsRotation(), true);
  assert.equal(await requestsRotation(), false, 'the log has not reached the first request');
});

test('a start verifies and repairs the end of a large file, and reports earlier damage afterwards', async (t) => {
  const world = new SimulatedWorld(1);
  const machine = world.machine('node');
  const settings = { ...SETTINGS, maxFileBytes: 1 << 30 };
  const tsAt = (second: number): Ts => composeTs(START_MS + 1000 * second, 0);
  const history = Array.from({ length: 200 }, (_, i) => ({ ts: tsAt(i + 1), settings, pieces: [0, 100_000] }));
  const logger = createLogger({ level: 'silent' });
  const errors = t.mock.method(logger, 'error').mock;
  let log = await world.settle(openLog(machine));
  const reopenWithDamageAt = async (position: number): Promise<void> => {
    await world.settle(writeHistory(log, history));
    await world.settle(log.close());
    const file = await world.settle(machine.disk.open('/binlog/binlog.000001', { create: false }));
    await world.settle(file.write(position, [Buffer.from('damage')]));
    errors.resetCalls();
    log = await world.settle(openLog(machine, { logger, reaches: async (ts) => ts > tsAt(100) }));
  };
  await reopenWithDamageAt(19_000_000);
  assert.ok(log.endCoordinates.position < 19_000_000);
  await reopenWithDamageAt(50_000);
  assert.equal(errors.callCount(), 0);
  await world.run(1000);
  assert.equal(errors.callCount(), 1);
});
