/**
 * Statement files. A scenario begins with a comment line after an empty one, and runs in a database of its own. `$OTHER` names
 * a second database, `$DATABASE` its own, and `$BACKUP` an empty directory. `REPEAT_COLUMN(n, type)` stands for n columns of that type. The folder says what is expected:
 *
 * - `follows`: nothing is refused under shoal_strict_compatibility, and the replica ends up equal.
 * - `ignored`: in a replayed binlog there is a warning, and the replica ends up equal.
 * - `refused`: without the setting, a replayed binlog has a warning. Under the setting, the errors are those of MySQL.
 */

import assert from 'node:assert/strict';
import { mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { RowDataPacket } from 'mysql2/promise';
import { splitScript } from '../../../parser/index.ts';
import { type AttachedReplica, connect } from './attached-replica.ts';

const FOLDER = join(import.meta.dirname, '..', '..', '..', '..', 'test', 'ecosystem', 'replica');
const COMPATIBILITY_WARNING = /^MySQL replicas cannot follow|has no effect/;

export interface Scenario {
  readonly name: string;
  readonly expectation: 'follows' | 'ignored' | 'refused';
  readonly script: string;
}

export function readScenarios(): readonly Scenario[] {
  return (['follows', 'ignored', 'refused'] as const).flatMap((expectation) =>
    readdirSync(join(FOLDER, expectation)).flatMap((file) =>
      readFileSync(join(FOLDER, expectation, file), 'utf8')
        .split(/\n\n(?=-- )/)
        .map((script) => ({ name: `${expectation}/${file}: ${/^-- (.*)/.exec(script)?.[1]}`, expectation, script })),
    ),
  );
}

interface Outcome {
  /** Each error as its number, followed by its statement. */
  readonly errors: readonly string[];
  readonly hasWarned: boolean;
}

async function play(port: number, database: string, script: string, settings: string): Promise<Outcome> {
  const backup = mkdtempSync(join(tmpdir(), 'shoal-replica-'));
  const text = script
    .replaceAll('$BACKUP', backup)
    .replaceAll('$DATABASE', database)
    .replaceAll('$OTHER', `${database}_other`)
    .replace(/REPEAT_COLUMN\((\d+), (\w+(?:\(\d+\))?)\)/g, (_, count: string, type: string) =>
      Array.from({ length: Number(count) }, (__, i) => `c${i} ${type}`).join(', '),
    );
  const errors: string[] = [];
  let hasWarned = false;
  const connection = await connect(port);
  try {
    for (const sql of [`SET ${settings}`, `CREATE DATABASE ${database}`, `USE ${database}`])
      await connection.query(sql);
    for (const { sql: bytes } of splitScript(text)) {
      const sql = Buffer.from(bytes).toString();
      await connection.query(sql).catch(({ errno }: { errno: number }) => errors.push(`${errno} ${sql.slice(0, 200)}`));
      const [warnings] = await connection.query<RowDataPacket[]>('SHOW WARNINGS');
      hasWarned ||= warnings.some((warning) => COMPATIBILITY_WARNING.test(warning['Message']));
    }
  } finally {
    rmSync(backup, { recursive: true });
    await connection.end();
  }
  return { errors, hasWarned };
}

/** Throws what is wrong. */
export async function runScenario(
  { expectation, script }: Scenario,
  sourcePort: number,
  replica: AttachedReplica,
  database: string,
): Promise<void> {
  const isStrict = expectation !== 'ignored';
  const outcome = await play(
    sourcePort,
    database,
    script,
    `${isStrict ? 'shoal_strict_compatibility' : 'pseudo_replica_mode'} = ON`,
  );
  await replica.verify(database, `${database}_other`);
  if (expectation !== 'refused') {
    assert.deepEqual(outcome.errors, []);
    assert.ok(isStrict || outcome.hasWarned, 'there was no warning');
    return;
  }
  const oracle = await play(replica.port, `${database}_oracle`, script, 'sql_log_bin = ON');
  assert.notDeepEqual(oracle.errors, []);
  assert.deepEqual(outcome.errors, oracle.errors);
  const lenient = await play(sourcePort, `${database}_lenient`, script, 'sql_log_bin = OFF, pseudo_replica_mode = ON');
  assert.deepEqual(lenient, { errors: [], hasWarned: true });
}
