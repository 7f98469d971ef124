/** Interfaces for child processes that run scripts of this program and exit when their parent does. */

import type { Connection } from './env.ts';

export interface ProcessExit {
  /** The exit code, or undefined if a signal ended the process. */
  readonly code: number | undefined;
  readonly signal: string | undefined;
  /** The last part of its standard error output. */
  readonly lastWords: string;
}

export interface ChildProcess {
  readonly processId: number | undefined;
  /** The other end is the connection in the child's `ParentLink`. */
  readonly connection: Connection;
  /**
   * Asks the child to abort the job with this number (an integer from 1 up). This works even while the child's event
   * loop is busy.
   */
  interrupt(work: number): void;
  /** Sends a liveness probe. The child replies even while its event loop is busy. */
  probe(): void;
  /** The number of probes sent since the last reply. */
  readonly unansweredProbes: number;
  /** Kills the process immediately. */
  kill(): void;
  /** Resolves when the process has exited, or if it could not be started. */
  readonly ending: Promise<ProcessExit>;
}

export interface Processes {
  /** Runs a script of this program with a heap limit of `heapMegabytes`. */
  start(script: string, heapMegabytes: number, ...scriptArguments: readonly string[]): ChildProcess;
}

/** The number of interrupts that a child remembers. */
export const MAX_REMEMBERED_INTERRUPTS = 1024;

/** The child's end of the link to its parent. */
export interface ParentLink {
  readonly connection: Connection;
  /**
   * Returns whether the parent has interrupted this job. Interrupts are kept in slots, indexed by the job number.
   */
  isInterrupted(work: number): boolean;
}
