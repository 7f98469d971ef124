/**
 * `npm run bench -- scaling [--only PATTERN] [--checkout DIR]`: runs the shapes of the scaling test, and prints in wall-clock
 * time how much longer ten times the size takes, and how long another connection waits for `SELECT 1` meanwhile.
 */

import { setTimeout as delay } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { ProbedServer } from '../../test/scaling/probed-server.ts';
import type { Shape } from '../../test/scaling/shape.ts';
import { shapesMatching } from '../../test/scaling/shapes.ts';

const PROBE_INTERVAL_MS = 2;
const KILL_AFTER_MS = 1000;

interface Timing {
  readonly elapsedMs: number;
  readonly waitMs: number;
}

/** An endless shape is killed after a second. */
function time(server: ProbedServer, shape: Shape, size: number): Promise<Timing> {
  return server.withRun(shape, size, async ({ connection, send }) => {
    const startMs = performance.now();
    let elapsedMs: number | undefined;
    const sent = send().then(() => (elapsedMs = performance.now() - startMs));
    let waitMs = 0;
    while (elapsedMs === undefined) {
      const askedMs = performance.now();
      const kills = shape.isEndless === true && askedMs - startMs > KILL_AFTER_MS;
      await server.other.query(kills ? `KILL QUERY ${connection.threadId}` : 'SELECT 1');
      waitMs = Math.max(waitMs, performance.now() - askedMs);
      await delay(PROBE_INTERVAL_MS);
    }
    return { elapsedMs: await sent, waitMs };
  });
}

function summary(figures: readonly (readonly [number, string])[]): string {
  const sorted = figures.toSorted(([one], [other]) => one - other);
  const at = (share: number): string => (sorted[Math.floor(share * (sorted.length - 1))]?.[0] ?? 0).toFixed(1);
  return `p50 ${at(0.5)}, p90 ${at(0.9)}, max ${at(1)} (${sorted.at(-1)?.[1]})`;
}

export async function runScaling(argv: readonly string[]): Promise<number> {
  const options = { only: { type: 'string', default: '' }, checkout: { type: 'string' } } as const;
  const { values: flags } = parseArgs({ args: [...argv], options });
  const server = await ProbedServer.start(flags.checkout);
  const waits: [number, string][] = [];
  const ratios: [number, string][] = [];
  try {
    console.log(
      '| Shape | Size | Time, ms | Relative to a tenth of the size | Longest wait, ms |\n|---|---|---|---|---|',
    );
    for (const shape of shapesMatching(flags.only)) {
      const grows = shape.errno === undefined && shape.isEndless !== true;
      const small = grows ? await time(server, shape, Math.ceil(shape.size / 10)) : undefined;
      const { elapsedMs, waitMs } = await time(server, shape, shape.size);
      const ratio = small && elapsedMs / small.elapsedMs;
      waits.push([waitMs, shape.name]);
      if (ratio !== undefined && shape.degree === undefined) ratios.push([ratio, shape.name]);
      console.log(
        `| ${[shape.name, shape.size, elapsedMs.toFixed(0), ratio?.toFixed(1), waitMs.toFixed(0)].join(' | ')} |`,
      );
    }
  } finally {
    await server.stop();
  }
  console.log(
    `\nLongest wait in ms: ${summary(waits)}\nTime at ten times the size, for linear jobs: ${summary(ratios)}`,
  );
  return 0;
}
