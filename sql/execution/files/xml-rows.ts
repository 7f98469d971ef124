/**
 * A streaming parser for LOAD XML. The caller pushes chunks and takes complete rows. All text is a binary string.
 *
 * MySQL does not really parse XML. It scans from one of `<`, `>`, `/`, `=` or whitespace to the next, and treats the
 * text in between as a name or a value. No file is invalid, a root element is optional, documents can be concatenated,
 * and `a = "1"` or `</row >` are not recognized. A real XML parser would behave differently, so this scanner imitates
 * MySQL's.
 *
 * Each value belongs to a nesting level and stays in effect until an element starts at a shallower level, so values
 * outside the row elements apply to all following rows. Empty elements and attributes give NULL.
 */

import type { Charset } from '../../../engine/index.ts';
import { sequenceLength } from './file-text.ts';
import { type FileRow, RowReader } from './row-reader.ts';

export interface XmlFormat {
  /** The element that is a row. */
  readonly rowTag: string;
  /** The names of the elements and attributes to extract, in field order. */
  readonly names: readonly string[];
  readonly charset: Charset;
}

interface XmlValue {
  readonly level: number;
  readonly name: string;
  readonly value: string;
}

/** `wait` means that more input is needed. */
type ParseStepResult = 'on' | 'row' | 'wait';

const CDATA = '<![CDATA[';
const COMMENT = '<!--';

const ENTITIES: ReadonlyMap<string, string> = new Map([
  ['lt', '<'],
  ['gt', '>'],
  ['amp', '&'],
  ['quot', '"'],
  ['apos', "'"],
]);

function isBlank(character: string | undefined): boolean {
  return character === ' ' || character === '\n' || character === '\t' || character === '\r';
}

export class XmlReader extends RowReader {
  readonly #format: XmlFormat;
  readonly #isUtf8: boolean;
  #ignoredRows: number;
  /** An invalid lead byte was found. MySQL treats that as the end of the file. */
  #isMalformed = false;
  /**
   * The amount of input required before an incomplete token is parsed again. This avoids quadratic time on long values.
   */
  #minBufferedBytes = 0;
  #elementDepth = 0;
  #values: readonly XmlValue[] = [];
  /** The element and attribute names that are waiting for a value. */
  #tag = '';
  #attribute = '';
  /** True between an element's name and the end of its tag. */
  #isInTag = false;

  constructor(format: XmlFormat, ignoredRows: number) {
    super();
    this.#format = format;
    this.#isUtf8 = format.charset.name.startsWith('utf8');
    this.#ignoredRows = ignoredRows;
  }

  override push(piece: string): void {
    super.push(this.#isMalformed ? '' : piece);
  }

  next(): FileRow | undefined {
    if (!this.isLastChunk && this.unreadBytes < this.#minBufferedBytes) return undefined;
    this.#minBufferedBytes = 0;
    while (this.readOffset < this.bufferedText.length) {
      const step = this.#parseNext();
      if (step === 'wait') {
        if (this.isLastChunk) this.readOffset = this.bufferedText.length;
        this.#minBufferedBytes = 2 * this.unreadBytes;
        return undefined;
      }
      if (step === 'on') continue;
      this.#tag = '';
      this.#attribute = '';
      if (this.#ignoredRows === 0) return { fields: this.#fields(), isTooLong: false };
      this.#ignoredRows--;
    }
    return undefined;
  }

  /** If a name has several values, the last one wins. */
  #fields(): (string | null)[] {
    const values = new Map(this.#values.map(({ name, value }) => [name, value]));
    return this.#format.names.map((name) => values.get(name) ?? null);
  }

  #parseNext(): ParseStepResult {
    switch (this.bufferedText[this.readOffset]) {
      case '<':
        if (this.#isPartialMatch(COMMENT, this.readOffset)) return 'wait';
        return this.bufferedText.startsWith(COMMENT, this.readOffset)
          ? this.#skipComment()
          : this.#openElement(this.readOffset + 1);
      case '>':
        return this.#readContent();
      case '/':
        return this.#closeElement();
      case '=':
        return this.#readAttributeValue();
      case ' ':
      case '\t':
      case '\r':
      case '\n':
        return this.#readAttributeName();
      default:
        this.readOffset++;
        return 'on';
    }
  }

  /** Returns whether more input is needed to know if `mark` starts at `at`. */
  #isPartialMatch(mark: string, at: number): boolean {
    const left = this.bufferedText.length - at;
    return !this.isLastChunk && left < mark.length && this.bufferedText.startsWith(mark.slice(0, left), at);
  }

  #skipComment(): ParseStepResult {
    const end = this.bufferedText.indexOf('-->', this.readOffset + COMMENT.length);
    if (end < 0) return 'wait';
    this.readOffset = end + 2;
    return 'on';
  }

  /**
   * Opens the element whose name starts at `from`. `quote` is set for `<field name="a">`, where `a` replaces `field` as
   * the name.
   */
  #openElement(from: number, quote?: string): ParseStepResult {
    const end = this.#findCharacter(from, (character) => character === '>' || character === '/' || isBlank(character));
    if (end === undefined) return 'wait';
    const name = this.bufferedText.slice(from, end);
    this.#tag = quote === undefined ? name : name.replaceAll(quote, '');
    this.#isInTag = isBlank(this.bufferedText[end]);
    if (quote !== undefined) this.#elementDepth--;
    if (this.bufferedText[end] !== '/') {
      this.#elementDepth++;
      this.#values = this.#values.filter(({ level }) => level <= this.#elementDepth);
    }
    this.readOffset = end;
    return 'on';
  }

  #findCharacter(from: number, isIt: (character: string) => boolean): number | undefined {
    const text = this.bufferedText;
    let at = from;
    while (at < text.length && !isIt(text[at] as string)) at++;
    return at < text.length ? at : undefined;
  }

  #readAttributeName(): ParseStepResult {
    const from = this.#findCharacter(this.readOffset, (character) => !isBlank(character));
    if (from === undefined) return 'wait';
    let end: number | undefined = from;
    if (this.#isInTag) {
      end = this.#findCharacter(from, (character) => character === '=' || character === '/' || character === '>');
      if (end === undefined) return 'wait';
      this.#attribute += this.bufferedText.slice(from, end);
    }
    this.readOffset = end;
    return 'on';
  }

  #readAttributeValue(): ParseStepResult {
    const quote = this.bufferedText[this.readOffset + 1];
    if (quote === undefined) return 'wait';
    if (this.#tag.startsWith('field') && this.#attribute.startsWith('name')) {
      const step = this.#openElement(this.readOffset + 2, quote);
      if (step !== 'wait') this.#attribute = '';
      return step;
    }
    const isQuoted = quote === '"' || quote === "'";
    const read = this.#readValue(this.readOffset + (isQuoted ? 2 : 1), isQuoted ? quote : ' ');
    if (read === undefined) return 'wait';
    this.#storeFieldValue(this.#elementDepth + 1, this.#attribute, read.value);
    this.#attribute = '';
    this.readOffset = isQuoted || read.isBroken ? read.end + 1 : read.end;
    return 'on';
  }

  /** Reads the text between two tags. Only the text before an element's first child is its value. */
  #readContent(): ParseStepResult {
    let end = this.#findCharacter(this.readOffset + 1, (character) => !isBlank(character));
    if (end === undefined) return 'wait';
    let value = '';
    for (;;) {
      const read = this.#readValue(end, '<');
      if (read?.isBroken === true) {
        this.#isMalformed = true;
        this.readOffset = this.bufferedText.length;
        return 'on';
      }
      if (read === undefined || this.#isPartialMatch(CDATA, read.end)) return 'wait';
      value += read.value;
      end = read.end;
      if (!this.bufferedText.startsWith(CDATA, end)) break;
      const close = this.bufferedText.indexOf(']]>', end + CDATA.length);
      if (close < 0) return 'wait';
      value += this.bufferedText.slice(end + CDATA.length, close);
      end = close + 3;
    }
    this.#storeFieldValue(this.#elementDepth, this.#tag, value);
    this.#tag = '';
    this.#attribute = '';
    this.#isInTag = false;
    this.readOffset = end;
    return 'on';
  }

  #storeFieldValue(level: number, name: string, value: string): void {
    if (name !== '' && value !== '') this.#values = [...this.#values, { level, name, value }];
  }

  /** Handles `</a>`, or the end of `<a b="1"/>`. */
  #closeElement(): ParseStepResult {
    const found = this.bufferedText.indexOf('>', this.readOffset + 1);
    if (found < 0 && !this.isLastChunk) return 'wait';
    const end = found < 0 ? this.bufferedText.length : found;
    const isEmptyElement = found === this.readOffset + 1;
    if (!isEmptyElement || this.#isInTag) this.#elementDepth--;
    if (!isEmptyElement) this.#tag = this.bufferedText.slice(this.readOffset + 1, end);
    this.#isInTag = false;
    this.readOffset = end + 1;
    return this.#tag === this.#format.rowTag ? 'row' : 'on';
  }

  /**
   * Reads the text from `from` to `delimiter`, where a space matches any whitespace. Returns undefined if it is
   * incomplete.
   */
  #readValue(
    from: number,
    delimiter: string,
  ): { readonly value: string; readonly end: number; readonly isBroken: boolean } | undefined {
    const text = this.bufferedText;
    let value = '';
    let start = from;
    for (let at = from; at < text.length; at++) {
      const character = text[at] as string;
      if (character === delimiter || (delimiter === ' ' && isBlank(character))) {
        return { value: value + text.slice(start, at), end: at, isBroken: false };
      }
      if (character === '&') {
        const end = text.indexOf(';', at);
        if (end < 0) return undefined;
        const name = text.slice(at + 1, end);
        value += text.slice(start, at) + (ENTITIES.get(name) ?? `&${name.replace(/[\t\r\n]/g, ' ')};`);
        at = end;
        start = end + 1;
      } else if (this.#isUtf8 && character >= '\x80') {
        const length = sequenceLength(this.#format.charset, text.charCodeAt(at));
        if (length === 0) return { value: '', end: at, isBroken: true };
        at += length - 1;
      }
    }
    return undefined;
  }
}
