/** A SQL layer over a store with garbage collection, whose clock moves only when the test says so. */

import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { realEnv } from '../../../base/index.ts';
import { openSql } from '../../../sql/index.ts';
import { GARBAGE_COLLECTION, MemoryEngine, MemoryStore, openStorage } from '../../../tikv-lite/index.ts';
import { SqlHarness } from '../support/sql-harness.ts';

/** The clock starts at 2026-01-01 00:00:00 UTC. `start` opens another server over the same store. */
export async function openClockedServer(t: TestContext) {
  let elapsedMs = 0;
  const nowMs = (): number => Date.UTC(2026, 0, 1) + elapsedMs;
  const clock = { nowMs, nowMicros: () => nowMs() * 1000, monotonicMs: () => elapsedMs };
  const { timers } = realEnv;
  const { host, oracle } = new MemoryStore({ engine: new MemoryEngine(), clock, timers });
  const start = async () => {
    const storage = await openStorage({ host, oracle, clock, timers, gc: GARBAGE_COLLECTION });
    const env = { ...realEnv, clock };
    const layer = await openSql({ env, storage, version: '0.1.0', systemTimeZone: 'UTC', variables: {} });
    const sql = SqlHarness.over(layer);
    t.after(() => sql.close().then(() => storage.close()));
    /** Lets the time pass and runs a round of garbage collection. */
    const pass = async (ms: number): Promise<void> => {
      elapsedMs += ms;
      const needed = await storage.garbage.oldestRequiredTs();
      if (needed > storage.safePoint) await storage.collectGarbage(needed);
    };
    /** Runs the statements of a script, and returns the rows of the last one with spaces between their values. */
    const run = async (script: string): Promise<readonly string[]> => {
      let rows: readonly string[] = [];
      for (const text of script.split(';')) rows = (await sql.query(text)).rows.map((row) => row.map(String).join(' '));
      return rows;
    };
    return {
      storage,
      layer,
      pass,
      sql,
      run,
      reader: SqlHarness.over(layer, 2),
      /** Sets @t to a time after all earlier statements and before all later ones. */
      mark: async (): Promise<void> => {
        elapsedMs += 1000;
        await run('SET @t = NOW(6)');
        elapsedMs += 1000;
      },
      check: async (script: string, ...expected: readonly string[]): Promise<void> =>
        assert.deepEqual(await run(script), expected, script),
      fails: (script: string, errno: number, message = /./): Promise<void> =>
        assert.rejects(run(script), { errno, message }, script),
    };
  };
  return { ...(await start()), start };
}
