/** Tests that a replica's statement filter applies to every kind of transaction. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EventBuffer } from '../../../binlog/format/event-buffer.ts';
import { gtid, query } from '../../../binlog/format/events.ts';
import { assignEventPositions } from '../../../binlog/format/place-events.ts';
import { readQuery } from '../../../binlog/index.ts';
import { filteredClient } from '../../../binlog/serve/filtered-client.ts';
import { CollectingClient } from './collecting-client.ts';

const ORIGIN = { seconds: 1, serverId: 1 };
const GTID = {
  source: new Uint8Array(16),
  number: 1,
  mayHoldStatements: true,
  sequenceNumber: 1,
  lastCommitted: 0,
  committedMicros: 1,
  followingBytes: 0,
  serverVersion: 80400,
};

function eventOf(write: (out: EventBuffer) => void): Buffer {
  const out = new EventBuffer();
  write(out);
  const event = Buffer.from(out.view);
  assignEventPositions(event, 4);
  return event;
}

test('a statement that the filter for a replica excludes is sent as a no-op, whether or not its GTID has a tag', async () => {
  for (const tag of [undefined, 'job']) {
    const replica = new CollectingClient();
    const client = filteredClient(replica, () => undefined, true);
    const statement = {
      threadId: 1,
      database: '',
      text: 'DROP DATABASE other',
      sqlMode: 0n,
      collations: [255, 255, 255],
    } as const;
    await client.send(eventOf((out) => gtid(out, ORIGIN, { ...GTID, tag })));
    await client.send(eventOf((out) => query(out, ORIGIN, statement)));
    const { body, flags } = replica.read()[1] ?? assert.fail();
    assert.equal(readQuery(body, flags).text.trim(), 'FLUSH ENGINE LOGS');
  }
});
