import { type Datum, type EvaluationContext, type MemoryTracker, type SqlMode, UTC } from '../../engine/index.ts';

export interface SessionlessSettings {
  readonly sqlMode: SqlMode;
  readonly nowMicros: number;
}

const noopMemoryTracker: MemoryTracker = { consume: () => undefined, release: () => undefined };

export class SessionlessEvaluation implements EvaluationContext {
  parameters: readonly Datum[];
  readonly sqlMode: SqlMode;
  /** The zone in which TIMESTAMP values are stored. */
  readonly timeZone = UTC;
  readonly statementMicros: number;
  readonly statementKind = 'select';
  readonly ignoreErrors = true;
  readonly maxAllowedPacket = 1 << 20;
  readonly memory = noopMemoryTracker;

  constructor(parameters: readonly Datum[], { sqlMode, nowMicros }: SessionlessSettings) {
    this.parameters = parameters;
    this.sqlMode = sqlMode;
    this.statementMicros = nowMicros;
  }

  warn(): void {}

  warnError(): void {}

  checkInterrupted(): void {}

  beforeLongCall(): void {
    throwNeedsSession();
  }

  currentMicros(): number {
    return this.statementMicros;
  }

  random(): number {
    return throwNeedsSession();
  }

  randomBytes(): Uint8Array {
    return throwNeedsSession();
  }

  digest(): Uint8Array {
    return throwNeedsSession();
  }

  get codecs(): EvaluationContext['codecs'] {
    return throwNeedsSession();
  }

  get session(): EvaluationContext['session'] {
    return throwNeedsSession();
  }
}

const NON_STRICT_SQL_MODE: SqlMode = {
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
export const PLAIN_EVALUATION: EvaluationContext = new SessionlessEvaluation([], {
  sqlMode: NON_STRICT_SQL_MODE,
  nowMicros: 0,
});

function throwNeedsSession(): never {
  throw new Error('the expression cannot be evaluated without a session');
}
