/**
 * `npm run test:scaling [-- --short | --only PATTERN] [--checkout DIR] [--scale FACTOR] [--seconds N] [--profiles DIR]`
 *
 * Runs every list of the grammar, and every count in a schema or a session, at two sizes on a real server. See README.md.
 */

import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { sampleOf } from '../support/sample.ts';
import { type Outcome, ProbedServer } from './probed-server.ts';
import type { Shape } from './shape.ts';
import { SHORT_PATTERN, shapesMatching } from './shapes.ts';

const { values: flags } = parseArgs({
  options: {
    only: { type: 'string', default: '' },
    short: { type: 'boolean' },
    checkout: { type: 'string' },
    scale: { type: 'string', default: '1' },
    seconds: { type: 'string', default: '60' },
    profiles: { type: 'string' },
    'no-interruptions': { type: 'boolean' },
  },
});

/** The most that a linear job may cost at ten times the size. */
const MAX_GROWTH = 20;
/** Smaller figures are mostly noise from the compiler and the garbage collector, so they are rounded up to these. */
const MIN_CPU_MS = 25;
const MIN_MEMORY_BYTES = 32 * 2 ** 20;
/** The limit on one hold of the thread, and on the work that follows an interruption. */
const MAX_DELAY_MS = 1000;
const MAX_REFUSAL_MS = 1000;
const INTERRUPT_AFTER_MS = 200;
const INTERRUPTIONS = [
  ['KILL QUERY', 1317],
  ['max_execution_time', 3024],
] as const;

class Verdict {
  readonly figures: string[] = [];
  readonly faults = new Set<string>();

  require(holds: boolean, fault: string): void {
    if (!holds) this.faults.add(fault);
  }

  check({ error, holdMs }: Outcome, errnos: readonly (number | undefined)[]): void {
    const answer = error === undefined ? 'no error' : `error ${error.errno} ${error.message.slice(0, 80)}`;
    this.require(errnos.includes(error && (error.errno ?? 0)), answer);
    this.require(holdMs <= MAX_DELAY_MS, 'holds the thread');
  }
}

function describe({ cpuMs, holdMs, memoryBytes }: Outcome): string {
  return `${Math.round(cpuMs)} ms, hold ${Math.round(holdMs)} ms, ${Math.round(memoryBytes / 2 ** 20)} MiB`;
}

function profileOf({ name }: Shape): string | undefined {
  return flags.profiles && join(flags.profiles, `${name.replaceAll(/\W+/g, '-')}.cpuprofile`);
}

/** A run may also pay for collecting the garbage of earlier ones, so one that costs too much is measured once more. */
async function measureWithin(server: ProbedServer, shape: Shape, allowedMs: number): Promise<Outcome> {
  const first = await server.measure(shape, shape.size, profileOf(shape));
  if (first.cpuMs <= allowedMs && first.holdMs <= MAX_DELAY_MS) return first;
  const second = await server.measure(shape, shape.size);
  return { ...first, cpuMs: Math.min(first.cpuMs, second.cpuMs), holdMs: Math.min(first.holdMs, second.holdMs) };
}

/** Returns the work at the larger size. */
async function checkGrowth(server: ProbedServer, shape: Shape, verdict: Verdict): Promise<number> {
  const small = await server.measure(shape, Math.ceil(shape.size / 10));
  const allowed = MAX_GROWTH * 10 ** ((shape.degree ?? 1) - 1);
  const allowedMs = allowed * Math.max(small.cpuMs, MIN_CPU_MS);
  const large = await measureWithin(server, shape, allowedMs);
  verdict.figures.push(`${Math.round(small.cpuMs)} → ${describe(large)}`);
  verdict.check(small, [undefined]);
  verdict.check(large, [undefined]);
  verdict.require(large.cpuMs <= allowedMs, 'work grows too fast');
  verdict.require(
    large.memoryBytes <= allowed * Math.max(small.memoryBytes, MIN_MEMORY_BYTES),
    'memory grows too fast',
  );
  return large.cpuMs;
}

async function checkInterruptions(server: ProbedServer, shape: Shape, verdict: Verdict): Promise<void> {
  if (flags['no-interruptions'] === true) return;
  for (const [how, errno] of INTERRUPTIONS) {
    const outcome = await server.interrupt(shape, how, INTERRUPT_AFTER_MS);
    if (outcome === undefined) continue;
    verdict.figures.push(`${how} ${Math.round(outcome.cpuMs)} ms, hold ${Math.round(outcome.holdMs)} ms`);
    verdict.check(outcome, shape.isEndless === true ? [errno] : [errno, undefined]);
    verdict.require(outcome.cpuMs <= MAX_DELAY_MS, `${how} takes too long`);
  }
}

async function check(server: ProbedServer, shape: Shape, verdict: Verdict): Promise<void> {
  if (shape.errno !== undefined) {
    const outcome = await measureWithin(server, shape, MAX_REFUSAL_MS);
    verdict.figures.push(describe(outcome));
    verdict.check(outcome, [shape.errno]);
    verdict.require(outcome.cpuMs <= MAX_REFUSAL_MS, 'the refusal is slow');
  } else if (shape.isEndless === true || (await checkGrowth(server, shape, verdict)) > MAX_DELAY_MS) {
    await checkInterruptions(server, shape, verdict);
  }
}

let server = await ProbedServer.start(flags.checkout);
let failed = 0;
const shapes = sampleOf(shapesMatching(flags.short === true ? SHORT_PATTERN : flags.only));
for (const listed of shapes) {
  const isScaled = listed.errno === undefined && listed.isEndless !== true;
  const shape = isScaled ? { ...listed, size: 10 * Math.ceil((listed.size * Number(flags.scale)) / 10) } : listed;
  const verdict = new Verdict();
  const ended = new AbortController();
  const late = server.waitForWork(Number(flags.seconds) * 1000, ended.signal).then(() => 'no answer in time');
  const failure = await Promise.race([check(server, shape, verdict).catch(String), late]);
  ended.abort();
  if (failure !== undefined) verdict.faults.add(failure);
  const line = [`${shape.name} (${shape.size})`.padEnd(48), verdict.figures.join('; '), ...verdict.faults].join('  ');
  console.log(`${verdict.faults.size === 0 ? 'ok  ' : 'FAIL'} ${line}`);
  if (verdict.faults.size > 0) failed++;
  if (failure !== undefined) {
    await server.stop();
    server = await ProbedServer.start(flags.checkout);
  }
}
await server.stop();
console.log(`${shapes.length - failed} passed, ${failed} failed`);
process.exit(failed === 0 ? 0 : 1);
