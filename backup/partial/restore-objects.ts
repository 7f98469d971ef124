/**
 * Provides the contents of a backup for RESTORE of single databases and tables. The SQL layer then creates the objects
 * (`sql/execution/ddl/recovery/restored-objects.ts`).
 *
 * Without a binlog to replay, the rows come straight from the data files. With one, a scratch server loads the needed
 * tables and replays the binlog, so that neither the original names nor a half-replayed state appear in the cluster. The
 * scratch server collects no garbage, so each object can be read from it at a moment of its own.
 */

import { join } from 'node:path';
import { defined, type KvPair, Task } from '../../base/index.ts';
import {
  BackedUpSchema,
  type BackupContents,
  type LogPosition,
  type ObjectName,
  type ObjectRestoreOptions,
  type SqlLayer,
  schemaKeyRanges,
} from '../../sql/index.ts';
import { comparePositions } from '../chain.ts';
import type { Manifest } from '../layout.ts';
import { type LogToReplay, logBetween } from '../log-cursor.ts';
import { applyBackedUpLog } from '../replay.ts';
import type { RestoreJob } from '../restore.ts';
import type { RestorePlan } from '../restore-plan.ts';
import {
  backupSource,
  copyTables,
  type PairSource,
  readAll,
  type SourceOptions,
  snapshotSource,
} from '../table-copy.ts';
import { timeText } from '../time-text.ts';
import { type ChainObjects, findLastMoments } from './last-moments.ts';
import { NeededTables } from './needed-tables.ts';
import { neededTablesFilter } from './needed-tables-filter.ts';
import { type ScratchOptions, withScratchServer } from './scratch-server.ts';

export async function restoreObjects(
  job: RestoreJob,
  plan: RestorePlan,
  request: ObjectRestoreOptions,
  scratch: ScratchOptions,
): Promise<void> {
  const task = new Task(scratch.env, { priority: 'low' });
  const pace = (): Promise<void> | undefined => {
    job.checkInterrupted();
    return task.yieldIfDue();
  };
  const restore = new ObjectSources({ ...job, pace }, request, scratch);
  const { objects } = request;
  const warnings: string[] = [];
  const search = {
    pace,
    schemaOf: (manifest: Manifest) => restore.schemaOf(manifest),
    warn: (message: string) => void warnings.push(message),
  };
  job.report('reading the binary log');
  const chains =
    plan.earlier === undefined
      ? [{ ...plan, moments: objects.map((object) => ({ object, before: undefined })) }]
      : await findLastMoments(plan, plan.earlier, objects, search);
  await restore.run(chains, scratch.directory);
  for (const message of warnings) job.warn(message);
}

class ObjectSources {
  readonly #job: RestoreJob & SourceOptions;
  readonly #request: ObjectRestoreOptions;
  readonly #scratch: ScratchOptions;
  readonly #contents = new Map<ObjectName, BackupContents>();

  constructor(job: RestoreJob & SourceOptions, request: ObjectRestoreOptions, scratch: ScratchOptions) {
    this.#job = job;
    this.#request = request;
    this.#scratch = scratch;
  }

  #definitionsOf(manifest: Manifest): Promise<readonly KvPair[]> {
    const source = backupSource(this.#job.target, manifest, { ...this.#job, progress: () => undefined });
    return readAll(source, schemaKeyRanges);
  }

  async schemaOf(manifest: Manifest): Promise<BackedUpSchema> {
    return new BackedUpSchema(await this.#definitionsOf(manifest));
  }

  /** Opens the contents of each chain, and creates all objects at once while they are open. */
  async run([chain, ...others]: readonly ChainObjects[], directory: string): Promise<void> {
    const job = this.#job;
    if (chain === undefined) {
      job.report('copying the tables');
      const { objects } = this.#request;
      return this.#request.create(objects.map((each) => defined(this.#contents.get(each), 'each object has a chain')));
    }
    const { manifest, log, moments } = chain;
    const objects = moments.map(({ object }) => object);
    if (log === undefined || log.spans.length === 0) {
      const description = `the backup taken at ${timeText(manifest.timeMs)}`;
      const definitions = await this.#definitionsOf(manifest);
      this.#provide(objects, backupSource(job.target, manifest, job), { description, definitions });
      return this.run(others, directory);
    }
    const needed = await NeededTables.find(log, objects, job.pace);
    await withScratchServer({ ...this.#scratch, directory }, manifest.version, async (sql) => {
      await this.#load(sql, manifest, needed);
      await this.#replay(sql, { log, moments }, needed);
      await this.run(others, join(directory, 'earlier'));
    });
  }

  #provide(objects: readonly ObjectName[], source: PairSource, schema: Omit<BackupContents, 'copy'>): void {
    const copy: BackupContents['copy'] = (copies) => copyTables(source, this.#job, copies);
    const contents = { ...schema, copy };
    for (const object of objects) this.#contents.set(object, contents);
  }

  async #load(sql: SqlLayer, manifest: Manifest, needed: NeededTables): Promise<void> {
    const job = this.#job;
    job.report('loading the backup');
    const schema = await this.schemaOf(manifest);
    const tables = [...schema.databases.values()].flatMap(({ info, tables }) =>
      [...tables.values()].filter(
        ({ name, view }) => view === undefined && needed.has({ database: info.name, table: name }),
      ),
    );
    const unchangedIds = tables.map((table) => ({ from: table, to: table }));
    await copyTables(backupSource(job.target, manifest, job), { storage: sql.catalog.storage }, unchangedIds);
    await sql.catalog.changeSchema((edit) => schema.putInto(edit));
    await sql.reload();
  }

  /** Replays the binlog up to each moment in turn, and takes a snapshot there. */
  async #replay(
    sql: SqlLayer,
    { log, moments }: Pick<ChainObjects, 'moments'> & { readonly log: LogToReplay },
    needed: NeededTables,
  ): Promise<void> {
    const job = this.#job;
    const { checkInterrupted, warn } = job;
    const { storage } = sql.catalog;
    const options = { filter: neededTablesFilter(needed), dividesTransactions: true, checkInterrupted, warn };
    const stops = [...new Set(moments.flatMap(({ before }) => before ?? []))].sort(comparePositions);
    const ends = moments.some(({ before }) => before === undefined) ? [...stops, undefined] : stops;
    job.report('replaying the binary log');
    let from: LogPosition | undefined;
    for (const end of ends) {
      await applyBackedUpLog(sql, logBetween(log, from, end), options);
      from = end;
      const objects = moments.filter(({ before }) => before === end).map(({ object }) => object);
      const source = snapshotSource(storage.snapshot(await storage.currentTs()), job);
      const definitions = await readAll(source, schemaKeyRanges);
      this.#provide(objects, source, { description: 'the backup at the requested restore point', definitions });
    }
  }
}
