/**
 * Runs the changes of `table-changes.ts` and compares a database with their model. It needs only a function that runs
 * SQL, and uses no clock, so it works with real servers and in the simulator.
 */

import type { Random } from '../../../base/index.ts';
import { type ChangeKind, DATABASE, type DatabaseModel, planChange, type Sizes } from './table-changes.ts';

/** Runs a statement with autocommit. It returns values that convert to text, and rejects with an error that has `errno`. */
export type RunSql = (sql: string) => Promise<readonly (readonly unknown[])[]>;

/** The database differs from the model. */
export class ModelViolation extends Error {
  override readonly name = 'ModelViolation';
}

const INTERRUPTED = 1317;
const SHOWN_CHARACTERS = 90;

function errnoOf(error: unknown): number | undefined {
  return (error as { readonly errno?: number }).errno;
}

function lineOf(name: string, partitions: unknown, digests: readonly (readonly unknown[])[]): string {
  const [rows, index] = digests.map(([count, sum]) => `${count} rows with the digest ${sum}`);
  return `${name}: ${partitions} partitions, ${rows}${index === undefined ? '' : `, by its index ${index}`}`;
}

function describeModel(model: DatabaseModel): string[] {
  if (model === undefined) return ['no database'];
  return [...model]
    .map(([name, { rows, partitions, hasIndex }]) => {
      const digest = [rows.size, [...rows].reduce((sum, [id, v]) => sum + (id + 1) * (v + 1), 0)];
      return lineOf(name, partitions, hasIndex ? [digest, digest] : [digest]);
    })
    .sort();
}

async function describeDatabase(run: RunSql): Promise<string[]> {
  if ((await run(`SHOW DATABASES LIKE '${DATABASE}'`)).length === 0) return ['no database'];
  const tables = await run(`SELECT table_name, COUNT(partition_name) FROM information_schema.partitions
    WHERE table_schema = '${DATABASE}' GROUP BY table_name`);
  const lines: string[] = [];
  for (const [table, partitions] of tables) {
    const name = `${DATABASE}.${table}`;
    const hasIndex = (await run(`SHOW INDEX FROM ${name} WHERE Key_name <> 'PRIMARY'`)).length > 0;
    const digests: (readonly unknown[])[] = [];
    for (const index of hasIndex ? ['PRIMARY', 'by_v'] : ['PRIMARY'])
      digests.push(
        ...(await run(`SELECT COUNT(*), IFNULL(SUM((id + 1) * (v + 1)), 0) FROM ${name} FORCE INDEX (${index})`)),
      );
    lines.push(lineOf(name, partitions, digests));
  }
  return lines.sort();
}

/** Returns the first of the models that the database equals. Throws ModelViolation if there is none. */
export async function requireOneOf(run: RunSql, models: readonly DatabaseModel[]): Promise<DatabaseModel> {
  const found = await describeDatabase(run);
  const described = models.map(describeModel);
  const at = described.findIndex((lines) => lines.join() === found.join());
  if (at >= 0) return models[at];
  const only = (lines: readonly string[], other: readonly string[]): string =>
    lines.filter((line) => !other.includes(line)).join('\n  ') || 'nothing';
  const expected = described.map((lines) => only(lines, found)).join('\nor\n  ');
  throw new ModelViolation(
    `the tables differ from the model. Found\n  ${only(found, described[0] ?? [])}\ninstead of\n  ${expected}`,
  );
}

export class AgedTables {
  readonly #sizes: Sizes;
  /** It has two entries while the outcome of a statement is unknown. */
  #models: readonly DatabaseModel[] = [undefined];
  /** The start of the last statement, for reports. */
  lastSql = '';

  constructor(sizes: Sizes) {
    this.#sizes = sizes;
  }

  /** False after `change` has rejected, until `verify` has found out what the statement did. */
  get isDecided(): boolean {
    return this.#models.length === 1;
  }

  get model(): DatabaseModel {
    if (!this.isDecided) throw new Error(`the outcome of ${this.lastSql} has not been verified`);
    return this.#models[0];
  }

  /** Follows a change that the caller has made, such as a restore. */
  set model(model: DatabaseModel) {
    this.#models = [model];
  }

  /** Runs one random statement. A killed statement must have no effect. Any other unplanned error is rethrown. */
  async change(run: RunSql, random: Random, kinds?: readonly ChangeKind[]): Promise<void> {
    const before = this.model;
    const { sql, after, errno } = planChange(before, random, this.#sizes, kinds);
    this.lastSql = sql.slice(0, SHOWN_CHARACTERS);
    this.#models = [before, after];
    try {
      await run(sql);
    } catch (error) {
      if (![errno ?? INTERRUPTED, INTERRUPTED].includes(errnoOf(error) ?? 0)) throw error;
      this.model = before;
      return;
    }
    if (errno !== undefined) throw new ModelViolation(`${sql} succeeded instead of failing with ${errno}`);
    this.model = after;
  }

  /**
   * Throws ModelViolation unless the database equals the model. An interrupted DDL job may still finish, so it returns
   * false without comparing while one is running. The session of an interrupted statement must have ended.
   */
  async verify(run: RunSql): Promise<boolean> {
    const jobs = await run(`SELECT 1 FROM information_schema.ddl_jobs
      WHERE db_name = '${DATABASE}' AND end_time IS NULL`);
    if (jobs.length > 0) return false;
    this.model = await requireOneOf(run, this.#models);
    return true;
  }
}
