/**
 * The DDL workload of the operations scenario. Each statement carries a unique number. The DDL job list must show each
 * as completed at most once, and exactly once if the client saw it succeed. At the end, the tables must match the
 * completed jobs.
 */

import type { Random } from '../../../base/index.ts';
import { SqlError, sqlErrors } from '../../../engine/index.ts';
import type { ClientSession, DdlJob, SqlLayer } from '../../../sql/index.ts';
import { hasEnded } from '../../../sql/schema/catalog/ddl-job.ts';
import { listJobs } from '../../../sql/schema/catalog/job-list.ts';
import type { Storage } from '../../../tikv-lite/index.ts';
import { query } from '../binlog/tables.ts';
import { check } from '../support/outcome.ts';

type Told = 'done' | 'refused' | 'unknown';

/** The object that a job creates or removes. */
interface Effect {
  readonly kind: 'column' | 'index' | 'table';
  readonly table: string;
  readonly name: string;
  readonly isThere: boolean;
}

interface Definition {
  readonly text: string;
  readonly effect: Effect | undefined;
  told: Told;
  /** The error that the client received. */
  error?: SqlError;
}

/** These errors leave the outcome of the DDL unknown. */
const UNKNOWN: ReadonlySet<number> = new Set([
  sqlErrors.errorDuringCommit(0, '').errno,
  sqlErrors.getErrno(0, '').errno,
]);

const NUMBER = /\/\* (\d+) \*\//;

export class Definitions {
  readonly #all: Definition[] = [];

  /** Runs one DDL statement or a few related ones. Errors from the server are expected. */
  async change(session: ClientSession, random: Random): Promise<void> {
    const number = this.#all.length;
    const name = `x${number}`;
    switch (random.below(8)) {
      case 0:
        await this.#run(session, 'TRUNCATE', 'TABLE scratch');
        return;
      case 1: {
        const made = { kind: 'table', table: name, name } as const;
        await this.#run(session, 'CREATE', `TABLE ${name} (id INT PRIMARY KEY, n INT, KEY (n))`, made);
        if (random.below(2) === 0) await this.#run(session, 'DROP', `TABLE ${name}`, made);
        return;
      }
      case 2:
      case 3: {
        const made = { kind: 'column', table: 'accounts', name } as const;
        await this.#run(session, 'ALTER', `TABLE accounts ADD COLUMN ${name} INT NOT NULL DEFAULT ${number}`, made);
        await this.#run(session, 'ALTER', `TABLE accounts DROP COLUMN ${name}`, made);
        return;
      }
      case 4:
        await this.#run(session, 'ALTER', `TABLE accounts MODIFY balance ${random.below(2) === 0 ? 'INT' : 'BIGINT'}`);
        return;
      default: {
        const made = { kind: 'index', table: 'accounts', name } as const;
        const columns = ['balance', 'owner(3), balance', 'id, balance'][random.below(3)];
        const unique = columns?.startsWith('id') ? 'UNIQUE ' : '';
        await this.#run(session, 'ALTER', `TABLE accounts ADD ${unique}INDEX ${name} (${columns})`, made);
        if (random.below(3) > 0) await this.#run(session, 'ALTER', `TABLE accounts DROP INDEX ${name}`, made);
      }
    }
  }

  /** What is made by the first word of a pair is gone after the second. */
  async #run(session: ClientSession, verb: string, rest: string, made?: Omit<Effect, 'isThere'>): Promise<void> {
    const text = `${verb} /* ${this.#all.length} */ ${rest}`;
    const effect = made && { ...made, isThere: !rest.includes('DROP') && verb !== 'DROP' };
    const definition: Definition = { text, effect, told: 'unknown' };
    this.#all.push(definition);
    try {
      await query(session, text);
      definition.told = 'done';
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      definition.error = error;
      if (!UNKNOWN.has(error.errno)) definition.told = 'refused';
    }
  }

  /** Jobs that have not ended. Rejects as reading does. */
  async unfinished(storage: Storage): Promise<readonly DdlJob[]> {
    return (await listJobs(storage)).filter((job) => !hasEnded(job));
  }

  /** Returns the number of completed DDL statements. Throws CheckFailed. */
  async verify({ catalog }: SqlLayer, storage: Storage): Promise<number> {
    const jobs = (await listJobs(storage)).toSorted((a, b) => a.versionAfter - b.versionAfter);
    const came = new Map<number, DdlJob[]>();
    for (const job of jobs) {
      const number = Number(NUMBER.exec(job.query)?.[1] ?? Number.NaN);
      if (job.state === 'synced' && !Number.isNaN(number)) came.set(number, [...(came.get(number) ?? []), job]);
    }
    for (const [number, { text, told, error }] of this.#all.entries()) {
      const times = came.get(number)?.length ?? 0;
      const isRight = told === 'done' ? times === 1 : told === 'refused' ? times === 0 : times <= 1;
      check(isRight, () => `"${text}" came about ${times} times, and its client was told: ${error?.message ?? told}`);
    }
    await catalog.reload();
    const { tables } = catalog.snapshot().databases.get('d') ?? {};
    const last = new Map<string, Effect>();
    for (const number of [...came.keys()].sort((a, b) => versionOf(came, a) - versionOf(came, b))) {
      const effect = this.#all[number]?.effect;
      if (effect !== undefined) last.set(`${effect.kind} ${effect.name}`, effect);
    }
    for (const [what, { kind, table, name, isThere }] of last) {
      const info = tables?.get(table);
      // An index that a gateway left half-built is unused and is removed later.
      const indexes = info?.indexes.filter(({ state }) => state === 'public');
      const names = kind === 'column' ? info?.columns : kind === 'index' ? indexes : info && [info];
      const found = names?.some((one) => one.name === name) === true;
      check(found === isThere, () => `${what} of ${table} is ${found ? '' : 'not '}there after all jobs have ended`);
    }
    return came.size;
  }
}

function versionOf(came: ReadonlyMap<number, readonly DdlJob[]>, number: number): number {
  return came.get(number)?.[0]?.versionAfter ?? 0;
}
