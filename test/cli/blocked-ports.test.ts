import assert from 'node:assert/strict';
import { test } from 'node:test';
import { BLOCKED_PORTS } from '../../cli/blocked-ports.ts';
import { serverGreeting } from '../../cli/greeting.ts';

/** The dispatcher takes the place of the network, so no connection is made. */
async function isRefusedByFetch(port: number): Promise<boolean> {
  const dispatcher = { dispatch: () => assert.fail('allowed') };
  const error = await fetch(`http://127.0.0.1:${port}/`, { dispatcher } as unknown as RequestInit).catch((it) => it);
  return error.cause.message === 'bad port';
}

test('fetch refuses the blocked ports, and not their neighbours', async () => {
  for (const port of new Set([...BLOCKED_PORTS].flatMap((blocked) => [blocked, blocked + 1])))
    assert.equal(await isRefusedByFetch(port), BLOCKED_PORTS.has(port), `port ${port}`);
});

test('the startup message says if browsers block the port of the dashboard', () => {
  const greeting = serverGreeting({ host: '127.0.0.1', port: 4000 }, { host: '127.0.0.1', port: 10_080 });
  assert.match(greeting, /:10080 \(browsers block this port\)$/);
});
