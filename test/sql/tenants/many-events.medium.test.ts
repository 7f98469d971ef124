/** Tests the event scheduler with more events than it runs at once, and with events that are rarely due. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { pino } from 'pino';
import { MAX_RUNNING_EVENTS } from '../../../sql/background/event-scheduler.ts';
import { openSimulatedServer } from './simulated-server.ts';

test('events beyond the limit take turns, and waiting and skipping are logged', async () => {
  const lines: string[] = [];
  const { world, run, close } = await openSimulatedServer({
    logger: pino({}, { write: (line) => void lines.push(line) }),
  });
  await run('SET GLOBAL event_scheduler = OFF', 'CREATE TABLE runs (id INT PRIMARY KEY, n INT)');
  for (let i = 0; i < MAX_RUNNING_EVENTS + 10; i++) {
    const body = `BEGIN UPDATE runs SET n = n + 1 WHERE id = ${i}; DO SLEEP(4.5); END`;
    await run(`INSERT INTO runs VALUES (${i}, 0)`, `CREATE EVENT e${i} ON SCHEDULE EVERY 2 SECOND DO ${body}`);
  }
  await run('SET GLOBAL event_scheduler = ON');
  await world.run(26_000);
  assert.equal(await run('SELECT COUNT(*) FROM runs WHERE n < 3'), '0');
  for (const warning of ['others wait', 'are skipped'])
    assert.equal(lines.filter((line) => line.includes(warning)).length, 1, warning);
  await close();
});

test('events cost no transactions until they are due', async ({ mock }) => {
  const { world, layer, run, close } = await openSimulatedServer();
  for (const unit of ['HOUR', 'DAY', 'MONTH'])
    await run(`CREATE EVENT each_${unit} ON SCHEDULE EVERY 1 ${unit} DO DO 1`);
  await world.run(5000);
  const begin = mock.method(layer.catalog.storage, 'begin');
  await world.run(30_000);
  assert.equal(begin.mock.callCount(), 0);
  await run(
    'CREATE TABLE runs (n INT)',
    'ALTER EVENT each_DAY ON SCHEDULE EVERY 4 SECOND ENDS NOW() + INTERVAL 10 SECOND DO INSERT INTO runs VALUES (1)',
  );
  await world.run(11_500);
  assert.equal(await run('SELECT COUNT(*), (SELECT COUNT(*) FROM information_schema.events) FROM runs'), '3,2');
  await close();
});
