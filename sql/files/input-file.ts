/** A reader with lookahead for an input file from the client or from the server's file system. */

import type { SourceFile } from '../../base/index.ts';

export class InputFile {
  readonly #source: SourceFile;
  readonly #known: Uint8Array[] = [];

  constructor(source: SourceFile) {
    this.#source = source;
  }

  async isLongerThan(bytes: number): Promise<boolean> {
    let seen = 0;
    while (seen <= bytes) {
      const piece = await this.#source.next();
      if (piece === undefined) return false;
      this.#known.push(piece);
      seen += piece.byteLength;
    }
    return true;
  }

  /** Returns the next chunk, or undefined at the end. */
  async next(): Promise<Uint8Array | undefined> {
    return this.#known.shift() ?? this.#source.next();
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
