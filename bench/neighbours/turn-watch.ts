/**
 * An event-loop stall profiler that is loaded into a server with `node --import`. It samples the stack and records long
 * iterations. SIGUSR2 writes the longest ones since the last signal, with their functions, to a file. On Linux,
 * durations are CPU time, so other programs on the machine do not affect them.
 */

import { existsSync, openSync, readSync, renameSync, writeFileSync } from 'node:fs';
import { type Profiler, Session } from 'node:inspector';
import { findSourceMap } from 'node:module';
import { basename } from 'node:path';
import { turnsFile } from './turns.ts';

const LONG_MS = 8;
const SHOWN_TURNS = 5;
const SAMPLING_MICROS = 500;
const SCHEDULE_PATH = `/proc/self/task/${process.pid}/schedstat`;

interface Turn {
  readonly cpuMs: number;
  readonly fromMicros: number;
  readonly toMicros: number;
}

process.setSourceMapsEnabled(true);
const session = new Session();
session.connect();
const schedule = existsSync(SCHEDULE_PATH) ? openSync(SCHEDULE_PATH, 'r') : undefined;
const scheduleBytes = Buffer.alloc(64);
let turns: Turn[] = [];
let lastMicros = nowMicros();
let lastCpuMs = cpuMs();

/**
 * Returns this thread's CPU time. The buffer is reused, because allocating one every millisecond would cause the GC
 * pauses that are being measured.
 */
function cpuMs(): number {
  if (schedule === undefined) return performance.now();
  const length = readSync(schedule, scheduleBytes, 0, scheduleBytes.length, 0);
  return Number.parseInt(scheduleBytes.toString('latin1', 0, length), 10) / 1_000_000;
}

function nowMicros(): number {
  return Number(process.hrtime.bigint() / 1000n);
}

function startProfile(): void {
  session.post('Profiler.enable');
  session.post('Profiler.setSamplingInterval', { interval: SAMPLING_MICROS });
  session.post('Profiler.start');
  turns = [];
  [lastMicros, lastCpuMs] = [nowMicros(), cpuMs()];
}

setInterval(() => {
  const [now, cpu] = [nowMicros(), cpuMs()];
  if (cpu - lastCpuMs > LONG_MS) turns.push({ fromMicros: lastMicros, toMicros: now, cpuMs: cpu - lastCpuMs });
  [lastMicros, lastCpuMs] = [now, cpu];
}, 1).unref();

/** Maps the frame through the source map, because the program runs from a few bundles. */
function nameOf({ callFrame }: Profiler.ProfileNode): string {
  const { functionName, url, lineNumber, columnNumber } = callFrame;
  if (url === '' || url.startsWith('node:')) return functionName;
  const origin = findSourceMap(url)?.findEntry(lineNumber, columnNumber);
  const { originalSource = url, originalLine = lineNumber } =
    origin !== undefined && 'originalSource' in origin ? origin : {};
  return `${functionName}@${basename(originalSource).replace(/\.[jt]s$/, '')}:${originalLine + 1}`;
}

/**
 * Follows the call path from the root while one callee has most of the time, then lists the functions with the most
 * self time.
 */
function describe(turn: Turn, profile: Profiler.Profile): string {
  const nodes = new Map(profile.nodes.map((node) => [node.id, node]));
  const parents = new Map(profile.nodes.flatMap((node) => (node.children ?? []).map((child) => [child, node.id])));
  const own = new Map<string, number>();
  const within = new Map<number, number>();
  let at = profile.startTime;
  let total = 0;
  for (const [i, id] of (profile.samples ?? []).entries()) {
    at += profile.timeDeltas?.[i] ?? 0;
    const node = nodes.get(id);
    if (at < turn.fromMicros || at > turn.toMicros || node === undefined) continue;
    total++;
    own.set(nameOf(node), (own.get(nameOf(node)) ?? 0) + 1);
    for (let up: number | undefined = id; up !== undefined; up = parents.get(up))
      within.set(up, (within.get(up) ?? 0) + 1);
  }
  const path: string[] = [];
  let node = profile.nodes[0];
  while (node !== undefined) {
    const next: number | undefined = node.children?.find((child) => (within.get(child) ?? 0) > total / 2);
    node = next === undefined ? undefined : nodes.get(next);
    if (node !== undefined) path.push(nameOf(node));
  }
  const busiest = [...own].sort(([, a], [, b]) => b - a).slice(0, 4);
  const shares = busiest.map(([name, count]) => `${name} ${Math.round((100 * count) / total)} %`);
  return `${Math.round(turn.cpuMs)} ms: ${path.slice(-4).join(' > ') || 'many callers'}; ${shares.join(', ')}`;
}

process.on('SIGUSR2', () => {
  session.post('Profiler.stop', (error, answer) => {
    const longest = turns.sort((a, b) => b.cpuMs - a.cpuMs).slice(0, SHOWN_TURNS);
    const lines = error === null ? longest.map((turn) => describe(turn, answer.profile)) : [String(error)];
    const file = turnsFile(process.pid);
    writeFileSync(`${file}.new`, JSON.stringify([`${turns.length} turns over ${LONG_MS} ms`, ...lines]));
    renameSync(`${file}.new`, file);
    startProfile();
  });
});
startProfile();
