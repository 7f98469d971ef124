/** Sends protocol commands and prints the server's responses field by field. */

import { Capability, Command, Status } from '../../../../sql/protocol/mysql/wire/constants.ts';
import {
  binaryRow,
  type Column,
  columnOf,
  type Ending,
  eofText,
  errorText,
  okText,
  shown,
  textRow,
} from './packet-text.ts';
import { type Packet, ProtocolClient, type SignIn } from './protocol-client.ts';

const MAX_EOF_BYTES = 9;

export interface Prepared {
  readonly id: number;
  readonly parameters: number;
  readonly columns: readonly Column[];
}

export class Conversation {
  readonly #client: ProtocolClient;
  readonly #print: (line: string) => void;

  private constructor(client: ProtocolClient, print: (line: string) => void) {
    this.#client = client;
    this.#print = print;
  }

  static async open(signIn: SignIn, print: (line: string) => void): Promise<Conversation> {
    const [client, answer] = await ProtocolClient.open(signIn);
    const conversation = new Conversation(client, print);
    conversation.#ending(answer);
    return conversation;
  }

  get greetingText(): string {
    return this.#client.greeting?.text ?? '';
  }

  get #hasEof(): boolean {
    return (this.#client.capabilities & Capability.DEPRECATE_EOF) === 0;
  }

  #say({ sequence }: Packet, text: string): void {
    this.#print(`${sequence} ${text}`);
  }

  send(command: number, ...parts: readonly (Buffer | string)[]): void {
    this.#client.send(Buffer.concat([Buffer.of(command), ...parts.map((part) => Buffer.from(part as Buffer))]));
  }

  close(): Promise<void> {
    return this.#client.close();
  }

  /** Prints an OK, ERR or EOF packet and returns its status flags. */
  #ending(packet: Packet): number {
    const { payload } = packet;
    if (payload[0] === 0xff) {
      this.#say(packet, errorText(payload));
      return 0;
    }
    const isEof = payload[0] === 0xfe && payload.length < MAX_EOF_BYTES && this.#hasEof;
    const ending: Ending = isEof ? eofText(payload) : okText(payload, this.#client.capabilities);
    this.#say(packet, ending.text);
    return ending.status;
  }

  /** Reads the response to a command that returns no rows. */
  async answer(): Promise<void> {
    this.#ending(await this.#client.receive());
  }

  async textAnswer(): Promise<string> {
    const packet = await this.#client.receive();
    this.#say(packet, packet.payload[0] === 0xff ? errorText(packet.payload) : `text of ${packet.payload.length > 0}`);
    return packet.payload.toString();
  }

  async #columns(count: number, what: string): Promise<readonly Column[]> {
    const columns: Column[] = [];
    for (let i = 0; i < count; i++) {
      const packet = await this.#client.receive();
      const column = columnOf(packet.payload);
      this.#say(packet, `${what}${column.text}`);
      columns.push(column);
    }
    return columns;
  }

  /** All results of a statement. With `cursor` the rows stay at the server. */
  async results(format: 'text' | 'binary', files?: readonly Buffer[]): Promise<void> {
    for (let status = Status.MORE_RESULTS_EXISTS as number; (status & Status.MORE_RESULTS_EXISTS) !== 0;) {
      const packet = await this.#client.receive();
      const first = packet.payload[0];
      if (first === 0xfb) {
        this.#say(packet, `LOCAL ${shown(packet.payload.subarray(1))}`);
        let sequence = packet.sequence + 1;
        for (const file of [...(files ?? []), Buffer.alloc(0)]) this.#client.send(file, sequence++);
        status = Status.MORE_RESULTS_EXISTS;
      } else if (first === 0 || first === 0xff) {
        status = this.#ending(packet);
      } else {
        status = await this.#resultSet(packet, format);
      }
    }
  }

  async #resultSet(head: Packet, format: 'text' | 'binary'): Promise<number> {
    this.#say(head, `columns 0x${head.payload.toString('hex')}`);
    const hasMetadataFlag = (this.#client.capabilities & Capability.OPTIONAL_RESULTSET_METADATA) !== 0;
    const countBytes = hasMetadataFlag ? head.payload.subarray(0, -1) : head.payload;
    const count = countBytes.length === 1 ? (countBytes[0] as number) : countBytes.readUInt16LE(1);
    const columns = hasMetadataFlag && head.payload.at(-1) === 0 ? [] : await this.#columns(count, '');
    if (this.#hasEof) {
      const status = this.#ending(await this.#client.receive());
      if ((status & Status.CURSOR_EXISTS) !== 0) return status;
    }
    return this.rows(format, columns);
  }

  /** Reads rows up to the terminating packet and returns its status flags. */
  async rows(format: 'text' | 'binary', columns: readonly Column[]): Promise<number> {
    for (;;) {
      const packet = await this.#client.receive();
      const { payload } = packet;
      const ends = payload[0] === 0xff || (payload[0] === 0xfe && payload.length < 0xff_ffff);
      if (ends) return this.#ending(packet);
      this.#say(packet, format === 'text' ? textRow(payload) : binaryRow(payload, columns));
    }
  }

  async query(sql: string | Buffer, files?: readonly Buffer[]): Promise<void> {
    this.send(Command.QUERY, sql);
    await this.results('text', files);
  }

  async fieldList(table: string, wildcard: string): Promise<void> {
    this.send(Command.FIELD_LIST, `${table}\0${wildcard}`);
    for (;;) {
      const packet = await this.#client.receive();
      if (packet.payload[0] === 0xff || packet.payload[0] === 0xfe) {
        this.#ending(packet);
        return;
      }
      this.#say(packet, columnOf(packet.payload, true).text);
    }
  }

  async prepare(sql: string): Promise<Prepared | undefined> {
    this.send(Command.STMT_PREPARE, sql);
    const packet = await this.#client.receive();
    const { payload } = packet;
    if (payload[0] === 0xff) {
      this.#ending(packet);
      return undefined;
    }
    const columnCount = payload.readUInt16LE(5);
    const parameters = payload.readUInt16LE(7);
    this.#say(packet, `PREPARED columns=${columnCount} parameters=${parameters} rest=${payload.toString('hex', 9)}`);
    await this.#columns(parameters, 'parameter ');
    if (parameters > 0 && this.#hasEof) await this.answer();
    const columns = await this.#columns(columnCount, 'prepared ');
    if (columnCount > 0 && this.#hasEof) await this.answer();
    return { id: payload.readUInt32LE(1), parameters, columns };
  }

  /** `values` is what follows the iteration count: NULL bitmap, types, values. */
  execute(statement: Prepared, values: Buffer = Buffer.alloc(0), flags = 0): void {
    const head = Buffer.alloc(9);
    head.writeUInt32LE(statement.id, 0);
    head[4] = flags;
    head.writeUInt32LE(1, 5);
    this.send(Command.STMT_EXECUTE, head, values);
  }

  /** A command whose payload is the statement's id and perhaps more. */
  withStatement(command: number, { id }: { readonly id: number }, more: Buffer = Buffer.alloc(0)): void {
    const bytes = Buffer.alloc(4);
    bytes.writeUInt32LE(id, 0);
    this.send(command, bytes, more);
  }
}
