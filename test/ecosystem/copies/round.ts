/** The workloads that share one source and one set of copies, and the faults that were found in them. */

import type { Connection } from 'mysql2/promise';
import { withVectorsAsBlobs } from '../../support/vectors.ts';
import { compare, type Portrait } from '../dumps/portrait.ts';
import { connect } from '../replica/attached-replica.ts';
import { checkIndexes, contentQueries, readContents } from './contents.ts';
import { withoutGlobalIndexes } from './global-indexes.ts';
import { type SourceKind, Workload } from './workload.ts';

export interface Replica {
  readonly name: string;
  /** Throws if the replica has stopped. */
  catchUp(): Promise<void>;
  /** Continues at the end of the source's binlog. */
  skip(): Promise<void>;
}

export async function withConnection<Result>(
  port: number,
  work: (connection: Connection) => Promise<Result>,
): Promise<Result> {
  const connection = await connect(port);
  try {
    return await work(connection);
  } finally {
    connection.destroy();
  }
}

export class Round {
  readonly source: SourceKind;
  readonly systemZone: string;
  readonly workloads: readonly Workload[];
  /** The first fault of each copy. A fault that names no database is listed under undefined. */
  readonly faults = new Map<Workload | undefined, Map<string, string>>();
  readonly #expected = new Map<Workload, Portrait>();

  constructor(source: SourceKind, seeds: readonly number[], systemZone: string) {
    this.source = source;
    this.systemZone = systemZone;
    this.workloads = seeds.map((seed) => new Workload(seed, systemZone, source));
  }

  /** Runs `work`, and records its error as a fault of the copy. Returns whether it succeeded. */
  async check(copy: string, work: () => Promise<unknown>, workload?: Workload): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      const message = error instanceof Error ? error.message : String(error);
      const named = this.workloads.filter(({ seed }) => new RegExp(`seed${seed}(?!\\d)`).test(message));
      for (const culprit of workload === undefined && named.length > 0 ? named : [workload]) {
        const faults = this.faults.get(culprit) ?? new Map<string, string>();
        if (!faults.has(copy)) this.faults.set(culprit, faults.set(copy, message));
      }
      return false;
    }
  }

  /** Runs a part of each workload. A replica that stops skips the rest of that part, and follows the next workload. */
  async run(part: 'begin' | 'finish', port: number, replicas: readonly Replica[]): Promise<void> {
    for (const workload of this.workloads) {
      await this.check('source', () => workload[part](port), workload);
      for (const { name, catchUp, skip } of replicas) {
        if (!(await this.check(name, catchUp, workload))) await skip();
      }
    }
  }

  /** Reads the contents that the copies must have. */
  readSource(port: number): Promise<void> {
    return this.#forEach('source', port, this.workloads, async (connection, workload) => {
      const { database } = workload.schema;
      this.#expected.set(workload, await readContents(connection, await contentQueries(connection, database)));
      if (this.source === 'Shoal') await checkIndexes(connection, database);
    });
  }

  verify(copy: string, kind: SourceKind, port: number, workloads = this.workloads): Promise<void> {
    return this.#forEach(copy, port, workloads, async (connection, workload) => {
      const { database } = workload.schema;
      const expected = this.#expected.get(workload);
      if (expected === undefined) throw new Error('the source could not be read');
      const shown =
        kind === 'Shoal'
          ? expected
          : new Map([...withoutGlobalIndexes(expected)].map(([sql, text]) => [sql, withVectorsAsBlobs(text)]));
      compare(shown, await readContents(connection, shown.keys()));
      if (kind === 'Shoal') await checkIndexes(connection, database);
    });
  }

  #forEach(
    copy: string,
    port: number,
    workloads: readonly Workload[],
    work: (connection: Connection, workload: Workload) => Promise<void>,
  ): Promise<void> {
    return withConnection(port, async (connection) => {
      for (const workload of workloads) {
        // MySQL computes virtual columns in the reader's time zone, and Shoal in the writer's.
        await connection.query('SET time_zone = ?', [workload.schema.conditions.timeZone]);
        await this.check(copy, () => work(connection, workload), workload);
      }
    });
  }
}
