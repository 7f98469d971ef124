/** Runs statements nested in the current one. See `InnerStatements`. */

import { isPromise, type ValueOrPromise } from '../../../../base/index.ts';
import { type Batch, batchBytes, type MemoryTracker, SqlError, type TypedValue } from '../../../../engine/index.ts';
import type { Statement } from '../../../../parser/index.ts';
import type { ResultWriter } from '../../../protocol/mysql/session-port.ts';
import type { Diagnostics } from '../../../statement/diagnostics.ts';
import type { InnerResult, InnerStatement, InnerStatements } from '../../../statement/inner-statements.ts';
import { checkAllowedInFunction, traitsOf } from '../../../statement/traits.ts';
import type { PreparedStatement } from '../../plan-cache/prepared-statements.ts';
import { countParameters } from '../../plan-cache/prepared-texts.ts';
import { CapturingWriter } from '../../state/capture.ts';
import type { Session } from '../../state/session.ts';

/** Charges the captured rows to the outer statement's memory, which is released when that statement ends. */
class MemoryTrackingWriter extends CapturingWriter {
  readonly #memory: MemoryTracker;

  constructor(memory: MemoryTracker) {
    super();
    this.#memory = memory;
  }

  override rows(batch: Batch): void {
    this.#memory.consume(batchBytes(batch));
    super.rows(batch);
  }
}

export class NestedStatementRunner implements InnerStatements {
  readonly #session: Session;
  readonly #memory: MemoryTracker;

  constructor(session: Session, memory: MemoryTracker) {
    this.#session = session;
    this.#memory = memory;
  }

  get diagnostics(): Diagnostics {
    return this.#session.state.diagnostics;
  }

  prepare(statement: Statement, source: Buffer): PreparedStatement {
    return { statement, source, parameterCount: countParameters(statement), plan: undefined };
  }

  async run(inner: InnerStatement, parameters: readonly TypedValue[]): Promise<InnerResult> {
    const writer = new MemoryTrackingWriter(this.#memory);
    await this.runTo(inner as PreparedStatement, parameters, writer);
    const { resultColumns: columns, resultRows: rows, okResult } = writer;
    return { columns, rows, affectedRows: okResult?.affectedRows ?? 0 };
  }

  /** Like `run`, but sends the result to `writer`. */
  runTo(prepared: PreparedStatement, parameters: readonly TypedValue[], writer: ResultWriter): ValueOrPromise<void> {
    checkAllowedInFunction(traitsOf(prepared.statement));
    const fail = (error: unknown): never => {
      if (error instanceof SqlError) this.#session.state.warnError(error);
      throw error;
    };
    try {
      const done = this.#session.statements.runPrepared(prepared, parameters, {
        writer,
        more: false,
        isExpression: prepared.isExpression,
      });
      return isPromise(done) ? done.catch(fail) : done;
    } catch (error) {
      return fail(error);
    }
  }
}
