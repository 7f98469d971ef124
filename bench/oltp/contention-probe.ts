/**
 * Counts what the threads of a server do that can make them contend. It is loaded into each thread with `--import`, and
 * the main thread keeps the sums in the file that its URL names.
 */

import { renameSync, writeFileSync } from 'node:fs';
import { getEnvironmentData, isMainThread, MessagePort, setEnvironmentData } from 'node:worker_threads';

const EVENTS = ['messages', 'blocking waits', 'atomic writes', 'retries'] as const;
export type ContentionCounts = Readonly<Record<(typeof EVENTS)[number], number>>;

const WRITE_INTERVAL_MS = 100;
const SUMS = 'contention sums';

type Method = (this: unknown, ...args: unknown[]) => unknown;

if (isMainThread) setEnvironmentData(SUMS, new Int32Array(new SharedArrayBuffer(4 * EVENTS.length)));
const sums = getEnvironmentData(SUMS) as Int32Array;
const { add } = Atomics;

function count(event: keyof ContentionCounts, owner: object, name: string, applies?: Method): void {
  const methods = owner as Record<string, Method>;
  const [method, at] = [methods[name]!, EVENTS.indexOf(event)];
  methods[name] = function counted(...args: unknown[]): unknown {
    const result = method.apply(this, args);
    if (applies === undefined || applies(result, ...args)) add(sums, at, 1);
    return result;
  };
}

count('messages', MessagePort.prototype, 'postMessage');
count('blocking waits', Atomics, 'wait');
for (const name of ['add', 'store', 'compareExchange']) count('atomic writes', Atomics, name);
count('retries', Atomics, 'compareExchange', (found, _array, _index, expected) => found !== expected);

const file = new URL(import.meta.url).searchParams.get('file');
if (file !== null && isMainThread)
  setInterval(() => {
    writeFileSync(`${file}.new`, JSON.stringify(Object.fromEntries(EVENTS.map((event, at) => [event, sums[at]]))));
    renameSync(`${file}.new`, file);
  }, WRITE_INTERVAL_MS).unref();
