import { type Datum, type EvaluationContext, type MemoryTracker, type SqlMode, UTC } from '../../engine/index.ts';

export interface SessionlessSettings {
  readonly sqlMode: SqlMode;
  readonly nowMicros: number;
}

const noMemory: MemoryTracker = { consume: () => undefined, release: () => undefined };

export class SessionlessEvaluation implements EvaluationContext {
  parameters: readonly Datum[];
  readonly sqlMode: SqlMode;
  /** The zone in which TIMESTAMP values are stored. */
  readonly timeZone = UTC;
  readonly statementMicros: number;
  readonly statementKind = 'select';
  readonly ignoreErrors = true;
  readonly maxAllowedPacket = 1 << 20;
  readonly memory = noMemory;

  constructor(parameters: readonly Datum[], { sqlMode, nowMicros }: SessionlessSettings) {
    this.parameters = parameters;
    this.sqlMode = sqlMode;
    this.statementMicros = nowMicros;
  }

  warn(): void {}

  warnError(): void {}

  checkInterrupted(): void {}

  beforeLongCall(): void {
    unknown();
  }

  currentMicros(): number {
    return this.statementMicros;
  }

  random(): number {
    return unknown();
  }

  randomBytes(): Uint8Array {
    return unknown();
  }

  digest(): Uint8Array {
    return unknown();
  }

  get codecs(): EvaluationContext['codecs'] {
    return unknown();
  }

  get session(): EvaluationContext['session'] {
    return unknown();
  }
}

const PLAIN_MODE: SqlMode = {
  strict: false,
  strictAllTables: false,
  noZeroDate: false,
  noZeroInDate: false,
  allowInvalidDates: false,
  errorForDivisionByZero: false,
  noUnsignedSubtraction: false,
  padCharToFullLength: false,
  onlyFullGroupBy: false,
  noAutoValueOnZero: false,
  ansiQuotes: false,
  pipesAsConcat: false,
  noBackslashEscapes: false,
  highNotPrecedence: false,
  ignoreSpace: false,
  realAsFloat: false,
  timeTruncateFractional: false,
};

/** A context that gives the same results for every session and at any time. */
export const PLAIN_EVALUATION: EvaluationContext = new SessionlessEvaluation([], { sqlMode: PLAIN_MODE, nowMicros: 0 });

function unknown(): never {
  throw new Error('the expression cannot be evaluated without a session');
}
