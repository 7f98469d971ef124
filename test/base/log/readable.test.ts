import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLogger } from '../../../base/index.ts';
import { readableLine } from '../../../base/readable-log.ts';

function lineOf(write: (log: ReturnType<typeof createLogger>) => void): string {
  let json = '';
  write(createLogger({ level: 'info', destination: { write: (line: string) => void (json = line) } }));
  return readableLine(json);
}

test('a readable log line shows the time, level, message, error and fields', () => {
  const line = lineOf((log) =>
    log.warn({ err: new Error('no room'), table: 'shop.item', rows: 3 }, 'the disk is full'),
  );
  assert.match(line, /^\d\d:\d\d:\d\d warn {2}the disk is full: no room \(table shop\.item, rows 3\)\n$/);
});

test('control characters in log messages and fields are escaped', () => {
  const line = lineOf((log) => log.error({ error: 'near "\u001b[2J\u009b1m"', user: 'a\nb' }, 'refused\u0007'));
  assert.ok(line.endsWith(' refused\\u0007: near "\\u001b[2J\\u009b1m" (user a\\u000ab)\n'), JSON.stringify(line));
});
