/**
 * Runs a schema change beside the writers of its table, step by step as `job-steps.ts` says. Each step is durable before the
 * next one begins, so whoever finds the job without an owner goes on where it stood; when it fails, or somebody asks for its
 * end, all of it is taken back.
 */

import type { KeyRange, TableId } from '../../base/index.ts';
import { indexRange, type SchemaState, SqlError, sqlErrors, type TableInfo, tableRange } from '../../engine/index.ts';
import { TransactionError } from '../../tikv-lite/index.ts';
import type { Catalog, SchemaEdit } from '../catalog/catalog.ts';
import type { DdlJob, JobWork } from '../catalog/ddl-job.ts';
import { JobLost, type JobNote } from '../catalog/job-recorder.ts';
import { decodeTable, encodeTable } from '../catalog/meta-json.ts';
import type { DefinitionContext } from './definition-context.ts';
import { type JobPosition, nextStep } from './job-steps.ts';

/** How often a running job writes down how far it is, and hears that somebody wants it to end. */
const REPORT_MS = 500;

/** What one kind of change does in the steps. */
export interface OnlineChange {
  readonly kind: JobPosition['kind'];
  /** The table as it is while the job is in `state`; without the mark of the job. */
  during(state: SchemaState): TableInfo;
  /** Answers the rows that are done; `report` is for every now and then. */
  fill(
    work: JobWork,
    report: (progress: { readonly rowCount: number; readonly work: JobWork }) => Promise<void>,
  ): Promise<number>;
  /** The last change of the schema, through `change`, which makes it the job's end. */
  publish(change: (edit: (schema: SchemaEdit) => void | Promise<void>) => Promise<void>): Promise<void>;
}

export interface OnlineContext extends DefinitionContext {
  readonly job: JobNote;
}

export class OnlineJob {
  readonly #context: OnlineContext;
  readonly #catalog: Catalog;
  readonly #database: string;
  readonly #before: TableInfo;
  readonly #change: OnlineChange;
  #reportedMs = 0;

  /** `before` is the table without anything of the job. */
  constructor(context: OnlineContext, database: string, before: TableInfo, change: OnlineChange) {
    this.#context = context;
    this.#catalog = context.catalog;
    this.#database = database;
    this.#before = before;
    this.#change = change;
  }

  /** Answers the rows that it went through. */
  async run(work: JobWork): Promise<number> {
    const { job } = this.#context;
    let position: JobPosition = {
      kind: this.#change.kind,
      state: job.job === undefined ? 'none' : enteredState(job.job),
      isFilled: false,
      isGivenUp: false,
    };
    let rows = job.job?.rowCount ?? 0;
    job.reach({ state: 'running', work: job.job?.work ?? work });
    // A process that went down between a change and the end of its wait may have left writers behind.
    if (position.state !== 'none') await this.#untilWritersFollow();
    try {
      for (;;) {
        const step = nextStep(position);
        if (step.kind === 'enter') {
          await this.#enter(step.state);
          position = { ...position, state: step.state };
        } else if (step.kind === 'fill') {
          rows = await this.#fill(job.job?.work ?? work, rows);
          position = { ...position, isFilled: true };
        } else if (step.kind === 'publish') {
          await this.#change.publish((edit) => {
            job.reach({ state: 'synced', schemaState: 'public', rowCount: rows });
            return this.#catalog.change(edit, job);
          });
          return rows;
        } else throw new Error(`no way on from ${position.state}`);
      }
    } catch (error) {
      if (!(error instanceof JobLost) && !this.#catalog.isClosing) await this.#takeBack(error);
      throw error;
    }
  }

  async #takeBack(cause: unknown): Promise<void> {
    const { job } = this.#context;
    if (job.job === undefined) return;
    try {
      await takeBack(this.#catalog, job, cause);
    } catch {
      // Whoever looks for jobs without an owner finds this one, and may bring it to its end: the client must not hear that it failed.
      this.#catalog.abandoned.add(job.job.id);
      throw new JobLost(`job ${job.job.id} could not be taken back (${errorOf(cause).message})`);
    }
  }

  async #enter(state: SchemaState): Promise<void> {
    const { job } = this.#context;
    job.reach({ schemaState: state });
    await this.#catalog.change(async (schema) => {
      const current = schema.table(this.#database, this.#before.name);
      if (current === undefined) throw sqlErrors.noSuchTable(this.#database, this.#before.name);
      if (job.job === undefined) {
        if (!isSameTable(current, this.#before)) throw new TransactionError('write-conflict', 'the table has changed');
        await this.#catalog.enterTable(schema, current.id, this.#context.statement.ownLocks?.name);
      }
      const info = schema.databases().get(this.#database)?.info;
      if (info !== undefined) schema.putTable(info, { ...this.#change.during(state), job: job.idFor(schema) });
    }, job);
    await this.#untilWritersFollow();
  }

  #untilWritersFollow(): Promise<void> {
    const { statement, job } = this.#context;
    const startMs = this.#nowMs();
    this.#reportedMs = startMs;
    const timeoutMs = Number(statement.variable('lock_wait_timeout').value ?? 31_536_000) * 1000;
    return this.#catalog.untilWritersFollow(this.#before.id, () => {
      statement.evaluation.checkInterrupted();
      if (this.#nowMs() - startMs > timeoutMs) throw sqlErrors.lockWaitTimeout();
      if (this.#nowMs() - this.#reportedMs < REPORT_MS) return;
      this.#reportedMs = this.#nowMs();
      return job.report(this.#catalog.storage, {});
    });
  }

  async #fill(work: JobWork, reported: number): Promise<number> {
    const { job } = this.#context;
    // Without a position it begins anew.
    const before = work.position === undefined ? 0 : reported;
    await job.report(this.#catalog.storage, { schemaState: 'write-reorganization' });
    this.#reportedMs = this.#nowMs();
    const rows = await this.#change.fill(work, async (progress) => {
      if (this.#nowMs() - this.#reportedMs < REPORT_MS) return;
      this.#reportedMs = this.#nowMs();
      await job.report(this.#catalog.storage, { ...progress, rowCount: before + progress.rowCount });
    });
    return before + rows;
  }

  #nowMs(): number {
    return this.#catalog.clock.monotonicMs();
  }
}

/** The fill reports a state of its own; to writers it is 'write-only'. */
function enteredState({ schemaState }: DdlJob): SchemaState {
  return schemaState === 'write-reorganization' ? 'write-only' : schemaState;
}

export function isSameTable(left: TableInfo, right: TableInfo): boolean {
  return left === right || encodeTable(left).equals(encodeTable(right));
}

export function tableBefore(job: DdlJob): TableInfo {
  const { databaseId, work } = job;
  return decodeTable(databaseId as TableInfo['databaseId'], Buffer.from(JSON.stringify(work?.before)));
}

export function workOf(kind: JobWork['kind'], before: TableInfo): JobWork {
  return { kind, before: JSON.parse(encodeTable(before).toString()) as unknown };
}

/** What the record says of a failure. */
export function errorOf(cause: unknown): { readonly errno: number; readonly message: string } {
  const { errno, message } = cause instanceof SqlError ? cause : sqlErrors.unknownError(String(cause));
  return { errno, message };
}

/** Ends a job as if it had never begun, whoever began it; what it has written is destroyed later. */
export async function takeBack(catalog: Catalog, note: JobNote, cause: unknown): Promise<void> {
  const { job } = note;
  if (job === undefined) return;
  note.reach({ state: 'rollback done', schemaState: 'none', error: errorOf(cause) });
  await catalog.change((schema) => {
    const database = [...schema.databases().values()].find(({ tables }) =>
      [...tables.values()].some((table) => table.job === job.id),
    );
    const current = [...(database?.tables.values() ?? [])].find((table) => table.job === job.id);
    if (database === undefined || current === undefined || job.work === undefined) return;
    const before = tableBefore(job);
    // Ids are not used again: somebody may still write under them for a moment.
    schema.putTable(database.info, { ...before, nextIndexId: current.nextIndexId, nextColumnId: current.nextColumnId });
    for (const range of leftovers(job, before, current)) schema.discard(range);
  }, note);
  // The table is gone, or never knew of it.
  if (note.job?.state !== 'rollback done') await note.report(catalog.storage, {});
}

function leftovers({ work }: DdlJob, before: TableInfo, current: TableInfo): readonly KeyRange[] {
  const known = new Set(before.indexes.map(({ id }) => id));
  const indexes = current.indexes.filter(({ id }) => !known.has(id));
  const ranges = [work?.copyId, work?.notesId, work?.handlesId].flatMap((id) =>
    id === undefined ? [] : [tableRange(id as TableId)],
  );
  return [...indexes.map(({ id }) => indexRange(current.id, id)), ...ranges];
}
