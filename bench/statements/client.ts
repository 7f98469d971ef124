import { resultCharsetOf } from '../../sql/protocol/mysql/messages/result-charset.ts';
import { PacketResultWriter } from '../../sql/protocol/mysql/messages/result-writer.ts';
import type { BoundParameter, SqlSession } from '../../sql/protocol/mysql/session-port.ts';
import { Capability, Status } from '../../sql/protocol/mysql/wire/constants.ts';
import { PacketBuffer } from '../../sql/protocol/mysql/wire/packet-buffer.ts';

/** A SQL session together with the packet buffer that its results are written to. */
export class Client {
  readonly #session: SqlSession;
  readonly #out = new PacketBuffer();
  readonly #writer: PacketResultWriter;

  constructor(session: SqlSession) {
    this.#session = session;
    const charset = resultCharsetOf('utf8mb4', undefined);
    this.#writer = new PacketResultWriter({
      out: this.#out,
      capabilities: Capability.PROTOCOL_41 | Capability.DEPRECATE_EOF,
      statusFlags: () => Status.AUTOCOMMIT,
      resultCharset: () => charset,
      sendsResultMetadata: () => true,
      takeStateChanges: () => undefined,
      flush: () => {
        this.#out.position = 0;
      },
    });
  }

  async query(sql: string): Promise<void> {
    this.#writer.begin('text');
    await this.#session.query(Buffer.from(sql), this.#writer);
    this.#out.release();
  }

  async prepare(sql: string): Promise<number> {
    return (await this.#session.prepare(Buffer.from(sql))).statementId;
  }

  async execute(id: number, parameters: readonly BoundParameter[]): Promise<void> {
    this.#writer.begin('binary');
    const done = this.#session.execute(id, parameters, this.#writer);
    if (done !== undefined) await done;
    this.#out.release();
  }
}
