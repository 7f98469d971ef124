/**
 * Decodes the client's commands and calls the session. Protocol state (parameter types, long data, cursors) is kept in
 * this layer, and SQL state in the session.
 */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { nameMatcher, sqlErrors } from '../../../engine/index.ts';
import type { DumpClient } from '../../statement/binary-log.ts';
import type { ResultColumn } from '../../statement/result.ts';
import { textOf } from './messages/client-charset.ts';
import { writeColumnDefinition } from './messages/column-definition.ts';
import { readDumpCommand, readRegistration } from './messages/replica-commands.ts';
import type { ResultCharset } from './messages/result-charset.ts';
import { EMPTY_OK, type PacketResultWriter } from './messages/result-writer.ts';
import type { DumpCommand, SqlSession } from './session-port.ts';
import { StatementCommands } from './statement-commands.ts';
import { Command } from './wire/constants.ts';
import type { PacketBuffer } from './wire/packet-buffer.ts';
import { PayloadReader } from './wire/payload-reader.ts';

/** What commands need of their connection. */
export interface CommandConnection {
  readonly out: PacketBuffer;
  readonly capabilities: number;
  resultCharset(): ResultCharset | undefined;
  changeUser(payload: Buffer): Promise<void>;
  /** Closes the connection after the response to the current command. */
  endAfterResponse(): void;
  /** Switches the connection to sending binlog events and discarding input. It closes when the current command ends. */
  streamEvents(): DumpClient;
}

/** COM_SET_OPTION's two options. */
const MULTI_STATEMENTS_ON = 0;
const MULTI_STATEMENTS_OFF = 1;

export class CommandDispatcher {
  readonly #connection: CommandConnection;
  readonly #writer: PacketResultWriter;
  readonly #statements: StatementCommands;
  readonly #statistics: () => string;

  constructor(connection: CommandConnection, writer: PacketResultWriter, statistics: () => string) {
    this.#connection = connection;
    this.#writer = writer;
    this.#statements = new StatementCommands(connection, writer);
    this.#statistics = statistics;
  }

  /** The size of the requests that are kept for later commands. */
  get keptBytes(): number {
    return this.#statements.longDataBytes;
  }

  /**
   * Runs one command and writes its response. Throws SqlError or MalformedPacketError, which the connection sends as an
   * error packet.
   */
  run(payload: Buffer, session: SqlSession): ValueOrPromise<void> {
    switch (payload[0]) {
      case Command.QUERY:
        this.#writer.begin('text');
        return session.query(payload.subarray(1), this.#writer);
      case Command.STMT_EXECUTE:
        return this.#statements.execute(payload, session);
      case Command.STMT_PREPARE:
        return this.#statements.prepare(payload, session);
      case Command.STMT_CLOSE:
        return this.#statements.close(payload, session);
      case Command.STMT_SEND_LONG_DATA:
        return this.#statements.sendLongData(payload, session);
      case Command.STMT_RESET:
        return this.#statements.reset(payload);
      case Command.STMT_FETCH:
        return this.#statements.fetch(payload, session);
      case Command.PING:
        return this.#writer.ok(EMPTY_OK, false);
      case Command.INIT_DB:
        return this.#sendOkAfter(session.useDatabase(textOf(payload.subarray(1), session.clientCharset())));
      case Command.FIELD_LIST:
        return this.#fieldList(payload, session);
      case Command.STATISTICS:
        return this.#sendStatistics();
      case Command.PROCESS_KILL:
        return this.run(queryCommand(`KILL ${new PayloadReader(payload, 1).u32()}`), session);
      case Command.PROCESS_INFO:
        return this.run(queryCommand('SHOW PROCESSLIST'), session);
      case Command.CHANGE_USER:
        return chain(this.#statements.clear(), () => this.#connection.changeUser(payload));
      case Command.RESET_CONNECTION:
        return this.#sendOkAfter(chain(this.#statements.clear(), () => session.reset()));
      case Command.SET_OPTION:
        return this.#setOption(payload, session);
      case Command.DEBUG:
        return this.#writer.eof(0, 0);
      case Command.BINLOG_DUMP:
      case Command.BINLOG_DUMP_GTID:
        return this.#dumpBinlog(payload, session);
      case Command.REGISTER_REPLICA:
        return this.#sendOkAfter(session.registerReplica(readRegistration(payload)));
      default:
        throw sqlErrors.unknownCommand();
    }
  }

  #sendOkAfter(done: ValueOrPromise<void>): ValueOrPromise<void> {
    return chain(done, () => this.#writer.ok(EMPTY_OK, false));
  }

  #setOption(payload: Buffer, session: SqlSession): void {
    const option = new PayloadReader(payload, 1).u16();
    if (option !== MULTI_STATEMENTS_ON && option !== MULTI_STATEMENTS_OFF) throw sqlErrors.unknownCommand();
    session.setMultiStatements(option === MULTI_STATEMENTS_ON);
    this.#writer.endWithStatus(0, 0);
  }

  async #dumpBinlog(payload: Buffer, session: SqlSession): Promise<void> {
    await session.dumpLog(this.#readDumpCommand(payload), () => this.#connection.streamEvents());
    this.#writer.eof(0, 0);
  }

  #readDumpCommand(payload: Buffer): DumpCommand {
    try {
      return readDumpCommand(payload);
    } catch (error) {
      this.#connection.endAfterResponse();
      throw error;
    }
  }

  #sendStatistics(): void {
    const { out } = this.#connection;
    out.begin();
    out.text(this.#statistics());
    out.end();
  }

  #fieldList(payload: Buffer, session: SqlSession): ValueOrPromise<void> {
    const reader = new PayloadReader(payload, 1);
    const charset = session.clientCharset();
    const table = textOf(reader.nulBytes(), charset);
    const wildcard = textOf(reader.nulOrRestBytes(), charset);
    const isWanted = wildcard === '' ? () => true : nameMatcher(wildcard);
    return chain(session.fieldList(table), (columns) =>
      this.#sendFieldList(columns.filter(({ name }) => isWanted(name))),
    );
  }

  /** Sends column definitions with a default value field, which is always NULL. */
  #sendFieldList(columns: readonly ResultColumn[]): void {
    const { out } = this.#connection;
    const charset = this.#connection.resultCharset();
    for (const column of columns) {
      out.begin();
      writeColumnDefinition(out, column, charset);
      out.u8(0xfb);
      out.end();
    }
    this.#writer.endWithStatus(0, 0);
  }
}

function queryCommand(sql: string): Buffer {
  return Buffer.concat([Buffer.of(Command.QUERY), Buffer.from(sql)]);
}
