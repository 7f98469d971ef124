/** A reader with lookahead for an input file from the client or from the server's file system. */

import type { SourceFile } from '../../../base/index.ts';
import { sqlErrors } from '../../../engine/index.ts';
import { STREAM_END_MARKER } from '../../../parser/index.ts';

const BYTE_ORDER_MARK = Buffer.from('\ufeff');
/** How much of a file is searched for its first line end. */
const FIRST_LINE_BYTES = 1024 * 1024;

export class InputFile {
  readonly #source: SourceFile;
  readonly #peekedChunks: Uint8Array[] = [];

  constructor(source: SourceFile) {
    this.#source = source;
  }

  async isLongerThan(bytes: number): Promise<boolean> {
    let seen = this.#peekedChunks.reduce((sum, piece) => sum + piece.byteLength, 0);
    while (seen <= bytes) {
      const piece = await this.#source.next();
      if (piece === undefined) return false;
      this.#peekedChunks.push(piece);
      seen += piece.byteLength;
    }
    return true;
  }

  /** Returns more than `bytes` from the start of the unread data, or all of it, without consuming it. */
  async #peek(bytes: number): Promise<Buffer> {
    await this.isLongerThan(bytes);
    return Buffer.concat(this.#peekedChunks);
  }

  async skipByteOrderMark(): Promise<void> {
    const start = await this.#peek(BYTE_ORDER_MARK.length);
    if (start.subarray(0, BYTE_ORDER_MARK.length).equals(BYTE_ORDER_MARK))
      this.#peekedChunks.splice(0, this.#peekedChunks.length, start.subarray(BYTE_ORDER_MARK.length));
  }

  /** Returns the first LF, CRLF or CR outside quotes. The default is LF. */
  async firstLineEnd(enclosure: string): Promise<string> {
    const start = (await this.#peek(FIRST_LINE_BYTES)).toString('latin1', 0, FIRST_LINE_BYTES);
    const unquoted = enclosure === '' ? [start] : start.split(enclosure).filter((_, at) => at % 2 === 0);
    return /\r\n|\r|\n/.exec(unquoted.join(' '))?.[0] ?? '\n';
  }

  /** Returns the next chunk, or undefined at the end. */
  async next(): Promise<Uint8Array | undefined> {
    return this.#peekedChunks.shift() ?? this.#source.next();
  }
}

/** Adapts the chunks of a LOCAL file that the client sends to a `SourceFile`. */
export function clientFile(pieces: AsyncIterable<Uint8Array>): SourceFile {
  const rest = pieces[Symbol.asyncIterator]();
  return {
    next: async () => {
      const piece = await rest.next();
      return piece.done === true ? undefined : piece.value;
    },
    close: async () => void (await rest.return?.()),
  };
}

/** Yields a stream without its end marker. Throws 1105 at the end of a stream that has none. */
export async function* withoutEndMarker(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array> {
  let tail = Buffer.alloc(0);
  for await (const piece of pieces) {
    const joined = Buffer.concat([tail, piece]);
    const end = Math.max(0, joined.length - STREAM_END_MARKER.length);
    tail = joined.subarray(end);
    if (end > 0) yield joined.subarray(0, end);
  }
  if (tail.toString('latin1') !== STREAM_END_MARKER) throw sqlErrors.incompleteStream();
}
