/** A copy that is maintained only from `db.changes()` equals the database. CHANGE_SEEDS sets the number of random runs. */

import { deepEqual, equal, ok } from 'node:assert/strict';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { inspect } from 'node:util';
import { SeededRandom } from '../../base/index.ts';
import { type Change, Shoal, Snapshot, SqlError, type TableChange } from '../../embedded/index.ts';
import { randomStatement } from './change-workload.ts';

type Event = Change | TableChange;

const rowText = (row: unknown): string => inspect(row, { sorted: true, breakLength: Number.POSITIVE_INFINITY });

async function contentsOf(db: Shoal): Promise<Map<string, string[]>> {
  const { rows: tables } = await db.query<{ name: string }>(
    "SELECT CONCAT(table_schema, '.', table_name) AS name FROM information_schema.tables WHERE table_schema IN ('test', 'other')",
  );
  const contents = new Map<string, string[]>();
  for (const { name } of tables) contents.set(name, (await db.query(`TABLE ${name}`)).rows.map(rowText).sort());
  return contents;
}

class Copy {
  readonly events: Event[] = [];
  readonly #tables = new Map<string, string[]>();
  readonly #db: Shoal;
  readonly #ddl: boolean;
  readonly #stream: AsyncIterator<Event>;

  constructor(db: Shoal, ddl: boolean) {
    this.#db = db;
    this.#ddl = ddl;
    this.#stream = db.changes({ ddl })[Symbol.asyncIterator]();
  }

  /** Applies everything that has been committed, and compares the result with the database. */
  async verify(): Promise<void> {
    await this.#db.run('INSERT INTO sync.marker VALUES (1)');
    for (;;) {
      const event: Event = (await this.#stream.next()).value;
      this.events.push(event);
      if (event.database === 'sync') break;
      this.#apply(event);
    }
    const comparable = (tables: Map<string, string[]>): unknown =>
      Object.fromEntries(
        [...tables].filter(([, rows]) => this.#ddl || rows.length > 0).map(([name, rows]) => [name, rows.sort()]),
      );
    deepEqual(comparable(this.#tables), comparable(await contentsOf(this.#db)));
  }

  #apply(event: Event): void {
    const name = `${event.database}.${event.table}`;
    if ('fields' in event) {
      ok(this.#ddl, 'table events are opt-in');
      if (event.kind === 'drop') this.#tables.delete(name);
      else this.#tables.set(name, []);
      return;
    }
    const rows = this.#tables.get(name) ?? [];
    this.#tables.set(name, rows);
    if (event.before !== undefined) {
      const at = rows.indexOf(rowText(event.before));
      if (at < 0) throw new Error(`the copy lacks the row of ${inspect(event)}`);
      rows.splice(at, 1);
    }
    if (event.after !== undefined) rows.push(rowText(event.after));
  }

  /** Checks that a stream from the token of an event repeats all later events. */
  async verifyResumption(at: number): Promise<void> {
    let next = at + 1;
    for await (const event of this.#db.changes({ ddl: this.#ddl, from: (this.events[at] as Event).token })) {
      equal(rowText(event), rowText(this.events[next]));
      if (++next === this.events.length) break;
    }
    equal(next, this.events.length);
  }
}

const SETUP = "SET sql_mode = ''; CREATE DATABASE other; CREATE DATABASE sync; CREATE TABLE sync.marker (id INT)";

for (let seed = 1; seed <= Number(process.env['CHANGE_SEEDS'] ?? 2); seed++) {
  const ddl = seed % 2 === 0;
  test(`a copy follows a random workload (seed ${seed}, ddl: ${ddl})`, async () => {
    const random = new SeededRandom(seed);
    await using db = await Shoal.create();
    await db.run(SETUP);
    const copy = new Copy(db, ddl);
    for (let round = 0; round < 50; round++) {
      const scripts = Array.from({ length: 6 }, () => randomStatement(random, ddl));
      for (const script of scripts) {
        await db.run(script).catch((error: unknown) => {
          if (!(error instanceof SqlError)) throw error;
          return db.run('COMMIT');
        });
      }
      await copy.verify().catch((cause: unknown) => {
        throw new Error(`the copy differs after:\n${scripts.join(';\n')}`, { cause });
      });
    }
    ok(copy.events.length > 100);
    for (let i = 0; i < 3; i++) await copy.verifyResumption(Math.floor(random.float() * (copy.events.length - 1)));
    await using saved = await Shoal.create({ from: await Snapshot.fromBytes(await (await db.snapshot()).toBytes()) });
    deepEqual(await contentsOf(saved), await contentsOf(db));
  });
}

for (const isOnDisk of [false, true]) {
  test(`a copy follows imports and online schema changes with a concurrent writer (on disk: ${isOnDisk})`, async (t) => {
    const dataDir = await mkdtemp(join(tmpdir(), 'shoal-changes-'));
    t.after(() => rm(dataDir, { recursive: true }));
    await using db = await Shoal.create(isOnDisk ? { dataDir } : {});
    await db.run(`${SETUP}; USE other`);
    const copy = new Copy(db, isOnDisk);
    const file = Buffer.from(`id,v\n${Array.from({ length: 1500 }, (_, i) => `${i + 1},${i}\n`).join('')}`);
    await db.import(file, { table: 'a' });
    await using writer = await db.session();
    const writes = Array.from({ length: 100 }, (_, i) => `UPDATE a SET v = 7 WHERE id = ${i * 13}`).join(';');
    await Promise.all([
      writer.run(writes),
      db.run('ALTER TABLE other.a MODIFY v DECIMAL(9,1); CREATE INDEX i ON a ((v + 1))'),
    ]);
    await copy.verify();
    await db.run('TRUNCATE a');
    await db.import(file, { table: 'a', append: true });
    await copy.verify();
    await copy.verifyResumption(700);
  });
}
