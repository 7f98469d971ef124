/**
 * Measures the event loop delay, which is how late timers fire. Node's own monitor wakes the process 100 times a second
 * for that. This one samples as often only while the process is busy, and once a second otherwise.
 */

import { createHistogram, performance, type RecordableHistogram } from 'node:perf_hooks';

const BUSY_SAMPLE_MS = 10;
/** The sampling interval of an idle process, and the period over which its CPU usage is measured. */
const IDLE_SAMPLE_MS = 1000;
const BUSY_CPU_THRESHOLD = 0.1;
const NANOSECONDS_PER_MS = 1e6;

/**
 * Returns a histogram in nanoseconds, which is updated for the life of the process. As in Node's monitor, each value is
 * the time that a 10 ms timer takes.
 */
export function monitorEventLoopDelay(): RecordableHistogram {
  const histogram = createHistogram();
  let intervalMs = IDLE_SAMPLE_MS;
  let periodStartMs = performance.now();
  let periodStartCpuMs = cpuMs();
  const sampleLater = (): void => {
    const dueMs = performance.now() + intervalMs;
    setTimeout(() => {
      const nowMs = performance.now();
      histogram.record(Math.round((BUSY_SAMPLE_MS + Math.max(0, nowMs - dueMs)) * NANOSECONDS_PER_MS));
      if (intervalMs === IDLE_SAMPLE_MS || nowMs - periodStartMs >= IDLE_SAMPLE_MS) {
        const nowCpuMs = cpuMs();
        const cores = (nowCpuMs - periodStartCpuMs) / (nowMs - periodStartMs);
        intervalMs = cores >= BUSY_CPU_THRESHOLD ? BUSY_SAMPLE_MS : IDLE_SAMPLE_MS;
        [periodStartMs, periodStartCpuMs] = [nowMs, nowCpuMs];
      }
      sampleLater();
    }, intervalMs).unref();
  };
  sampleLater();
  return histogram;
}

function cpuMs(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1000;
}
