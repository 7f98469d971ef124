/**
 * Handles the COM_STMT_* commands of prepared statements, and keeps their protocol state, such as parameter types and
 * long data.
 */

import { appendTo, chain, defined, type ValueOrPromise } from '../../../base/index.ts';
import { forEachSequentially, type SqlError, sqlErrors } from '../../../engine/index.ts';
import type { CommandConnection } from './command-dispatcher.ts';
import { MAX_LONG_DATA_PACKETS, MAX_STATEMENTS_PER_CONNECTION } from './limits.ts';
import { type ParameterTypes, readParameters } from './messages/bound-parameters.ts';
import { Cursor, CursorWriter } from './messages/cursor.ts';
import { parameterColumns } from './messages/parameter-columns.ts';
import { EMPTY_OK, type PacketResultWriter } from './messages/result-writer.ts';
import type { BoundParameter, PreparedStatementInfo, SqlSession } from './session-port.ts';
import { Capability, Status } from './wire/constants.ts';
import { PayloadReader } from './wire/payload-reader.ts';

interface Statement {
  readonly parameterCount: number;
  /** As of the last execution that sent them. */
  types: ParameterTypes | undefined;
  longData: Map<number, Buffer[]> | undefined;
  longDataBytes: number;
  /** An error in the long data. The next execution reports it, because COM_STMT_SEND_LONG_DATA has no response. */
  longDataError: SqlError | undefined;
  cursor: Cursor | undefined;
}

const CURSOR_READ_ONLY = 0x01;

/** The name of the MySQL function that appears in these error messages. */
const PRECHECK_FUNCTION_NAME = 'mysql_stmt_precheck';

export class StatementCommands {
  readonly #connection: CommandConnection;
  readonly #writer: PacketResultWriter;
  readonly #statements = new Map<number, Statement>();
  /** The size of the long data of all statements. */
  longDataBytes = 0;

  constructor(connection: CommandConnection, writer: PacketResultWriter) {
    this.#connection = connection;
    this.#writer = writer;
  }

  clear(): ValueOrPromise<void> {
    const statements = [...this.#statements.values()];
    this.#statements.clear();
    this.longDataBytes = 0;
    return forEachSequentially(statements, closeCursor);
  }

  prepare(payload: Buffer, session: SqlSession): ValueOrPromise<void> {
    if (this.#statements.size >= MAX_STATEMENTS_PER_CONNECTION) {
      throw sqlErrors.maxPreparedStmtCountReached(MAX_STATEMENTS_PER_CONNECTION);
    }
    return chain(session.prepare(payload.subarray(1)), (info) => this.#sendPrepareOk(info));
  }

  #sendPrepareOk(info: PreparedStatementInfo): void {
    const parameterCount = info.parameterTypes.length;
    this.#statements.set(info.statementId, {
      parameterCount,
      types: undefined,
      longData: undefined,
      longDataBytes: 0,
      longDataError: undefined,
      cursor: undefined,
    });
    const { out } = this.#connection;
    out.begin();
    out.u8(0);
    out.u32(info.statementId);
    out.u16(info.columns.length);
    out.u16(parameterCount);
    out.u8(0);
    out.u16(Math.min(info.warnings, 0xffff));
    this.#writer.metadataFlag();
    out.end();
    if (parameterCount > 0) this.#writer.writeDefinitionsAndEof(parameterColumns(info.parameterTypes));
    if (info.columns.length > 0) this.#writer.writeDefinitionsAndEof(info.columns);
  }

  #statementById(id: number): Statement {
    const statement = this.#statements.get(id);
    if (statement === undefined) throw sqlErrors.unknownStatementHandler(String(id), PRECHECK_FUNCTION_NAME);
    return statement;
  }

  execute(payload: Buffer, session: SqlSession): ValueOrPromise<void> {
    const reader = new PayloadReader(payload, 1);
    const id = reader.u32();
    const statement = this.#statementById(id);
    const flags = reader.u8();
    reader.skip(4);
    const { longData, longDataBytes, longDataError } = statement;
    const wait = longData && session.transfers?.request.reserve(longDataBytes, this.longDataBytes - longDataBytes);
    if (wait !== undefined) return wait.then(() => this.execute(payload, session), this.#forgetAndThrow(statement));
    this.#forgetLongData(statement);
    const closed = closeCursor(statement);
    if (longDataError !== undefined) throw longDataError;
    const bound = readParameters(reader, statement.parameterCount, statement.types, longData, session.clientCharset());
    statement.types = bound.types;
    return chain(closed, () => {
      if ((flags & CURSOR_READ_ONLY) !== 0) return this.#executeForCursor(statement, id, bound.values, session);
      this.#writer.begin('binary');
      return session.execute(id, bound.values, this.#writer);
    });
  }

  async #executeForCursor(
    statement: Statement,
    id: number,
    values: readonly BoundParameter[],
    session: SqlSession,
  ): Promise<void> {
    const cursorWriter = new CursorWriter(session);
    try {
      await session.execute(id, values, cursorWriter);
    } catch (error) {
      await cursorWriter.rowBuffer?.close();
      throw error;
    }
    const { okResult, resultColumns, rowBuffer } = cursorWriter;
    if (resultColumns === undefined || rowBuffer === undefined)
      return this.#writer.ok(defined(okResult, 'the execution returned neither rows nor OK'), false);
    const { binaryWriters } = this.#writer.writeDefinitions(resultColumns, Status.CURSOR_EXISTS);
    statement.cursor = new Cursor(rowBuffer, binaryWriters);
    if ((this.#connection.capabilities & Capability.DEPRECATE_EOF) !== 0) {
      this.#writer.endWithStatus(cursorWriter.warnings, Status.CURSOR_EXISTS);
    }
  }

  async fetch(payload: Buffer, { transfers }: SqlSession): Promise<void> {
    const reader = new PayloadReader(payload, 1);
    const id = reader.u32();
    const count = reader.u32();
    const statement = this.#statementById(id);
    const { cursor } = statement;
    if (cursor === undefined) throw sqlErrors.statementHasNoOpenCursor(id);
    try {
      await transfers?.reserveOutput(cursor.largestBatchBytes);
      await cursor.fetch(count, this.#writer);
    } finally {
      transfers?.endStatement();
    }
    if (cursor.exhausted) await closeCursor(statement);
    this.#writer.endWithStatus(0, cursor.exhausted ? Status.LAST_ROW_SENT : Status.CURSOR_EXISTS);
  }

  close(payload: Buffer, session: SqlSession): ValueOrPromise<void> {
    const id = new PayloadReader(payload, 1).u32();
    const statement = this.#statements.get(id);
    if (statement === undefined) return;
    this.#statements.delete(id);
    this.#forgetLongData(statement);
    session.closeStatement(id);
    return closeCursor(statement);
  }

  reset(payload: Buffer): ValueOrPromise<void> {
    const statement = this.#statementById(new PayloadReader(payload, 1).u32());
    this.#forgetLongData(statement);
    return chain(closeCursor(statement), () => this.#writer.ok(EMPTY_OK, false));
  }

  /** This command has no response, so its errors are reported when the statement is executed. */
  sendLongData(payload: Buffer, session: SqlSession): void {
    const reader = new PayloadReader(payload, 1);
    const statement = this.#statements.get(reader.u32());
    const parameter = reader.u16();
    if (statement === undefined) return;
    if (parameter >= statement.parameterCount)
      statement.longDataError = sqlErrors.wrongArguments(PRECHECK_FUNCTION_NAME);
    const data = reader.rest();
    const maxBytes = Number(session.protocolVariable('max_allowed_packet'));
    let error = statement.longDataError;
    if (statement.longDataBytes + data.length > maxBytes) error = sqlErrors.netPacketTooLarge();
    else if (this.longDataBytes + data.length > MAX_LONG_DATA_PACKETS * maxBytes)
      error ??= sqlErrors.outOfMemory(data.length);
    if (error !== undefined) {
      this.#forgetLongData(statement);
      statement.longDataError = error;
      return;
    }
    statement.longDataBytes += data.length;
    this.longDataBytes += data.length;
    statement.longData ??= new Map();
    // A view would keep the whole chunk in which a short packet has arrived.
    appendTo(statement.longData, parameter, 2 * data.length < data.buffer.byteLength ? Buffer.from(data) : data);
  }

  #forgetLongData(statement: Statement): void {
    this.longDataBytes -= statement.longDataBytes;
    statement.longData = undefined;
    statement.longDataBytes = 0;
    statement.longDataError = undefined;
  }

  #forgetAndThrow(statement: Statement): (error: unknown) => never {
    return (error) => {
      this.#forgetLongData(statement);
      throw error;
    };
  }
}

function closeCursor(statement: Statement): ValueOrPromise<void> {
  const { cursor } = statement;
  statement.cursor = undefined;
  return cursor?.close();
}
