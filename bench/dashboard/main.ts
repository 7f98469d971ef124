/**
 * `npm run bench -- dashboard [--json] [--seconds 30] [--threads 8] [--only oltp_point_select,…]`
 *
 * Measures what the dashboard's recording costs sysbench while no browser looks. The difference in throughput is far below
 * the noise between runs, so the share of the CPU time is taken from a profile of the server's main thread instead.
 */

import type { Profiler } from 'node:inspector';
import { Session } from 'node:inspector/promises';
import { parseArgs } from 'node:util';
import { createLogger, defined, loadConfig, realEnv } from '../../base/index.ts';
import { assemble } from '../../cli/assembly/assemble.ts';
import { describeProcess } from '../../cli/assembly/presets.ts';
import { configSchema } from '../../cli/config.ts';
import { memorySettings } from '../../cli/memory-settings.ts';
import { prepare, run } from '../oltp/sysbench.ts';

const ROWS = 100_000;
const WARM_UP_SECONDS = 5;
const SAMPLING_MICROS = 250;
const GOAL_PERCENT = 2;

type Frame = Profiler.ProfileNode['callFrame'];

const PARTS: Readonly<Record<string, (frame: Frame) => boolean>> = {
  metrics: ({ url }) => url.endsWith('metric-history.js'),
  'table counters': ({ url }) => url.endsWith('table-traffic.js'),
  'heat map': ({ url }) => url.endsWith('heat-history.js'),
  'last statements': ({ functionName }) => functionName === '#saveLastSqlText',
};

/** Returns the percentage of the profile's busy samples that have a matching frame on their stack. */
function percentOf({ nodes }: Profiler.Profile, matches: (frame: Frame) => boolean): number {
  const byId = new Map(nodes.map((node) => [node.id, node]));
  const hits = (id: number, isInside: boolean): number => {
    const { callFrame, children = [], hitCount = 0 } = defined(byId.get(id), 'a profile has all its nodes');
    const isCounted = isInside || matches(callFrame);
    return children.reduce((sum, child) => sum + hits(child, isCounted), isCounted ? hitCount : 0);
  };
  const { id: root } = defined(nodes[0], 'a profile has a root');
  const idle = nodes.find(({ callFrame }) => callFrame.functionName === '(idle)')?.hitCount ?? 0;
  return (100 * hits(root, false)) / (hits(root, true) - idle);
}

async function profileOf(work: () => Promise<unknown>): Promise<Profiler.Profile> {
  const inspector = new Session();
  inspector.connect();
  await inspector.post('Profiler.enable');
  await inspector.post('Profiler.setSamplingInterval', { interval: SAMPLING_MICROS });
  await inspector.post('Profiler.start');
  await work();
  const { profile } = await inspector.post('Profiler.stop');
  inspector.disconnect();
  return profile;
}

export async function runDashboard(argv: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      seconds: { type: 'string', default: '30' },
      threads: { type: 'string', default: '8' },
      only: { type: 'string', default: 'oltp_point_select,oltp_read_write,oltp_insert' },
    },
  });
  const config = loadConfig(configSchema, {
    environment: {},
    flags: { server: { memory: true, 'sql-port': 0, 'status-port': 0 } },
  });
  const log = createLogger({ level: 'warn' });
  const description = describeProcess('start', config);
  const { config: sized, memory } = memorySettings(description, realEnv.host, log);
  const server = await assemble(description, { env: { ...realEnv, host: memory.host }, config: sized, log, memory });
  const { address } = defined(server.listeners[0], 'the server listens');
  const target = { name: 'shoal', ...address, pid: process.pid };
  const load = {
    threads: Number(values.threads),
    tableSize: ROWS,
    seconds: Number(values.seconds),
    preparedStatements: true,
  };
  try {
    await prepare(target, load);
    let isMet = true;
    for (const script of values.only.split(',')) {
      await run(script, target, { ...load, seconds: WARM_UP_SECONDS });
      const profile = await profileOf(() => run(script, target, load));
      const percents = Object.entries(PARTS).map(([name, matches]) => [name, percentOf(profile, matches)] as const);
      const total = percents.reduce((sum, [, percent]) => sum + percent, 0);
      isMet &&= total < GOAL_PERCENT;
      if (values.json)
        console.log(JSON.stringify({ script, percentOfCpu: { ...Object.fromEntries(percents), total } }));
      else {
        console.log(`${script}; the goal is less than ${GOAL_PERCENT} % of the CPU time`);
        for (const [name, percent] of [...percents, ['total', total] as const])
          console.log(`  ${name.padEnd(16)}${percent.toFixed(3)} %`);
      }
    }
    return isMet ? 0 : 1;
  } finally {
    await server.close();
  }
}
