/** One server's life with its replacements: the state that the steps change, and the restores that are compared with it. */

import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { physicalMsOf, type SeededRandom, type Ts } from '../../../base/index.ts';
import { ModelViolation, requireOneOf } from '../../support/past/aged-tables.ts';
import { Past, withSession } from '../../support/past/past.ts';
import { DATABASE } from '../../support/past/table-changes.ts';
import { Instance, type InstanceOptions, until } from './instance.ts';
import { type Moment, ServerRecord } from './record.ts';
import type { RawTarget } from './storage.ts';

type Outcome = 'equal' | 'refused' | 'wrong';

export interface LifeOptions extends InstanceOptions {
  readonly random: SeededRandom;
  readonly target: RawTarget;
  readonly isEncrypted: boolean;
  readonly isScheduled: boolean;
  report(outcome: Outcome, text: string): void;
}

const RESTORE_FAILED = 8125;

/** Returns how the server's aged tables differ from those of the moment, if they do. */
async function agedDifference({ deployment }: Instance, { agedTables }: Moment): Promise<string | undefined> {
  try {
    await withSession(deployment.url, (run) => requireOneOf(run, [agedTables]));
    return undefined;
  } catch (error) {
    if (!(error instanceof ModelViolation)) throw error;
    return error.message;
  }
}

export class Life {
  readonly options: LifeOptions;
  server: Instance;
  past: Past;
  readonly records: ServerRecord[] = [];
  readonly damaged: string[] = [];
  isShipping = false;
  /** The server itself or its replacement could not be restored. */
  isOver = false;
  /** The step that is running. */
  step = 'start';
  #nextId = 1;
  readonly #logStartsOfLost = new Map<ServerRecord, readonly bigint[]>();
  /** A server without databases for the next whole restore, and one that receives single databases. */
  #empty: Instance | undefined;
  #reused: Instance | undefined;

  private constructor(options: LifeOptions, server: Instance) {
    this.options = options;
    this.server = server;
    this.past = this.#pastOf(server);
  }

  #pastOf({ deployment }: Instance): Past {
    const { time, random, parent } = this.options;
    return new Past({ deployment, time, random: random.fork(), directory: parent });
  }

  static async open(options: LifeOptions): Promise<Life> {
    await writeFile(join(options.parent, 'key'), randomBytes(32).toString('hex'), { mode: 0o600 });
    return new Life(options, await Instance.start(options));
  }

  get record(): ServerRecord {
    return this.records.at(-1) as ServerRecord;
  }

  /** The target and its key, as a statement names them. */
  get target(): string {
    const { target, isEncrypted, parent } = this.options;
    return `'${target.url}'${isEncrypted ? ` ENCRYPTION_KEYFILE = '${join(parent, 'key')}'` : ''}`;
  }

  get startLogSql(): string {
    return `BACKUP LOGS TO ${this.target}${this.options.isScheduled ? " RETENTION = '14d'" : ''}`;
  }

  pick<T>(choices: readonly T[]): T {
    return choices[this.options.random.below(choices.length)] as T;
  }

  newId(): number {
    return this.#nextId++;
  }

  /** Starts the record and the backups of a server that has its data. */
  async adopt(): Promise<void> {
    this.records.push(new ServerRecord(await this.server.value('SELECT @@server_uuid'), this.damaged));
    await this.startLog();
    await this.backUp({ isIncremental: false });
    await this.mark();
  }

  async startLog(): Promise<void> {
    await this.server.run(this.startLogSql);
    this.isShipping = true;
  }

  async currentFile(): Promise<number> {
    return Number((await this.server.value('SHOW MASTER STATUS')).split('.')[1]);
  }

  /** Records the present contents. */
  async mark(): Promise<Moment> {
    const contents = await this.server.contents('app');
    const moment = {
      contents,
      agedTables: this.past.tables.model,
      file: await this.currentFile(),
      ts: await this.server.quietTimestamp(),
      step: this.step,
    };
    this.record.moments.push(moment);
    return moment;
  }

  /** A scheduled backup may be running, and only one can. */
  async backUp({ isIncremental }: { readonly isIncremental: boolean }): Promise<void> {
    const file = await this.currentFile();
    const sql = `BACKUP DATABASE * TO ${this.target}${isIncremental ? " LAST_BACKUP = 'newest'" : ''}`;
    await until('a backup', async () => {
      const rows = await this.server.rows(sql).catch((error: Error) => {
        if (!/wait until it ends/.test(error.message)) throw error;
      });
      if (rows !== undefined)
        this.record.backups.push({ ts: BigInt(rows[0]?.['BackupTS']) as Ts, file, isIncremental });
      return rows !== undefined;
    });
  }

  /** Waits until the upload has confirmed the present. It starts a stopped upload first. */
  async untilShipped(): Promise<void> {
    if (!this.isShipping) await this.startLog();
    const { server } = this;
    const ts = await server.timestamp();
    const seconds = Math.floor(Number(await server.value('SELECT UNIX_TIMESTAMP(NOW(3))')));
    let status: unknown;
    const isShipped = async (): Promise<boolean> => {
      const [end] = await server.rows('SHOW MASTER STATUS');
      const [row] = await server.rows('SHOW BACKUP LOGS STATUS');
      status = row;
      const isAtEnd = row?.['File'] === end?.['File'] && String(row?.['Position']) === String(end?.['Position']);
      return isAtEnd && Number(await server.value(`SELECT UNIX_TIMESTAMP('${row?.['Shipped_until']}')`)) > seconds;
    };
    await until('the binlog backup', isShipped).catch((error: Error) => {
      throw new Error(`${error.message}: ${JSON.stringify(status)}`);
    });
    this.record.shippedTs = ts;
  }

  /** Runs something that the binlog backup will lack. */
  async breakChain(from: Ts, work: () => Promise<void>): Promise<void> {
    await work();
    this.record.breaks.push({ from, to: await this.server.timestamp() });
  }

  /** Returns the refusal, if there is one. The server is named only if the restore asks for it. */
  async #restore(server: Instance, sql: string, { uuid }: ServerRecord): Promise<string | undefined> {
    const attempt = (text: string): Promise<string | undefined> =>
      server.rows(text).then(
        () => undefined,
        (error: Error & { readonly errno?: number }) => {
          if (error.errno !== RESTORE_FAILED && error.errno !== 1049) throw error;
          return error.message;
        },
      );
    const refusal = await attempt(sql);
    return refusal?.includes('SERVER_UUID') === true ? attempt(`${sql} SERVER_UUID = '${uuid}'`) : refusal;
  }

  /** Returns the names of the current server's binlog folders, in ascending order. */
  async #currentLogStarts(): Promise<bigint[]> {
    const paths = [...(await this.options.target.files()), ...this.damaged];
    const starts = new Set(paths.flatMap((path) => /^log\/(\d+)\//.exec(path)?.[1] ?? []).map(BigInt));
    for (const start of [...this.#logStartsOfLost.values()].flat()) starts.delete(start);
    return [...starts].sort((left, right) => Number(left - right));
  }

  /** Destroys the server. After a clock jump, timestamps cannot tell its binlogs from those of its replacement. */
  async replaceServer(replacement: Instance): Promise<void> {
    const lost = this.server;
    const { model } = this.past.tables;
    this.server = replacement;
    this.past = this.#pastOf(replacement);
    this.past.tables.model = model;
    await lost.destroy();
    this.#logStartsOfLost.set(this.record, await this.#currentLogStarts());
  }

  async isRestorable(record: ServerRecord, moment: Moment): Promise<boolean> {
    return record.isRestorable(moment, this.#logStartsOfLost.get(record) ?? (await this.#currentLogStarts()));
  }

  /** Restores a moment into `server`, compares it, and reports the outcome. */
  async compare(
    server: Instance,
    record: ServerRecord,
    moment: Moment,
    how: { readonly isEnd: boolean; readonly as?: string },
  ): Promise<Outcome> {
    const { as, isEnd } = how;
    const sql = `RESTORE DATABASE ${as === undefined ? '*' : `app AS ${as}`} FROM ${this.target} RESTORED_TS = '${isEnd ? 'end' : moment.ts}'`;
    const what = `${as === undefined ? 'a whole restore' : 'a restore of one database'} to ${isEnd ? 'the end' : new Date(physicalMsOf(moment.ts)).toISOString()}, after ${moment.step},`;
    const refusal = await this.#restore(server, sql, record);
    await until('the end of restored DDL jobs', async () => !(await server.hasRunningDdl()));
    const found = await server.contents(as ?? 'app');
    const difference = refusal === undefined && as === undefined ? await agedDifference(server, moment) : undefined;
    const report = (outcome: Outcome, text: string): Outcome => {
      this.options.report(outcome, `${what} ${text}`.trimEnd());
      return outcome;
    };
    if (difference !== undefined) return report('wrong', `succeeded, but ${difference}`);
    if (refusal === undefined && found === moment.contents) return report('equal', '');
    if (refusal === undefined)
      return report('wrong', `succeeded with\n${found || 'no tables'}\ninstead of\n${moment.contents}`);
    if (found !== '') return report('wrong', `failed after it had changed the server: ${refusal}`);
    if (await this.isRestorable(record, moment))
      return report('wrong', `was refused although its chain is intact: ${refusal}`);
    return report('refused', refusal);
  }

  /** Half of the servers are emptied and used again. */
  async compareWhole(record: ServerRecord, moment: Moment, isEnd = false): Promise<void> {
    this.#empty ??= await Instance.start({ ...this.options, hasNodes: false });
    const outcome = await this.compare(this.#empty, record, moment, { isEnd });
    if (outcome === 'refused') return;
    if (this.options.random.below(2) === 0 && outcome === 'equal')
      return this.#empty.run('DROP DATABASE IF EXISTS app', `DROP DATABASE IF EXISTS ${DATABASE}`);
    await this.#empty.destroy();
    this.#empty = undefined;
  }

  async compareDatabase(record: ServerRecord, moment: Moment): Promise<void> {
    this.#reused ??= await Instance.start({ ...this.options, hasNodes: false });
    await this.compare(this.#reused, record, moment, { isEnd: false, as: 'restored' });
    await this.#reused.run('DROP DATABASE IF EXISTS restored');
  }

  /** Compares a whole restore to the end of the binlog backup with the present. */
  async compareEnd(): Promise<void> {
    const moment = await this.mark();
    await this.untilShipped();
    await this.compareWhole(this.record, moment, true);
  }

  async close(): Promise<void> {
    await Promise.all([this.server, this.#empty, this.#reused].map(async (each) => each?.destroy()));
  }
}
