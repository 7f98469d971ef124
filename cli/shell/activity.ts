/** Describes what the shell is doing, for the progress line. */

import { setTimeout } from 'node:timers/promises';
import { formatCount, reportIfBug } from '../../base/index.ts';
import { progressBar } from '../progress.ts';
import type { LocalFile } from './local-files.ts';
import type { ServerSession } from './server-session.ts';

export interface ScriptPosition {
  /** The path, or undefined for standard input, `-e` and typed text. */
  readonly name: string | undefined;
  /** 0 if the size is unknown. */
  readonly sizeBytes: number;
  readBytes: number;
  statements: number;
}

/** Work that takes less time shows no progress. */
const PROGRESS_DELAY_MS = 1000;
const POLL_MS = 1000;
/** The positions of Progress and Connection in the rows of SHOW BACKUPS and SHOW RESTORES. */
const [PROGRESS_COLUMN, FINISH_COLUMN, CONNECTION_COLUMN] = [2, 5, 6];

export class ProgressIndicator {
  script: ScriptPosition | undefined;
  upload: LocalFile | undefined;
  /** False while the shell waits for input. */
  isBusy = false;
  isCanceling = false;
  readonly #startedMs = performance.now();
  #jobDescription: string | undefined;

  /** Returns undefined while there is nothing to show. */
  status(): string | undefined {
    const elapsedMs = performance.now() - this.#startedMs;
    if (elapsedMs < PROGRESS_DELAY_MS || !this.isBusy) return undefined;
    const hint = this.isCanceling ? 'canceling; Ctrl-C again disconnects' : 'Ctrl-C cancels';
    return `${this.#describeCurrentWork()}, ${Math.floor(elapsedMs / 1000)} s (${hint})`;
  }

  #describeCurrentWork(): string {
    const { script, upload } = this;
    if (this.#jobDescription !== undefined) return this.#jobDescription;
    if (upload !== undefined && upload.sizeBytes > 0)
      return `Sending ${progressBar(upload.stream.bytesRead, upload.sizeBytes)}`;
    if (script === undefined || (script.sizeBytes === 0 && script.statements === 0)) return 'Running';
    const bar = script.sizeBytes === 0 ? 'Running' : progressBar(script.readBytes, script.sizeBytes);
    return `${bar}, ${formatCount(script.statements, 'statement')} done`;
  }

  /** Polls the server for the progress of the session's BACKUP or RESTORE until `signal` is aborted. Never rejects. */
  async followJob(session: ServerSession, kind: 'backup' | 'restore', signal: AbortSignal): Promise<void> {
    const label = kind === 'backup' ? 'Backing up' : 'Restoring';
    this.#jobDescription = label;
    try {
      await setTimeout(POLL_MS / 2, undefined, { signal });
      await session.withSecondConnection(async (rows) => {
        for (;;) {
          const jobs = await rows(kind === 'backup' ? 'SHOW BACKUPS' : 'SHOW RESTORES');
          const own = jobs.find(
            (job) => job[CONNECTION_COLUMN] === String(session.connectionId) && job[FINISH_COLUMN] === '',
          );
          if (own !== undefined) this.#jobDescription = `${label} ${progressBar(Number(own[PROGRESS_COLUMN]), 100)}`;
          await setTimeout(POLL_MS, undefined, { signal });
        }
      });
    } catch (error) {
      // The job has ended, or a second connection is not possible. Only the percentage is then missing.
      reportIfBug(error);
    } finally {
      this.#jobDescription = undefined;
    }
  }
}
