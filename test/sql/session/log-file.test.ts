/** Tests appending to a log file whose last line was cut off by a crash. */

import assert from 'node:assert/strict';
import { it } from 'node:test';
import { MemoryDisk } from '../../../base/index.ts';
import { LogFile } from '../../../sql/session/monitoring/logs/log-file.ts';

it('a truncated log line does not corrupt the next appended line', async () => {
  const disk = new MemoryDisk();
  await disk.replaceFile('log/a', Buffer.from('{"n":1}\n{"n":2'));
  const file = new LogFile(disk, { path: () => 'log/a', maxBytes: () => 1000, formerFiles: () => 1 });
  file.append('{"n":3}\n');
  assert.deepEqual(await file.records(1000), [{ n: 1 }, { n: 3 }]);
});
