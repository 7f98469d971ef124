/** What the expressions and operators of a running statement see: the session's settings, the time and spill space. */

import { createHash } from 'node:crypto';
import { pause, yieldNow } from '../../../base/index.ts';
import {
  type Datum,
  type EvaluationContext,
  findTimeZone,
  type HostCodecs,
  type ResumableCallStep,
  type SessionFunctions,
  type SpillSpace,
  type SqlError,
  type SqlMode,
  type SqlWarning,
  StatementSuspended,
  type TimeZone,
} from '../../../engine/index.ts';
import { type FrameHost, StatementFrame } from '../../statement/frame.ts';
import type { StatementKind } from '../../statement/statement-context.ts';
import type { SessionUsage } from '../monitoring/session-usage.ts';
import { nodeCodecs } from './host-codecs.ts';
import type { ServerContext } from './server-context.ts';
import type { SessionState } from './session-state.ts';
import { StatementSpill } from './statement-spill.ts';

/**
 * The delay before moving to a helper process. Starting one blocks the event loop too, so clients that were held up get
 * their responses first, even after a commit.
 */
const WORKER_OFFLOAD_DELAY_MS = 10;

/** The part of the session that expressions use. */
export interface EvaluatingSession extends FrameHost {
  readonly state: SessionState;
  readonly functions: SessionFunctions;
  readonly usage: SessionUsage;
  readonly server: Pick<ServerContext, 'memory' | 'statementMemoryBytes'>;
}

/** One call on so many characters takes about a tenth of a second, and needs much memory. */
const LONG_CALL_WORK = 4 * 1024 * 1024;
/** So many calls with this much work between two yields count as one long call. */
const MANY_CALLS = 16;
const MANY_CALLS_WORK = 16 * 1024 * 1024;

export class StatementEvaluation extends StatementFrame implements EvaluationContext {
  readonly statementKind: StatementKind;
  readonly ignoreErrors: boolean;
  usesTimeZone = false;
  /**
   * How a long call is handled: it runs here ('stay'), would move the query to a helper ('move'), or has done so
   * ('met').
   */
  longCalls: 'stay' | 'move' | 'met' = 'stay';
  /** A helper would have about as much memory as the statement has here. */
  hasLargeHelper = false;
  readonly #session: EvaluatingSession;
  #statementTimeMicros = -1;
  #spill: StatementSpill | undefined;
  /** The calls on long values in the time slice `slice`. */
  #longValues: { readonly slice: number; work: number; calls: number } | undefined;

  constructor(
    session: EvaluatingSession,
    parameters: readonly Datum[],
    kind: StatementKind,
    ignoreErrors: boolean,
    deadlineMs: number,
    parent?: StatementFrame,
  ) {
    super(session, parameters, deadlineMs, parent);
    this.#session = session;
    this.statementKind = kind;
    this.ignoreErrors = ignoreErrors;
  }

  get sqlMode(): SqlMode {
    return this.#session.state.sqlMode;
  }

  get timeZone(): TimeZone {
    return this.#session.state.timeZone;
  }

  get timeLocale(): string {
    return this.#session.state.variables.getByName('lc_time_names') as string;
  }

  get statementMicros(): number {
    if (this.#statementTimeMicros < 0 && this.parent instanceof StatementEvaluation) {
      // A nested statement uses the start time of the outer statement.
      this.#statementTimeMicros = this.parent.statementMicros;
    }
    if (this.#statementTimeMicros < 0) {
      const fixed = this.#session.state.variables.getByName('timestamp') as number;
      this.#statementTimeMicros = fixed > 0 ? Math.round(fixed * 1_000_000) : this.#session.env.clock.nowMicros();
    }
    return this.#statementTimeMicros;
  }

  /** Gives NOW() the value that it had in an earlier attempt of the statement. */
  keepClockOf(earlier: StatementEvaluation): void {
    this.#statementTimeMicros = earlier.#statementTimeMicros;
  }

  /** Resets NOW() for the next statement of a procedure. */
  restartClock(): void {
    this.#statementTimeMicros = -1;
  }

  uuidMicros(): number | undefined {
    return this.#session.env.clock.uuidMicros?.();
  }

  currentMicros(): number {
    return this.#session.env.clock.nowMicros();
  }

  random(): number {
    return this.#session.env.random.float();
  }

  randomBytes(length: number): Uint8Array {
    return this.#session.env.random.bytes(length);
  }

  digest(algorithm: 'md5' | 'sha1' | 'sha224' | 'sha256' | 'sha384' | 'sha512', bytes: Uint8Array): Uint8Array {
    return createHash(algorithm).update(bytes).digest();
  }

  get codecs(): HostCodecs {
    return nodeCodecs;
  }

  get session(): SessionFunctions {
    return this.#session.functions;
  }

  warn(warning: SqlWarning): void {
    this.#session.state.warn(warning);
  }

  get warningCount(): number {
    return this.#session.state.warningCount;
  }

  warnError(error: SqlError): void {
    const { errno, message, sqlState } = error;
    this.#session.state.warn({ level: 'Warning', errno, message, sqlState });
  }

  get maxAllowedPacket(): number {
    return this.#session.state.numericVariable('max_allowed_packet');
  }

  findTimeZone(name: string): TimeZone | undefined {
    return name.toUpperCase() === 'SYSTEM' ? this.#session.state.systemZone : findTimeZone(name);
  }

  get spill(): SpillSpace | undefined {
    const { files } = this.#session.server.memory;
    if (files !== undefined) this.#spill ??= new StatementSpill(files, this.#session, this);
    return this.#spill;
  }

  beforeCallOnLongValue(work: number): void {
    this.checkInterrupted();
    if (this.#longValues?.slice !== this.timeSlices) this.#longValues = { slice: this.timeSlices, work: 0, calls: 0 };
    const total = this.#longValues;
    total.work += work;
    const areMany = ++total.calls >= MANY_CALLS && total.work >= MANY_CALLS_WORK;
    if (areMany || (work >= LONG_CALL_WORK && this.hasLargeHelper)) this.beforeLongCall();
  }

  beforeLongCall(step?: ResumableCallStep): void {
    if (this.longCalls === 'stay') return;
    this.longCalls = 'met';
    throw new StatementSuspended(this.#delayWorkerOffload(step));
  }

  /** Finishes the call in time slices first, because a call that fails needs no helper. */
  async #delayWorkerOffload(step: ResumableCallStep | undefined): Promise<void> {
    const { timers } = this.#session.env;
    do {
      await yieldNow(timers);
      this.checkInterrupted();
    } while (step?.() === false);
    await pause(timers, WORKER_OFFLOAD_DELAY_MS);
  }
}
