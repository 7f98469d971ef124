/** Reads a file as text: decompresses gzip, detects the encoding, and refuses bytes that are invalid in it. */

import { isAscii } from 'node:buffer';
import { pipeline, Readable } from 'node:stream';
import { TextDecoder } from 'node:util';
import { createGunzip } from 'node:zlib';
import iconv from 'iconv-lite';
import { CHUNK_BYTES } from '../limits.ts';
import { countLines, ImportError, type ReadContext } from '../reading.ts';
import { guessLegacyEncoding } from './legacy-encoding.ts';

const BYTE_ORDER_MARKS = [
  ['efbbbf', 'utf-8'],
  ['fffe0000', 'utf-32le'],
  ['0000feff', 'utf-32be'],
  ['fffe', 'utf-16le'],
  ['feff', 'utf-16be'],
] as const;
const REPLACEMENT = '\ufffd';

export async function* fileChunks(reading: ReadContext): AsyncGenerator<Buffer, void> {
  const { file, settings } = reading;
  for (let at = 0; at < file.sizeBytes;) {
    settings.signal?.throwIfAborted();
    const bytes = await file.read(at, Math.min(CHUNK_BYTES, file.sizeBytes - at));
    if (bytes.length === 0) throw new ImportError('the file was truncated while it was being read');
    at += bytes.length;
    reading.share = at / file.sizeBytes;
    yield Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  }
}

async function* decompressedChunks(reading: ReadContext): AsyncGenerator<Buffer, void> {
  const [first, second] = await reading.file.read(0, Math.min(2, reading.file.sizeBytes));
  if (first !== 0x1f || second !== 0x8b) return yield* fileChunks(reading);
  const source = Readable.from(fileChunks(reading), { objectMode: false });
  try {
    // An error of either stream ends the iteration.
    yield* pipeline(source, createGunzip({ chunkSize: CHUNK_BYTES }), () => {});
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw String(code).startsWith('Z_') ? new ImportError(`the gzip data is damaged: ${message}`) : error;
  }
}

/** Returns the encoding that a byte-order mark names, or that the zero bytes of UTF-16 reveal. */
function unicodeEncoding(start: Buffer): string | undefined {
  const marked = BYTE_ORDER_MARKS.find(([mark]) => start.toString('hex', 0, 4).startsWith(mark));
  if (marked !== undefined) return marked[1];
  const sample = start.subarray(0, 1024);
  const [even = 0, odd = 0] = [0, 1].map(
    (parity) => sample.filter((byte, at) => byte === 0 && at % 2 === parity).length,
  );
  if (Math.max(even, odd) <= sample.length / 8) return undefined;
  if (odd > 4 * even) return 'utf-16le';
  return even > 4 * odd ? 'utf-16be' : undefined;
}

/** Turns each U+FFFD of UTF-8 text into another character, so that after decoding it marks only invalid bytes. */
function withoutReplacements(bytes: Buffer): Buffer {
  return Buffer.from(bytes.toString('latin1').replaceAll('\xef\xbf\xbd', '\xef\xbf\xbc'), 'latin1');
}

/** Mostly valid UTF-8 counts as UTF-8, so that a damaged character is reported instead of changing how the others are read. */
function isMostlyUtf8(bytes: Buffer): boolean {
  const characters = new TextDecoder().decode(withoutReplacements(bytes), { stream: true }).replace(/[\0-\x7f]+/g, '');
  const invalid = countLines(characters, 0, characters.length, REPLACEMENT);
  return invalid === 0 || characters.length >= 3 * invalid;
}

/** Decodes a chunk, which is undefined at the end of the file. Returns undefined if it is invalid. */
type Decode = (bytes: Buffer | undefined) => string | undefined;

/** Unicode text may contain U+FFFD itself, so it needs a decoder that reports errors. */
function unicodeDecoding(encoding: string): Decode {
  const decoder = new TextDecoder(encoding, { fatal: true });
  return (bytes) => {
    try {
      return decoder.decode(bytes, { stream: bytes !== undefined });
    } catch (error) {
      // TextDecoder reports invalid bytes in this way.
      if (error instanceof TypeError) return undefined;
      throw error;
    }
  };
}

function legacyDecoding(encoding: iconv.Encoding): Decode {
  const decoder = iconv.getDecoder(encoding);
  return (bytes) => {
    const text = bytes === undefined ? (decoder.end() ?? '') : decoder.write(bytes);
    return text.includes(REPLACEMENT) ? undefined : text;
  };
}

class Decoder {
  readonly #readContext: ReadContext;
  readonly #encoding: iconv.Encoding;
  readonly #decode: Decode;

  constructor(reading: ReadContext, encoding: string) {
    if (!(iconv.encodingExists(encoding) as boolean)) throw new ImportError(`there is no encoding called ${encoding}`);
    this.#readContext = reading;
    this.#encoding = encoding;
    const form = /^utf-?(8|16[lb]e)$/i.exec(encoding)?.[1];
    this.#decode = form === undefined ? legacyDecoding(encoding) : unicodeDecoding(`utf-${form}`);
    reading.detected.encoding = encoding;
  }

  /** `line` is the line on which the bytes start. */
  decode(bytes: Buffer | undefined, line: number): string {
    const text = this.#decode(bytes);
    if (text !== undefined) return text;
    const damaged = bytes === undefined ? '' : iconv.decode(withoutReplacements(bytes), this.#encoding);
    // The chunk may start inside a character.
    const at = damaged.indexOf(REPLACEMENT, /^\ufffd*/.exec(damaged)?.[0].length);
    const remedy = `repair it, or name the file's encoding with ${this.#readContext.settings.option('encoding')}`;
    throw new ImportError(
      `the text is not valid ${this.#encoding}; ${remedy}`,
      line + countLines(damaged, 0, Math.max(0, at)),
    );
  }
}

/**
 * Yields the text without its byte-order mark. Most encodings agree on ASCII, so the choice is put off until the first chunk that has
 * other bytes.
 */
export async function* textChunks(reading: ReadContext): AsyncGenerator<string, void> {
  const chunks = decompressedChunks(reading);
  let decoder: Decoder | undefined;
  let line = 1;
  let isFirst = true;
  reading.detected.encoding = 'utf-8';
  for await (let bytes of chunks) {
    const stated = isFirst ? (reading.settings.encoding ?? unicodeEncoding(bytes)) : undefined;
    if (stated !== undefined) decoder = new Decoder(reading, stated);
    if (decoder === undefined && !isAscii(bytes)) {
      // The first such byte may be the last of its chunk.
      const { value: following } = await chunks.next();
      if (following !== undefined) bytes = Buffer.concat([bytes, following]);
      decoder = new Decoder(reading, isMostlyUtf8(bytes) ? 'utf-8' : await guessLegacyEncoding(reading, bytes, line));
    }
    const text = decoder?.decode(bytes, line) ?? bytes.toString('latin1');
    line += countLines(text);
    isFirst = false;
    yield text;
  }
  if (decoder !== undefined) yield decoder.decode(undefined, line);
}
