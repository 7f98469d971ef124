/**
 * `npm run bench -- connections [--baseline CHECKOUT] [--connections 2000] [--rounds 9] [--idle-sockets 10000]`
 *
 * Measures the server's CPU time for a connection over TCP: a login as root without a password, and its end. That login
 * looks up the client's operating system user, so the machine first gets many idle sockets. With `--baseline`, which is
 * another built version, the two servers alternate in rounds, and the benchmark fails if this one costs 10% more.
 */

import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { parseArgs } from 'node:util';
import { createConnection } from 'mysql2/promise';
import { defined, ResourceStack } from '../../base/index.ts';
import { type ServerProcess, startServer } from '../../test/support/server-process.ts';
import { cpuMicros } from '../oltp/cpu-time.ts';
import { median } from '../oltp/side-by-side.ts';

const WARM_UP_ROUNDS = 4;
const MAX_RATIO = 1.1;

/** Each connection has two sockets. */
async function openIdleSockets(count: number, opened: ResourceStack): Promise<void> {
  const listener = opened.add(createServer(), (it) => void it.close());
  listener.on('connection', (socket) => socket.on('error', () => undefined).resume());
  await once(listener.listen(0, '127.0.0.1'), 'listening');
  for (let made = 0; made < count; made += 2) {
    const socket = connect((listener.address() as AddressInfo).port, '127.0.0.1');
    await once(
      opened.add(socket, (it) => void it.destroy()),
      'connect',
    );
  }
}

async function microsPerConnection({ child, url }: ServerProcess, connections: number): Promise<number> {
  const cpu = (): number => defined(cpuMicros(child.pid), 'the system reports CPU time');
  const before = cpu();
  for (let made = 0; made < connections; made++) await (await createConnection(url)).end();
  return (cpu() - before) / connections;
}

export async function runConnections(argv: readonly string[]): Promise<number> {
  const { values } = parseArgs({
    args: [...argv],
    options: {
      baseline: { type: 'string' },
      connections: { type: 'string', default: '2000' },
      rounds: { type: 'string', default: '9' },
      'idle-sockets': { type: 'string', default: '10000' },
    },
  });
  const opened = new ResourceStack();
  try {
    const servers: { readonly name: string; readonly process: ServerProcess; readonly micros: number[] }[] = [];
    for (const checkout of values.baseline === undefined ? [undefined] : [undefined, values.baseline]) {
      const process = opened.add(await startServer({ checkout }), (it) => it.stop());
      servers.push({ name: checkout ?? 'this version', process, micros: [] });
    }
    await openIdleSockets(Number(values['idle-sockets']), opened);
    for (let round = -WARM_UP_ROUNDS; round < Number(values.rounds); round++) {
      for (const { process, micros } of round % 2 === 0 ? servers : servers.toReversed()) {
        const measured = await microsPerConnection(process, Number(values.connections));
        if (round >= 0) micros.push(measured);
      }
    }
    for (const { name, micros } of servers)
      console.log(`${name}: ${median(micros).toFixed(0)} µs of CPU per connection`);
    const [ours, theirs] = servers;
    if (ours === undefined || theirs === undefined) return 0;
    const ratio = median(ours.micros.map((micros, round) => micros / (theirs.micros[round] ?? Number.NaN)));
    console.log(`median ratio of the rounds: ${ratio.toFixed(2)}`);
    return ratio <= MAX_RATIO ? 0 : 1;
  } finally {
    await opened.close();
  }
}
