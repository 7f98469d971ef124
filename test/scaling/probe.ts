/**
 * Loaded into a server with `--import`, and into each of its SQL threads. It connects to the port that its URL names, and answers each line with a
 * `Reading` of the time since the previous line. Times are CPU times, which other processes do not inflate.
 */

import { existsSync, readFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { connect } from 'node:net';
import { createInterface } from 'node:readline';
import { isMainThread, workerData } from 'node:worker_threads';
import { preloadInSqlThreads } from '../support/preload-in-threads.ts';

export interface Reading {
  /** The work of the thread and of its helper processes. */
  readonly cpuMs: number;
  /** The longest iteration of the event loop. */
  readonly holdMs: number;
  /** The most that the heap and the buffers grew. */
  readonly memoryBytes: number;
}

const INTERVAL_MS = 5;
const HAS_PROC = existsSync('/proc/thread-self/schedstat');

function cpuMsOf(task: string): number {
  return Number.parseInt(readFileSync(`/proc/${task}/schedstat`, 'latin1'), 10) / 1e6;
}

function threadCpuMs(): number {
  // Linux updates the figure only at its clock ticks, and when a process asks for its resource usage.
  process.cpuUsage();
  return HAS_PROC ? cpuMsOf('thread-self') : performance.eventLoopUtilization().active;
}

function helperCpuMs(): number {
  try {
    const helpers = readFileSync('/proc/thread-self/children', 'latin1').match(/\d+/g) ?? [];
    return helpers.reduce((sum, pid) => sum + cpuMsOf(pid), 0);
  } catch {
    // The system has no such file, or a helper has just ended.
    return 0;
  }
}

function usedBytes(): number {
  const { heapUsed, external } = process.memoryUsage();
  return heapUsed + external;
}

function startInterval(): { sample(): void; read(): Reading } {
  const start = { thread: threadCpuMs(), helpers: helperCpuMs(), bytes: usedBytes() };
  let lastMs = start.thread;
  let holdMs = 0;
  let memoryBytes = 0;
  const sample = (): void => {
    const nowMs = threadCpuMs();
    holdMs = Math.max(holdMs, nowMs - lastMs);
    if (nowMs - lastMs > 1) memoryBytes = Math.max(memoryBytes, usedBytes() - start.bytes);
    lastMs = nowMs;
  };
  return {
    sample,
    read: () => {
      sample();
      return { cpuMs: lastMs - start.thread + Math.max(0, helperCpuMs() - start.helpers), holdMs, memoryBytes };
    },
  };
}

async function serve(port: number): Promise<void> {
  const socket = connect(port, '127.0.0.1').unref().setNoDelay();
  const inspector = new Session();
  let interval = startInterval();
  setInterval(() => interval.sample(), INTERVAL_MS).unref();
  for await (const line of createInterface({ input: socket })) {
    let answer: unknown = interval.read();
    if (line === 'start profile') {
      inspector.connect();
      await inspector.post('Profiler.enable');
      await inspector.post('Profiler.start');
    } else if (line === 'stop profile') {
      answer = (await inspector.post('Profiler.stop')).profile;
      inspector.disconnect();
    }
    socket.write(`${JSON.stringify(answer)}\n`);
    interval = startInterval();
  }
}

// Helper processes inherit the flag.
if (isMainThread ? process.argv.includes('start') : workerData?.firstThread !== undefined) {
  preloadInSqlThreads(import.meta.url);
  void serve(Number(new URL(import.meta.url).searchParams.get('port')));
}
