/**
 * A proxy that sends each command of an application to Shoal and to MySQL, compares the responses, and returns Shoal's.
 * It accepts any credentials and logs in as root. Commands of all connections run one at a time, so that both servers see
 * them in the same order.
 */

import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { setTimeout as delay } from 'node:timers/promises';
import { Capability, Command, Status } from '../../../sql/protocol/mysql/wire/constants.ts';
import { PacketSplitter } from '../../../sql/protocol/mysql/wire/packet-splitter.ts';
import { PayloadReader } from '../../../sql/protocol/mysql/wire/payload-reader.ts';
import { BASIC_CAPABILITIES, ProtocolClient, type SignIn } from '../clients/protocol/protocol-client.ts';
import { differenceOf } from './comparison.ts';
import { readResponse } from './responses.ts';

/** A command that takes longer may be waiting for another connection's lock, so the next command starts. */
const LOCK_WAIT_MS = 1000;
/** The proxy does not split packets into frames. */
const MAX_PACKET_BYTES = 0xff_fffe;
const MAX_DIFFERENCES = 1000;
const UTF8MB4_0900_AI_CI = 255;
const [SHOAL, MYSQL] = [0, 1];
const TAKES_LOCKS = /^\s*(INSERT|UPDATE|DELETE|REPLACE)\b|FOR UPDATE|GET_LOCK/i;

const CAPABILITIES =
  (BASIC_CAPABILITIES & ~Capability.LOCAL_FILES) |
  Capability.LONG_PASSWORD |
  Capability.CONNECT_WITH_DB |
  Capability.FOUND_ROWS |
  Capability.MULTI_STATEMENTS;
const WITHOUT_RESPONSE: readonly number[] = [Command.STMT_CLOSE, Command.STMT_SEND_LONG_DATA];
const WITH_STATEMENT_ID: readonly number[] = [...WITHOUT_RESPONSE, Command.STMT_EXECUTE, Command.STMT_RESET];

function greeting(): Buffer {
  const fields = Buffer.alloc(18);
  fields.writeUInt16LE(CAPABILITIES & 0xffff, 0);
  fields.writeUInt8(UTF8MB4_0900_AI_CI, 2);
  fields.writeUInt16LE(Status.AUTOCOMMIT, 3);
  fields.writeUInt16LE(CAPABILITIES >>> 16, 5);
  fields.writeUInt8(21, 7);
  // The protocol version, the server version, the connection id and the two parts of a 20-byte nonce.
  const [head, tail] = ['\n8.0.33\0\x01\0\0\0nnnnnnnn\0', 'nnnnnnnnnnnn\0mysql_native_password\0'];
  return Buffer.concat([Buffer.from(head), fields, Buffer.from(tail)]);
}

function signInOf(handshakeResponse: Buffer): Omit<SignIn, 'port'> {
  const reader = new PayloadReader(handshakeResponse);
  const capabilities = reader.u32() & CAPABILITIES;
  reader.skip(4);
  const collationId = reader.u8();
  reader.skip(23);
  reader.nulBytes();
  reader.skip(reader.u8());
  const database = (capabilities & Capability.CONNECT_WITH_DB) === 0 ? '' : reader.nulBytes().toString();
  return { capabilities: capabilities & ~Capability.CONNECT_WITH_DB, collationId, database };
}

function send(socket: Socket, payloads: readonly Buffer[], firstSequence: number): void {
  const frames = payloads.flatMap((payload, i) => {
    const header = Buffer.of(0, 0, 0, (firstSequence + i) & 0xff);
    header.writeUIntLE(payload.length, 0, 3);
    return [header, payload];
  });
  socket.write(Buffer.concat(frames));
}

/** Yields a client's packets until it disconnects. */
async function* packetsOf(socket: Socket): AsyncGenerator<Buffer> {
  const splitter = new PacketSplitter(MAX_PACKET_BYTES);
  for await (const chunk of socket) {
    splitter.push(chunk as Buffer);
    for (let packet = splitter.next(); packet !== undefined; packet = splitter.next()) {
      if (packet.kind !== 'packet') throw new Error(`the application sent a packet that is ${packet.kind}`);
      yield packet.payload;
    }
  }
}

/** A client's connections to Shoal and to MySQL, and its prepared statements by Shoal's ids. */
interface Session {
  readonly servers: ProtocolClient[];
  readonly statements: Map<number, { readonly sql: string; readonly ids: readonly number[] }>;
}

export class Mirror {
  /** The number of statements that were compared. */
  statements = 0;
  readonly differences: string[] = [];
  readonly #serverPorts: readonly number[];
  readonly #listener = createServer({ noDelay: true }, (socket) => void this.#serve(socket));
  #previousCommand: Promise<unknown> = Promise.resolve();

  constructor(shoalPort: number, mysqlPort: number) {
    this.#serverPorts = [shoalPort, mysqlPort];
  }

  /** Returns the proxy's port on 127.0.0.1. */
  async listen(): Promise<number> {
    await once(this.#listener.listen(0, '127.0.0.1'), 'listening');
    return (this.#listener.address() as AddressInfo).port;
  }

  /** Waits until all clients have disconnected. */
  async close(): Promise<void> {
    await once(this.#listener.close(), 'close');
  }

  #report(difference: string): void {
    if (this.differences.length < MAX_DIFFERENCES) this.differences.push(difference);
  }

  async #serve(socket: Socket): Promise<void> {
    const session: Session = { servers: [], statements: new Map() };
    // The loop below receives the same error.
    socket.on('error', () => undefined);
    send(socket, [greeting()], 0);
    try {
      for await (const packet of packetsOf(socket)) {
        if (session.servers.length === 0) send(socket, [await this.#logIn(session, packet)], 2);
        else if (packet[0] === Command.QUIT) break;
        else send(socket, await this.#inOrder(() => this.#forward(session, packet)), 1);
      }
    } catch (error) {
      // An application may exit without closing its connections.
      if (error !== socket.errored) this.#report(`a connection failed: ${error}`);
    }
    socket.destroy();
    await this.#inOrder(() => Promise.all(session.servers.map((server) => server.close())));
  }

  /** Returns Shoal's reply. */
  async #logIn({ servers }: Session, handshakeResponse: Buffer): Promise<Buffer> {
    const signIn = signInOf(handshakeResponse);
    const opened = await Promise.all(this.#serverPorts.map((port) => ProtocolClient.open({ ...signIn, port })));
    servers.push(...opened.map(([server]) => server));
    return opened[SHOAL]?.[1].payload as Buffer;
  }

  #inOrder<Value>(work: () => Promise<Value>): Promise<Value> {
    const started = this.#previousCommand;
    const done = started.then(work);
    const timeout = started.then(() => delay(LOCK_WAIT_MS, undefined, { ref: false }));
    this.#previousCommand = Promise.race([done.catch(() => undefined), timeout]);
    return done;
  }

  /** Runs a command on both servers and returns the packets of Shoal's response. */
  async #forward({ servers, statements }: Session, packet: Buffer): Promise<readonly Buffer[]> {
    const command = packet.readUInt8(0);
    const id = WITH_STATEMENT_ID.includes(command) ? packet.readUInt32LE(1) : -1;
    const statement = statements.get(id);
    const sql = statement?.sql ?? packet.toString('utf8', 1);
    const sendTo = (side: number): ProtocolClient => {
      const [server, copy] = [servers[side] as ProtocolClient, Buffer.from(packet)];
      if (statement !== undefined) copy.writeUInt32LE(statement.ids[side] ?? 0, 1);
      server.send(copy);
      return server;
    };
    if (command === Command.STMT_CLOSE) statements.delete(id);
    if (WITHOUT_RESPONSE.includes(command)) {
      for (const side of [SHOAL, MYSQL]) sendTo(side);
      return [];
    }
    const fromShoal = readResponse(sendTo(SHOAL), command);
    // Shoal decides which of several waiting transactions gets a lock. Otherwise, each server could choose another.
    if (command !== Command.STMT_PREPARE && TAKES_LOCKS.test(sql)) await fromShoal;
    const [shoal, mysql] = await Promise.all([fromShoal, readResponse(sendTo(MYSQL), command)]);
    if (shoal.statementId !== undefined)
      statements.set(shoal.statementId, { sql, ids: [shoal.statementId, mysql.statementId ?? 0] });
    if (command === Command.QUERY || command === Command.STMT_EXECUTE) this.statements++;
    const difference = differenceOf(sql, shoal, mysql);
    if (difference !== undefined) this.#report(difference);
    return shoal.payloads;
  }
}
