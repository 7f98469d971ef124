/**
 * `npm run bench -- tenants [--json] [--databases 1000] [--rounds 3] [--round-ms 1000] [--only WORD]`
 *
 * Compares the CPU time of an operation on a server with many tenants and on one with ten. Each tenant has a database
 * with ten tables, and an account. The operations go to all tenants in turn, and the two servers alternate after a
 * warm-up. The exit code is 1 if a ratio is above the limit.
 */

import { parseArgs } from 'node:util';
import { defined } from '../../base/index.ts';
import { startServer } from '../../test/support/server-process.ts';
import { cpuMicros } from '../oltp/cpu-time.ts';
import { untilAtRest } from '../oltp/rest.ts';
import { median } from '../oltp/side-by-side.ts';
import type { Target } from '../oltp/sysbench.ts';
import { OPERATIONS, type Operation, openTenants, type Tenant } from './workload.ts';

const FEW_DATABASES = 10;
const MAX_RATIO = 1.5;
const CPU_POLL_MS = 50;

interface Side {
  readonly target: Target;
  readonly tenants: readonly Tenant[];
  turn: number;
}

/** Both servers get the same number of connections, so that they differ only in their schemas. */
async function withSide<T>(databases: number, connections: number, work: (side: Side) => Promise<T>): Promise<T> {
  const server = await startServer();
  try {
    const target: Target = { name: 'Shoal', host: server.host, port: server.sqlPort, pid: server.child.pid };
    const tenants = await openTenants(target, databases, connections);
    await untilAtRest(target.pid);
    const result = await work({ target, tenants, turn: 0 });
    await Promise.all(tenants.map(({ connection }) => connection.end()));
    return result;
  } finally {
    await server.stop();
  }
}

function runNext(side: Side, operation: Operation): Promise<unknown> {
  return operation(side.tenants[side.turn % side.tenants.length] as Tenant, side.turn++);
}

/** Returns the microseconds per operation. A round lasts until the server has used `roundMs` of CPU time. */
async function runRound(side: Side, operation: Operation, roundMs: number): Promise<number> {
  const { target, turn: firstTurn } = side;
  const cpuNow = (): number => defined(cpuMicros(target.pid), '/proc has the CPU time of the server');
  const before = cpuNow();
  while (cpuNow() - before < roundMs * 1000) {
    for (const endMs = performance.now() + CPU_POLL_MS; performance.now() < endMs;) await runNext(side, operation);
  }
  return (cpuNow() - before) / (side.turn - firstTurn);
}

export async function runTenants(argv: readonly string[]): Promise<number> {
  const { values: flags } = parseArgs({
    args: [...argv],
    options: {
      json: { type: 'boolean', default: false },
      databases: { type: 'string', default: '1000' },
      rounds: { type: 'string', default: '3' },
      'round-ms': { type: 'string', default: '1000' },
      only: { type: 'string', default: '' },
    },
  });
  const [databases, roundMs] = [Number(flags.databases), Number(flags['round-ms'])];
  const results: { name: string; fewMicros: number; manyMicros: number; ratio: number }[] = [];
  const compare = async (few: Side, many: Side): Promise<void> => {
    for (const [name, { operation, warmUpsPerTenant }] of Object.entries(OPERATIONS).filter(([name]) =>
      name.includes(flags.only),
    )) {
      for (const side of [few, many])
        for (let i = 0; i < warmUpsPerTenant * databases; i++) await runNext(side, operation);
      const rounds: { few: number; many: number }[] = [];
      while (rounds.length < Number(flags.rounds))
        rounds.push({ few: await runRound(few, operation, roundMs), many: await runRound(many, operation, roundMs) });
      const costOn = (side: 'few' | 'many'): number => median(rounds.map((round) => round[side]));
      const [fewMicros, manyMicros] = [costOn('few'), costOn('many')];
      const ratio = manyMicros / fewMicros;
      results.push({ name, fewMicros, manyMicros, ratio });
      const costs = `${manyMicros.toFixed(0)} µs with ${databases} databases, ${fewMicros.toFixed(0)} µs with ${FEW_DATABASES}`;
      if (!flags.json) console.log(`${name.padEnd(20)} CPU ${ratio.toFixed(2)}×; ${costs}`);
    }
  };
  await withSide(FEW_DATABASES, databases, (few) => withSide(databases, databases, (many) => compare(few, many)));
  if (flags.json) console.log(JSON.stringify(results));
  return results.every(({ ratio }) => ratio <= MAX_RATIO) ? 0 : 1;
}
