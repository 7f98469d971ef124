/** The running and the latest collections of statistics on one server, for SHOW ANALYZE STATUS. */

import { type Clock, messageOf } from '../../../base/index.ts';

const MAX_ENDED_JOBS = 128;

export interface AnalyzeRequest {
  /** See `stableTableId`. */
  readonly identity: number;
  /** Undefined for an automatic collection. */
  readonly connectionId: number | undefined;
  readonly estimatedRows: number | undefined;
}

/** It is plain JSON, so that gateways can send it to each other. Times are Unix milliseconds. */
export interface AnalyzeJob extends AnalyzeRequest {
  readonly startMs: number;
  /** 0 while the job runs. */
  endMs: number;
  processedRows: number;
  failure?: string;
}

export class AnalyzeJobs {
  readonly #clock: Clock;
  readonly #running = new Set<AnalyzeJob>();
  readonly #ended: AnalyzeJob[] = [];

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Lists a job while `collect` runs, and then its outcome. */
  async run(request: AnalyzeRequest, collect: (countRows: (rows: number) => void) => Promise<void>): Promise<void> {
    const job: AnalyzeJob = { ...request, startMs: this.#clock.nowMs(), endMs: 0, processedRows: 0 };
    this.#running.add(job);
    try {
      await collect((rows) => {
        job.processedRows += rows;
      });
    } catch (error) {
      job.failure = messageOf(error);
      throw error;
    } finally {
      job.endMs = this.#clock.nowMs();
      this.#running.delete(job);
      if (this.#ended.push(job) > MAX_ENDED_JOBS) this.#ended.shift();
    }
  }

  all(): readonly AnalyzeJob[] {
    return [...this.#ended, ...this.#running];
  }
}
