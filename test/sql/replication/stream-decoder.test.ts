/** The decoder of a source's stream, on events that Shoal's own binlog has written. */

import assert from 'node:assert/strict';
import { after, test } from 'node:test';
import { EVENT, readEvents, SourceDecoder, writeEventChecksum } from '../../../binlog/index.ts';
import { openLoggedServer } from '../../binlog/statements/logged-server.ts';

const server = await openLoggedServer();
after(() => server.close());
await server.log([
  'CREATE DATABASE d',
  'CREATE TABLE d.t (id INT PRIMARY KEY, b MEDIUMBLOB)',
  "INSERT INTO d.t VALUES (1, REPEAT('x', 200000)), (2, REPEAT('y', 200000)), (3, '')",
  ...["XA START 'a'", 'DELETE FROM d.t WHERE id = 3', "XA END 'a'", "XA PREPARE 'a'", "XA COMMIT 'a'"],
]);
const file = await server.file();
const events = [...readEvents(file)].map(({ at, nextPosition }) => file.subarray(at, nextPosition));

function decodeAll(stream: readonly Buffer[]) {
  const decoder = new SourceDecoder();
  return stream.flatMap((event) => [...decoder.decode(event)]).filter(({ transaction }) => transaction !== undefined);
}

test('binlog events are grouped into transactions, and a large transaction is split into chunks', () => {
  const chunks = decodeAll(events);
  assert.deepEqual(
    chunks.map(
      ({ transaction, steps, end }) => `${transaction?.gtid?.number} ${steps.map(({ kind }) => kind)} ${end?.outcome}`,
    ),
    [
      '1 statement commit',
      '2 statement commit',
      '3 rows,rows undefined',
      '3 rows commit',
      '4 rows prepare',
      '5 xa-end commit',
    ],
  );
  assert.equal(chunks.at(-1)?.end?.position, file.length);
  assert.equal(chunks.at(-1)?.transaction?.start.position, chunks.at(-2)?.end?.position);
});

test('decoding reports a corrupt binlog event, and a stream that starts in the middle of a statement', () => {
  const at = events.findIndex((event) => event[4] === EVENT.writeRows);
  const damaged = Buffer.from(events[at] as Buffer).fill(0, 100, 101);
  assert.throws(() => decodeAll(events.with(at, damaged)), { errno: 13_122, message: /checksum/ });
  assert.throws(() => decodeAll(events.slice(at)), { errno: 13_122, message: /no table map/ });
});

test('an event of an unknown type fails its transaction instead of being left out', () => {
  const at = events.findIndex((event) => event[4] === EVENT.deleteRows);
  const unknown = Buffer.from(events[at] as Buffer).fill(99, 4, 5);
  writeEventChecksum(unknown);
  assert.deepEqual(
    decodeAll(events.with(at, unknown))
      .at(-2)
      ?.steps.map(({ kind }) => kind),
    ['unsupported'],
  );
});
