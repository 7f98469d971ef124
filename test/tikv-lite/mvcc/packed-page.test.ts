import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { type Key, type KeyRange, type KvPair, realEnv, type Ts } from '../../../base/index.ts';
import { openLevelEngine, type WriteOperation } from '../../../tikv-lite/index.ts';
import { dataKey, escapeKey } from '../../../tikv-lite/mvcc/keys.ts';
import { readPackedPage } from '../../../tikv-lite/mvcc/packed-page.ts';
import { readPage, readTsOf } from '../../../tikv-lite/mvcc/read.ts';
import { encodeVersion, historyKeyOf, statusOnlyRecord } from '../../../tikv-lite/mvcc/version.ts';
import { fc } from '../../support/fast-check.ts';
import { temporaryDirectory } from '../kv/temporary-directory.ts';

const anyVersion = fc.record({
  kind: fc.constantFrom('put' as const, 'put' as const, 'delete' as const),
  hasStatus: fc.boolean(),
  order: fc.option(fc.nat(1000), { nil: undefined }),
});
/** Versions of each key, one a tick, oldest first; none: a key that only has a rollback. */
const anyHistories = fc.array(fc.array(anyVersion, { maxLength: 4 }), { minLength: 1, maxLength: 60 });

interface AnyVersion {
  readonly kind: 'put' | 'delete';
  readonly hasStatus: boolean;
  readonly order: number | undefined;
}

function recordsOf(histories: readonly (readonly AnyVersion[])[]): WriteOperation[] {
  return histories.flatMap((versions, i) => {
    const key = `t${String(i).padStart(3, '0')}` as Key;
    if (versions.length === 0)
      return [{ kind: 'put', key: dataKey(key), value: statusOnlyRecord({ kind: 'rollback', ts: 5n as Ts }) }];
    return versions.map(({ kind, hasStatus, order }, at) => {
      const isNewest = at === versions.length - 1;
      const commitTs = (BigInt(at + 1) * 0x8000_0000n) as Ts;
      const status = isNewest && hasStatus ? ({ kind: 'rollback', ts: 3n } as never) : undefined;
      const value = kind === 'put' ? Buffer.from(`${key} at ${at}`) : undefined;
      const record = encodeVersion({ kind, commitTs, startTs: (commitTs - 1n) as Ts, status, order, value });
      return { kind: 'put', key: isNewest ? dataKey(key) : historyKeyOf(escapeKey(key), record), value: record };
    });
  });
}

function readable(pairs: readonly KvPair[]): string[] {
  return pairs.map(({ key, value }) => `${key}=${Buffer.from(value).toString()}`);
}

test('a scan into a single packed buffer returns the same rows as an ordinary scan at any timestamp', async () => {
  const directory = await temporaryDirectory();
  const engine = await openLevelEngine({
    directory: join(directory.path, 'db'),
    timers: realEnv.timers,
    disk: realEnv.disk,
  });
  const property = fc.asyncProperty(
    anyHistories,
    fc.nat(5),
    fc.integer({ min: 1, max: 70 }),
    async (all, tick, limit) => {
      await engine.destroyRange({ start: 'd' as Key, end: 'i' as Key });
      await engine.write(recordsOf(all), { sync: false });
      const at = readTsOf((BigInt(tick) * 0x8000_0000n + 7n) as Ts);
      const whole: KeyRange = { start: 't' as Key, end: 'u' as Key };
      const found: KvPair[] = [];
      for (let rest: KeyRange | undefined = whole; rest !== undefined;) {
        const page = await readPackedPage(engine, rest, at, limit);
        assert.ok(page !== undefined);
        found.push(...page.rows.toPairs());
        rest = page.rest;
      }
      assert.deepEqual(readable(found), readable((await readPage(engine, whole, at, 1000, false)).pairs));
    },
  );
  await fc.assert(property, { numRuns: 60 });
  await engine.close();
  await directory.remove();
});
