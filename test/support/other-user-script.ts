/**
 * Becomes the user in its first argument, and is then a proxy for the addresses in its second, which is JSON. It prints
 * the ports on which it listens, and the error number of its own login as root at the first address.
 */

import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type NetConnectOpts } from 'node:net';
import { createConnection } from 'mysql2/promise';

const userId = Number(process.argv[2]);
const targets = JSON.parse(process.argv[3] ?? '') as NetConnectOpts[];
// mysql2 loads some modules during its first login, and the other user may be unable to read the checkout.
const first = await createConnection({ stream: connect(targets[0] as NetConnectOpts), user: 'nobody' }).catch(
  () => undefined,
);
first?.destroy();
if (process.geteuid?.() === 0) process.setgid?.(userId);
process.setuid?.(userId);

const ports: number[] = [];
for (const target of targets) {
  const server = createServer((client) => {
    const upstream = connect(target).on('error', () => client.destroy());
    client
      .on('error', () => upstream.destroy())
      .pipe(upstream)
      .pipe(client);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  ports.push((server.address() as AddressInfo).port);
}
const ownLogin = await createConnection({ stream: connect(targets[0] as NetConnectOpts), user: 'root' }).then(
  (connection) => connection.end().then(() => 0),
  ({ errno }: { readonly errno: number }) => errno,
);
console.log(JSON.stringify({ ports, ownLogin }));
process.stdin.on('end', () => process.exit()).resume();
