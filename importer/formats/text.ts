/** Reads a file as text: decompresses gzip, decodes the bytes, and refuses those that are invalid. */

import { isAscii, isUtf8 } from 'node:buffer';
import { pipeline, Readable } from 'node:stream';
import { TextDecoder } from 'node:util';
import { createGunzip } from 'node:zlib';
import iconv from 'iconv-lite';
import { CHUNK_BYTES } from '../limits.ts';
import { countLines, ImportError, type ReadContext } from '../reading.ts';
import { SampleWords } from './sample-words.ts';

const BYTE_ORDER_MARKS = [
  ['efbbbf', 'utf-8'],
  ['fffe0000', 'utf-32le'],
  ['0000feff', 'utf-32be'],
  ['fffe', 'utf-16le'],
  ['feff', 'utf-16be'],
] as const;
const REPLACEMENT = '\ufffd';
/** A PDF file, or control characters in the first line. */
const NOT_TEXT = /^(%PDF|[^\n]{0,7}[\0-\x08]|[^\r\n]*\0)/;

export async function* fileChunks(
  reading: Pick<ReadContext, 'file' | 'settings' | 'share'>,
): AsyncGenerator<Buffer, void> {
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

function markedEncoding(start: Buffer): string | undefined {
  return BYTE_ORDER_MARKS.find(([mark]) => start.toString('hex', 0, 4).startsWith(mark))?.[1];
}

/** Only the first line with bytes outside ASCII counts, so that damage further down is reported and does not change the encoding. */
function unmarkedEncoding(bytes: Buffer): string {
  // The match ends before the last character of a line that continues in the next chunk.
  const [line = ''] =
    /[\x80-\xff][^\r\n]*?(?=[\r\n]|[\xc0-\xff][\x80-\xbf]{0,2}$|$)/.exec(bytes.toString('latin1')) ?? [];
  return isUtf8(Buffer.from(line, 'latin1')) ? 'utf-8' : 'windows-1252';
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
  /** Undefined for Unicode, in which a wrong choice ends in an error. */
  readonly #words: SampleWords | undefined;

  constructor(reading: ReadContext, encoding: string) {
    if (!(iconv.encodingExists(encoding) as boolean)) throw new ImportError(`there is no encoding called ${encoding}`);
    this.#readContext = reading;
    this.#encoding = encoding;
    const form = /^utf-?(8|16[lb]e)$/i.exec(encoding)?.[1];
    this.#decode = form === undefined ? legacyDecoding(encoding) : unicodeDecoding(`utf-${form}`);
    this.#words = /^utf/i.test(encoding) ? undefined : new SampleWords(encoding);
    reading.detected.encoding = encoding;
  }

  /** `line` is the line on which the bytes start. */
  decode(bytes: Buffer | undefined, line: number): string {
    const text = this.#decode(bytes);
    if (text !== undefined) {
      this.#words?.add(text);
      return text;
    }
    const damaged = bytes === undefined ? '' : iconv.decode(bytes, this.#encoding);
    // The chunk may start inside a character.
    const at = damaged.indexOf(REPLACEMENT, /^\ufffd*/.exec(damaged)?.[0].length);
    const remedy = `repair it, or name the file's encoding with ${this.#readContext.settings.option('encoding')}`;
    throw new ImportError(
      `the text is not valid ${this.#encoding}; ${remedy}`,
      line + countLines(damaged, 0, Math.max(0, at)),
    );
  }

  noteSampleWords(): void {
    const { notes, settings } = this.#readContext;
    const words = this.#words?.mostTelling ?? [];
    if (words.length > 0)
      notes.add(
        `The file was read as ${this.#encoding}, which gives ${words.join(', ')}. If that is wrong, name its encoding with ${settings.option('encoding')}.`,
      );
  }
}

/**
 * Yields the text without its byte-order mark. Without a mark or the option, it is UTF-8 or else Windows-1252. Both agree on ASCII, so
 * the choice is put off until the first chunk that has other bytes.
 */
export async function* textChunks(reading: ReadContext): AsyncGenerator<string, void> {
  const chunks = decompressedChunks(reading);
  let decoder: Decoder | undefined;
  let line = 1;
  let isFirst = true;
  reading.detected.encoding = 'utf-8';
  for await (let bytes of chunks) {
    const stated = isFirst ? (reading.settings.encoding ?? markedEncoding(bytes)) : undefined;
    if (stated !== undefined) decoder = new Decoder(reading, stated);
    if (decoder === undefined && !isAscii(bytes)) {
      // The first such byte may be the last of its chunk.
      const { value: following } = await chunks.next();
      if (following !== undefined) bytes = Buffer.concat([bytes, following]);
      decoder = new Decoder(reading, unmarkedEncoding(bytes));
    }
    const text = decoder?.decode(bytes, line) ?? bytes.toString('latin1');
    if (isFirst && NOT_TEXT.test(text))
      throw new ImportError(
        `the file is not text, a workbook or Parquet; if it is UTF-16 without a byte-order mark, use ${reading.settings.option('encoding', 'utf-16le')} or ${reading.settings.option('encoding', 'utf-16be')}`,
      );
    line += countLines(text);
    isFirst = false;
    yield text;
  }
  if (decoder === undefined) return;
  yield decoder.decode(undefined, line);
  decoder.noteSampleWords();
}
