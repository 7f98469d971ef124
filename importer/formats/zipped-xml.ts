/** Streams the XML parts of a ZIP archive, within limits of size and nesting. */

import type { Readable } from 'node:stream';
import { promisify, TextDecoder } from 'node:util';
import { crc32 } from 'node:zlib';
import { SaxesParser } from 'saxes';
import yauzl from 'yauzl';

import {
  MAX_COMPRESSION_RATIO,
  MAX_NESTING_DEPTH,
  MAX_RECORD_CHARACTERS,
  MAX_WORKBOOK_METADATA_BYTES,
  MAX_WORKBOOK_PARTS,
} from '../limits.ts';
import { ImportError } from '../reading.ts';

export type Attributes = Readonly<Record<string, string | undefined>>;

/** Element names have no namespace prefix. */
export interface XmlHandler {
  open(name: string, attributes: Attributes): void;
  /** `text` is the text that precedes the closing tag. */
  close?(name: string, text: string): void;
}

function corruptFileError(error: unknown): ImportError {
  return error instanceof ImportError ? error : new ImportError(`the workbook is damaged: ${(error as Error).message}`);
}

function localName(name: string): string {
  return name.slice(name.indexOf(':') + 1);
}

export class ZippedXml {
  readonly #zip: yauzl.ZipFile;
  /** By their paths in lower case. */
  readonly #entries: ReadonlyMap<string, yauzl.Entry>;

  private constructor(zip: yauzl.ZipFile, entries: ReadonlyMap<string, yauzl.Entry>) {
    this.#zip = zip;
    this.#entries = entries;
  }

  static async open(bytes: Buffer): Promise<ZippedXml> {
    try {
      const zip = await promisify<Buffer, yauzl.Options, yauzl.ZipFile>(yauzl.fromBuffer)(bytes, { lazyEntries: true });
      if (zip.entryCount > MAX_WORKBOOK_PARTS)
        throw new ImportError(`the workbook has more than ${MAX_WORKBOOK_PARTS} parts`);
      const entries = new Map<string, yauzl.Entry>();
      await new Promise((resolve, reject) => {
        zip.on('error', reject).on('end', resolve);
        zip.on('entry', (entry: yauzl.Entry) => {
          entries.set(entry.fileName.toLowerCase(), entry);
          zip.readEntry();
        });
        zip.readEntry();
      });
      return new ZippedXml(zip, entries);
    } catch (error) {
      throw corruptFileError(error);
    }
  }

  has(path: string): boolean {
    return this.#entries.has(path.toLowerCase());
  }

  async read(path: string, handler: XmlHandler, maxBytes = MAX_WORKBOOK_METADATA_BYTES): Promise<void> {
    for await (const _share of this.stream(path, handler, maxBytes));
  }

  /** Yields the share of the part that has been parsed, after each chunk. */
  async *stream(path: string, handler: XmlHandler, maxBytes: number): AsyncGenerator<number, void> {
    const entry = this.#entries.get(path.toLowerCase());
    if (entry === undefined) throw new ImportError(`the workbook is damaged: it has no part ${path}`);
    // The stated size can be trusted, because yauzl fails as soon as the data exceeds it.
    const { uncompressedSize: size, compressedSize } = entry;
    const limit = Math.min(maxBytes, Math.max(MAX_WORKBOOK_METADATA_BYTES, compressedSize * MAX_COMPRESSION_RATIO));
    if (size > limit)
      throw new ImportError(`the part ${path} of the workbook expands to ${size} bytes, above the limit of ${limit}`);
    const parser = new SizeLimitedXmlParser(handler);
    const decoder = new TextDecoder('utf-8', { fatal: true });
    let bytesRead = 0;
    let checksum = 0;
    try {
      const chunks = await promisify<yauzl.Entry, Readable>(this.#zip.openReadStream).call(this.#zip, entry);
      for await (const chunk of chunks as AsyncIterable<Buffer>) {
        parser.write(decoder.decode(chunk, { stream: true }));
        checksum = crc32(chunk, checksum);
        bytesRead += chunk.length;
        yield bytesRead / size;
      }
      if (checksum >>> 0 !== entry.crc32) throw new Error(`the checksum of ${path} is wrong`);
      parser.close();
    } catch (error) {
      throw corruptFileError(error);
    }
  }
}

class SizeLimitedXmlParser {
  readonly #parser = new SaxesParser();
  #depth = 0;
  #text = '';
  #charactersSinceTag = 0;

  constructor(handler: XmlHandler) {
    const addText = (text: string): void => {
      this.#text += text;
    };
    this.#parser.on('text', addText);
    this.#parser.on('cdata', addText);
    this.#parser.on('opentag', ({ name, attributes }) => {
      if (++this.#depth > MAX_NESTING_DEPTH)
        throw new ImportError(`the workbook's XML is nested more than ${MAX_NESTING_DEPTH} levels deep`);
      this.#text = '';
      this.#charactersSinceTag = 0;
      handler.open(localName(name), attributes);
    });
    this.#parser.on('closetag', ({ name }) => {
      this.#depth--;
      handler.close?.(localName(name), this.#text);
      this.#text = '';
    });
  }

  write(text: string): void {
    this.#charactersSinceTag += text.length;
    if (this.#charactersSinceTag > MAX_RECORD_CHARACTERS)
      throw new ImportError(`an element of the workbook exceeds the limit of ${MAX_RECORD_CHARACTERS} characters`);
    this.#parser.write(text);
  }

  close(): void {
    this.#parser.close();
  }
}
