/** Tests where and how a dump resumes on another binlog node. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { EVENT, HEADER_BYTES } from '../../../binlog/format/event-types.ts';
import { DumpPosition } from '../../../binlog/remote/dump-position.ts';
import { artificialRotate, withoutChecksum } from '../../../binlog/serve/stream-events.ts';
import { GtidSet } from '../../../engine/index.ts';
import type { DumpRequest } from '../../../sql/index.ts';

const description = Buffer.alloc(HEADER_BYTES).fill(EVENT.formatDescription, 4, 5);

/** Returns the event with which a node begins the dump. */
function firstEvent({ file, position, checksum }: DumpRequest): Buffer {
  const event = artificialRotate(1, file, position);
  return checksum === 'CRC32' ? event : withoutChecksum(event);
}

for (const checksum of ['NONE', 'CRC32', undefined] as const) {
  const request = { file: 'binlog.000001', position: 748, checksum } as DumpRequest;

  test(`a dump with checksum ${checksum} that resumes between two files sends ROTATE in the form the client expects`, () => {
    const sent = new DumpPosition(request);
    const signed = artificialRotate(1, 'binlog.000002', 4);
    const rotate = checksum === undefined ? withoutChecksum(signed) : signed;
    for (const event of [firstEvent(request), description, rotate]) assert.ok(sent.recordIfNew(event));
    const resumed = firstEvent(sent.next(GtidSet.empty));
    assert.deepEqual(resumed, rotate);
    sent.recordIfNew(resumed);
    assert.equal(sent.next(GtidSet.empty).file, 'binlog.000002');
  });

  test(`a dump with checksum ${checksum} that resumes after its first event sends the format description once`, () => {
    const sent = new DumpPosition(request);
    sent.recordIfNew(firstEvent(request));
    for (const isNew of [true, false]) {
      const next = sent.next(GtidSet.empty);
      assert.deepEqual([next.file, next.position], ['binlog.000001', 748]);
      sent.recordIfNew(firstEvent(next));
      assert.equal(sent.recordIfNew(description), isNew);
    }
  });
}
