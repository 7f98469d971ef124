import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LogCopy } from '../../binlog/index.ts';
import { artificialRotate } from '../../binlog/serve/stream-events.ts';

test('copying a binlog does not mistake a digit in the checksum of a ROTATE event for part of the file name', async () => {
  const names = new Set<string>();
  let digits = 0;
  for (let serverId = 1; serverId <= 200; serverId++) {
    const copy = new LogCopy({ write: async (file) => void names.add(file) });
    const rotate = artificialRotate(serverId, 'binlog.000001', 4);
    if (/\d/.test(String.fromCharCode(rotate.at(-4)!))) digits++;
    await copy.send(rotate);
    await copy.flush();
  }
  assert.ok(digits > 0);
  assert.deepEqual([...names], ['binlog.000001']);
});
