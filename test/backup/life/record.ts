/**
 * What a server has held at each moment, and what the test has done to its backups. It says which restores may be refused,
 * and shares no code with the product's own decision.
 */

import type { Ts } from '../../../base/index.ts';
import type { DatabaseModel } from '../../support/past/table-changes.ts';

export interface Moment {
  readonly ts: Ts;
  /** The number of the current binlog file. */
  readonly file: number;
  /** The database `app`, as the server has shown it. */
  readonly contents: string;
  readonly agedTables: DatabaseModel;
  /** The step that led to it. */
  readonly step: string;
}

export interface KnownBackup {
  readonly ts: Ts;
  /** The binlog file of its position, or an earlier one. */
  readonly file: number;
  readonly isIncremental: boolean;
}

/** The binlog backup lacks something that happened between these timestamps. */
interface Break {
  readonly from: Ts;
  readonly to: Ts;
}

export class ServerRecord {
  readonly uuid: string;
  readonly moments: Moment[] = [];
  readonly backups: KnownBackup[] = [];
  readonly breaks: Break[] = [];
  /** The upload has confirmed everything up to this timestamp. */
  shippedTs = 0n as Ts;
  /** The paths of the files that the test has deleted or changed. */
  readonly #damaged: readonly string[];

  constructor(uuid: string, damaged: readonly string[]) {
    this.uuid = uuid;
    this.#damaged = damaged;
  }

  #isUsable({ ts, isIncremental }: KnownBackup): boolean {
    return !this.#damaged.some((path) => {
      const [, folder, name] = /^(?:copies|increments)\/(\d+)\/(.*)/.exec(path) ?? [];
      if (folder === undefined || name === 'plan.json') return false;
      if (BigInt(folder) === ts) return isIncremental || !name?.endsWith('.index');
      return isIncremental && BigInt(folder) < ts && name?.endsWith('.data');
    });
  }

  /** The file after the moment's own counts too, because only it shows that no other commit came first. */
  #isLogDamaged(backup: KnownBackup, moment: Moment, logStarts: readonly bigint[]): boolean {
    const start = logStarts.findLast((each) => each <= backup.ts);
    return this.#damaged.some((path) => {
      const [, folder, name = ''] = /^log\/(\d+)\/([^/]*)/.exec(path) ?? [];
      if (folder === undefined || BigInt(folder) !== start || name.startsWith('settings')) return false;
      const file = Number(/^binlog\.(\d+)/.exec(name)?.[1]);
      return Number.isNaN(file) || (backup.file <= file && file <= moment.file + 1);
    });
  }

  /** `logStarts` are the names of the binlog folders, in ascending order. */
  isRestorable(moment: Moment, logStarts: readonly bigint[]): boolean {
    if (moment.ts > this.shippedTs) return false;
    return this.backups.some(
      (backup) =>
        backup.ts <= moment.ts &&
        this.#isUsable(backup) &&
        !this.#isLogDamaged(backup, moment, logStarts) &&
        !this.breaks.some(({ from, to }) => to > backup.ts && from < moment.ts),
    );
  }
}
