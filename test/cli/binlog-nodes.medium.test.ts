import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createConnection } from 'mysql2/promise';
import { EVENT } from '../../binlog/index.ts';
import { loggedIn, packet, type RawClient } from '../sql/server/raw-client.ts';
import { startCluster } from '../support/cluster-process.ts';

const COM_QUERY = 3;
const COM_BINLOG_DUMP = 0x12;
/** The offsets include the packet's leading status byte. */
const [TYPE_AT, LENGTH_AT, POSITION_AT] = [5, 10, 14];

async function startDump(client: RawClient): Promise<void> {
  client.send(packet(0, Buffer.from(`${String.fromCharCode(COM_QUERY)}SET @source_binlog_checksum = 'CRC32'`)));
  assert.equal((await client.receive())?.[0], 0);
  const request = Buffer.alloc(11);
  request[0] = COM_BINLOG_DUMP;
  request.writeUInt32LE(4, 1);
  request.writeUInt32LE(7, 7);
  client.send(packet(0, request));
  assert.equal((await client.receive())?.[TYPE_AT], EVENT.rotate);
}

test('a reader of the binary log does not notice when the node that it reads from is killed', async () => {
  const cluster = await startCluster({ stores: 1, gateways: 1, binlogs: 2 });
  const [gateway] = cluster.gateways;
  const writer = await createConnection(gateway?.url ?? '');
  const reader = await loggedIn(gateway?.port ?? 0);
  try {
    await writer.query('CREATE DATABASE d');
    await writer.query('CREATE TABLE d.t (id INT PRIMARY KEY)');
    await startDump(reader);
    // Events must be contiguous, with no duplicates.
    let position = 4;
    const untilCommit = async (): Promise<void> => {
      for (let type = 0; type !== EVENT.xid;) {
        const event = (await reader.receive()) ?? Buffer.alloc(1, 255);
        assert.equal(event[0], 0, event.toString('latin1'));
        position += event.readUInt32LE(LENGTH_AT);
        assert.equal(event.readUInt32LE(POSITION_AT), position);
        type = event.readUInt8(TYPE_AT);
      }
    };
    await writer.query('INSERT INTO d.t VALUES (0)');
    await untilCommit();
    for (const [i, node] of cluster.binlogs.entries()) {
      await node.end('SIGKILL');
      await writer.query(`INSERT INTO d.t VALUES (${i + 1})`);
      await untilCommit();
      await node.start();
    }
  } finally {
    reader.destroy();
    writer.destroy();
    await cluster.stop();
  }
});
