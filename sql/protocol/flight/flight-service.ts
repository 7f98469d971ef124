/**
 * The Arrow Flight SQL gRPC service. Each call carries a bearer token. GetFlightInfo starts a query and returns a
 * ticket, with which DoGet fetches the rows.
 */

import { withResource } from '../../../base/index.ts';
import {
  encodeMessage,
  type flight,
  flightSql,
  type Handlers,
  type MessageStream,
  messagesOf,
  RpcError,
  type UnaryCall,
} from '../../../base/rpc/index.ts';
import type { Batch } from '../../../engine/index.ts';
import type { RequestMemory, TransferMemory } from '../../statement/transfer-memory.ts';
import { actionOf, actions } from './actions.ts';
import type { Arrow } from './arrow-columns.ts';
import { type ArrowMessage, resultMessages, schemaMessage, schemaOf } from './arrow-messages.ts';
import { parameterRows, prependItem, readArrow } from './arrow-parameters.ts';
import { type Command, decodeCommand, encodeCommand } from './commands.ts';
import type { FlightLogin, HandleKinds, PreparedStatement } from './flight-login.ts';
import { ingest } from './ingest.ts';
import { MAX_PARAMETER_ROWS } from './limits.ts';
import type { Logins } from './logins.ts';
import { metadataMessages, metadataSchema } from './metadata-commands.ts';
import { asRpcError } from './rpc-errors.ts';

export interface FlightContext {
  readonly arrow: Arrow;
  readonly logins: Logins;
  readonly transfers?: TransferMemory | undefined;
  /** A restore may change it. */
  version(): string;
}

const NO_BYTES = new Uint8Array();

export class FlightService {
  readonly #context: FlightContext;

  constructor(context: FlightContext) {
    this.#context = context;
  }

  get handlers(): Handlers<typeof flight.FlightServiceDefinition> {
    return {
      handshake: (stream) => this.#serveStream(stream, () => this.#handshake(stream)),
      listFlights: (stream) => stream.end(),
      getFlightInfo: (descriptor, call) => this.#getFlightInfo(descriptor, call).catch(throwRpcError),
      getSchema: (descriptor, call) => this.#getSchema(descriptor, call).catch(throwRpcError),
      doGet: (stream, { ticket }) => this.#serveStream(stream, () => this.#doGet(stream, decodeCommand(ticket))),
      doPut: (stream) => this.#serveStream(stream, () => this.#doPut(stream)),
      doAction: (stream, { type, body }) =>
        this.#serveStream(stream, async () => {
          const login = await this.#context.logins.authenticate(stream);
          const result = await actionOf(type)(login, body, this.#context.arrow);
          if (result !== undefined) stream.send({ body: result });
        }),
      listActions: (stream) => {
        for (const type of Object.keys(actions)) stream.send({ type, description: '' });
        stream.end();
      },
    };
  }

  /** Runs `work`, then ends the stream or fails it with the error. */
  #serveStream<In, Out>(stream: MessageStream<In, Out>, work: () => Promise<void>): void {
    work().then(
      () => stream.end(),
      (error: unknown) => stream.cancel(asRpcError(error)),
    );
  }

  async #handshake(stream: MessageStream<flight.HandshakeRequest, flight.HandshakeResponse>): Promise<void> {
    stream.sendHeader('authorization', await this.#context.logins.logIn(stream));
    stream.resume();
  }

  /** Starts a query. Metadata commands do not come here, because they run when they are fetched. */
  async #startQuery(login: FlightLogin, { name, value }: Command): Promise<HandleKinds['result']> {
    if (name === 'CommandStatementQuery') {
      const { query, transactionId } = flightSql.CommandStatementQuery.decode(value);
      return login.query(query, transactionId);
    }
    if (name === 'CommandPreparedStatementQuery') {
      const { preparedStatementHandle } = flightSql.CommandPreparedStatementQuery.decode(value);
      return login.execute(login.findHandle('statement', preparedStatementHandle));
    }
    throw new RpcError('unimplemented', `${name} is not supported by GetFlightInfo`);
  }

  async #getFlightInfo(descriptor: flight.FlightDescriptor, caller: UnaryCall): Promise<flight.FlightInfo> {
    const { arrow, logins } = this.#context;
    const login = await logins.authenticate(caller);
    const command = decodeCommand(descriptor.cmd);
    let schema = metadataSchema(arrow, command);
    let ticket = descriptor.cmd;
    if (schema === undefined) {
      const begun = await this.#startQuery(login, command);
      schema = schemaOf(arrow, await begun.result.awaitColumns());
      const statementHandle = login.addHandle('result', begun);
      ticket = encodeCommand('TicketStatementQuery', flightSql.TicketStatementQuery, { statementHandle });
    }
    return {
      schema: schemaMessage(arrow, schema),
      flightDescriptor: descriptor,
      endpoint: [{ ticket: { ticket }, location: [] }],
      totalRecords: -1n,
      totalBytes: -1n,
      ordered: true,
    };
  }

  async #getSchema(descriptor: flight.FlightDescriptor, caller: UnaryCall): Promise<flight.SchemaResult> {
    const { arrow, logins } = this.#context;
    const login = await logins.authenticate(caller);
    const command = decodeCommand(descriptor.cmd);
    const known = metadataSchema(arrow, command);
    if (known !== undefined) return { schema: schemaMessage(arrow, known) };
    if (command.name !== 'CommandStatementQuery') {
      throw new RpcError('unimplemented', `${command.name} is not supported by GetSchema`);
    }
    const { query, transactionId } = flightSql.CommandStatementQuery.decode(command.value);
    const session = await login.sessionOf(transactionId);
    return { schema: schemaMessage(arrow, schemaOf(arrow, await session.describe(query))) };
  }

  async #doGet(stream: MessageStream<never, flight.FlightData>, command: Command): Promise<void> {
    const { arrow, logins, version } = this.#context;
    const login = await logins.authenticate(stream);
    if (command.name !== 'TicketStatementQuery') {
      const isKnown = metadataSchema(arrow, command) !== undefined;
      if (!isKnown) throw new RpcError('invalid-argument', 'the ticket is not known');
      await sendAll(stream, metadataMessages(arrow, login, command, version()));
      return;
    }
    const { statementHandle } = flightSql.TicketStatementQuery.decode(command.value);
    const fetched = login.take('result', statementHandle);
    stream.onClose((error) => {
      if (error !== undefined && !fetched.result.isSettled) fetched.session.interrupt();
    });
    await withResource(fetched.result, async (result) =>
      sendAll(stream, resultMessages(arrow, await result.awaitColumns(), batchesOf(login, fetched))),
    );
  }

  async #doPut(stream: MessageStream<flight.FlightData, flight.PutResult>): Promise<void> {
    const received = messagesOf(stream as unknown as MessageStream<flight.FlightData, never>);
    const login = await this.#context.logins.authenticate(stream);
    const memory = this.#context.transfers?.openRequest(() => undefined);
    try {
      await this.#put(stream, login, withReservedMemory(received, memory));
    } finally {
      memory?.release();
    }
  }

  async #put(
    stream: MessageStream<flight.FlightData, flight.PutResult>,
    login: FlightLogin,
    messages: AsyncGenerator<flight.FlightData>,
  ): Promise<void> {
    const first = await messages.next();
    const descriptor = first.done === true ? undefined : first.value.flightDescriptor;
    if (first.done === true || descriptor === undefined)
      throw new RpcError('invalid-argument', 'the DoPut stream has no command');
    const command = decodeCommand(descriptor.cmd);
    const count = await this.#runPutCommand(login, command, prependItem(first.value, messages));
    if (count === undefined) return;
    const recordCount = BigInt(count);
    stream.send({ appMetadata: encodeMessage(flightSql.DoPutUpdateResult, { recordCount }) });
  }

  /** Handles a DoPut command. Returns the number of affected rows, or undefined if it only bound parameters. */
  async #runPutCommand(
    login: FlightLogin,
    { name, value }: Command,
    messages: AsyncIterable<flight.FlightData>,
  ): Promise<number | undefined> {
    const { arrow } = this.#context;
    switch (name) {
      case 'CommandStatementUpdate': {
        const { query, transactionId } = flightSql.CommandStatementUpdate.decode(value);
        return (await login.query(query, transactionId)).result.affectedRows();
      }
      case 'CommandPreparedStatementQuery':
      case 'CommandPreparedStatementUpdate': {
        const { preparedStatementHandle } = flightSql.CommandPreparedStatementUpdate.decode(value);
        const statement = login.findHandle('statement', preparedStatementHandle);
        if (statement.parameterCount > 0) await this.#bindParameters(statement, messages);
        return name === 'CommandPreparedStatementQuery' ? undefined : login.execute(statement).result.affectedRows();
      }
      case 'CommandStatementIngest': {
        const rows = await readArrow(arrow, messages);
        if (rows === undefined) throw new RpcError('invalid-argument', 'the DoPut stream has no data');
        return ingest(arrow, login, flightSql.CommandStatementIngest.decode(value), rows);
      }
      default:
        throw new RpcError('unimplemented', `${name} is not supported by DoPut`);
    }
  }

  async #bindParameters(statement: PreparedStatement, messages: AsyncIterable<flight.FlightData>): Promise<void> {
    const { arrow } = this.#context;
    const { parameterCount } = statement;
    const sent = await readArrow(arrow, messages);
    if (sent === undefined) return;
    const count = sent.schema.fields.length;
    if (count !== parameterCount) {
      throw new RpcError('invalid-argument', `the statement has ${parameterCount} parameters, ${count} were sent`);
    }
    const rows: HandleKinds['statement']['rows'][number][] = [];
    for await (const batch of sent.batches) {
      if (rows.length + batch.numRows > MAX_PARAMETER_ROWS) {
        throw new RpcError(
          'out-of-range',
          `more than ${MAX_PARAMETER_ROWS} parameter rows; use bulk ingestion instead`,
        );
      }
      rows.push(...parameterRows(arrow, batch));
    }
    statement.rows = rows;
  }
}

async function* batchesOf(login: FlightLogin, { session, result }: HandleKinds['result']): AsyncGenerator<Batch> {
  for (let batch = await result.next(); batch !== null; batch = await result.next()) {
    login.touch(session);
    yield batch;
  }
}

/** The size of a message is known only when it has arrived. It is decoded once its memory is reserved. */
async function* withReservedMemory(
  messages: AsyncIterator<flight.FlightData>,
  memory: RequestMemory | undefined,
): AsyncGenerator<flight.FlightData> {
  for (let next = await messages.next(); next.done !== true; next = await messages.next()) {
    await memory?.reserve(2 * next.value.dataBody.length);
    yield next.value;
  }
}

function throwRpcError(error: unknown): never {
  throw asRpcError(error);
}

/** Sends one message at a time, and stops if the client disconnects. */
async function sendAll(
  stream: MessageStream<never, flight.FlightData>,
  messages: AsyncIterable<ArrowMessage>,
): Promise<void> {
  let isOpen = true;
  let wake: (() => void) | undefined;
  stream.onClose(() => {
    isOpen = false;
    wake?.();
  });
  for await (const message of messages) {
    if (!isOpen) return;
    // The stream's own backpressure counts messages, whatever their size.
    await new Promise<void>((resolve) => {
      wake = resolve;
      stream.send({ ...message, appMetadata: NO_BYTES }, resolve);
    });
  }
}
