/**
 * `npm run test:hostile [-- --heap-mb 256] [--only WORD]`
 *
 * Runs bad input, and ordinary statements that need far more memory than is available, against a server with a small
 * heap. Each must succeed or fail as it would on MySQL, and the server must stay alive and responsive for other
 * clients.
 */

import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { createConnection } from 'mysql2/promise';
import { type ServerProcess, startServer } from '../support/server-process.ts';
import { badInput } from './bad-input.ts';
import { fullHeap } from './full-heap.ts';
import { type Hostile, hostileStatements } from './statements.ts';
import { loadTables } from './tables.ts';

const { values: flags } = parseArgs({
  options: { 'heap-mb': { type: 'string', default: '256' }, only: { type: 'string', default: '' } },
});

const LIMIT_MS = 240_000;

/** Abandoned connections fail when their server stops. */
process.on('uncaughtException', (error) => console.log(`     ${error.message}`));
process.on('unhandledRejection', () => undefined);

let passed = 0;
let failed = 0;

function report(name: string, isGood: boolean, details: string): void {
  console.log(`${isGood ? 'ok  ' : 'FAIL'} ${name.padEnd(48)} ${details}`);
  if (isGood) passed++;
  else failed++;
}

async function outcomeOf(
  server: ServerProcess,
  { run, errors = [] }: Hostile,
): Promise<{ good: boolean; text: string }> {
  const connection = await createConnection({ uri: `${server.url}/hostile`, supportBigNumbers: true });
  connection.on('error', () => undefined);
  try {
    const late = delay(LIMIT_MS, 'no answer in time', { ref: false });
    const ended = new AbortController();
    const died = once(server.child, 'exit', { signal: ended.signal }).then(() => 'the process ended');
    const answer = await Promise.race([run({ connection, server }), late, died]).finally(() => ended.abort());
    return { good: answer === undefined, text: answer ?? '' };
  } catch (error) {
    const { errno, message } = error as { readonly errno?: number; readonly message: string };
    return { good: errors.includes(errno ?? 0), text: `error ${errno} ${message.slice(0, 90)}` };
  } finally {
    connection.destroy();
  }
}

async function isAlive(server: ServerProcess): Promise<boolean> {
  if (server.child.exitCode !== null || server.child.signalCode !== null) return false;
  const connection = await createConnection({ uri: server.url });
  await connection.query('SELECT 1');
  connection.destroy();
  return true;
}

let server = await startServer({ nodeArguments: [`--max-old-space-size=${flags['heap-mb']}`] });
await loadTables(server);
for (const hostile of [...hostileStatements, ...badInput, ...fullHeap]) {
  if (!hostile.name.includes(flags.only)) continue;
  const startedAt = performance.now();
  const { good, text } = await outcomeOf(server, hostile);
  const alive = await isAlive(server).catch(() => false);
  const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
  report(hostile.name, good && alive, `${seconds} s ${alive ? '' : 'THE SERVER DIED '}${text}`);
  if (!alive) {
    await server.kill();
    server = await startServer({
      dataDirectory: server.dataDirectory,
      nodeArguments: [`--max-old-space-size=${flags['heap-mb']}`],
    });
  }
}
await server.stop();
console.log(`${passed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
