/** A file on its way in, from the client or from the server's own machine, with a look ahead. */

import type { SourceFile } from '../../base/index.ts';

export class FilePieces {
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

  /** Undefined at the end. */
  async next(): Promise<Uint8Array | undefined> {
    return this.#known.shift() ?? this.#source.next();
  }
}

/** What the client sends of a file. It gets to the end of it, whoever reads it. */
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
