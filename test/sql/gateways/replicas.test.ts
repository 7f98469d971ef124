import assert from 'node:assert/strict';
import { test } from 'node:test';
import { GtidSet, SqlError } from '../../../engine/index.ts';
import type { BinaryLog, ClientSession, DumpClient } from '../../../sql/index.ts';
import { type Gateway, openTwoGateways } from './two-gateways.ts';

const NOTHING = { file: 'binlog.000001', position: 4, executed: GtidSet.empty, purged: GtidSet.empty };

/** An empty log, whose readers wait. */
const emptyLog: BinaryLog = {
  serverUuid: 'aaaaaaaa-aaaa-4aaa-aaaa-aaaaaaaaaaaa',
  written: NOTHING,
  status: () => Promise.resolve(NOTHING),
  files: () => Promise.resolve([{ name: NOTHING.file, bytes: NOTHING.position }]),
  async *events() {},
  purge: () => Promise.resolve(),
  dump: (_request, client) => new Promise((resolve) => client.onDisconnect(resolve)),
};

const client: DumpClient = { send: () => undefined, isGone: false, onDisconnect: () => undefined };

function connect({ layer }: Gateway, id: number): ClientSession {
  return layer.sessions.openInternal(id, {
    disconnect: () => undefined,
    requestLocalFile: () => {
      throw new Error('no client to ask for a file');
    },
    tlsDetails: () => undefined,
  });
}

test('a replica that reconnects through another gateway replaces its old connection', async () => {
  const { world, a, b, close } = await openTwoGateways({ binlog: emptyLog });
  const read = async (session: ClientSession): Promise<void> => {
    session.registerReplica({ serverId: 9, host: 'here', port: 3306 });
    await session.dumpLog({ serverId: 9, file: '', position: 4, gtids: undefined, waits: true }, () => client);
  };
  const ended = read(connect(a, 101)).catch((error: unknown) => error);
  const shown = await b.session().query('SHOW REPLICAS');
  assert.deepEqual(shown, [['9', 'here', '3306', '1', '']]);
  const other = connect(b, 102);
  const going = read(other);
  const error = await world.settle(ended);
  assert.ok(error instanceof SqlError && error.errno === 1236, String(error));
  other.kill('query');
  await world.settle(going);
  await close();
});
