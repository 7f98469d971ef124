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
import type { FileRow, RowReader } from './delimited-rows.ts';
import { sequenceLength } from './file-text.ts';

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
type Step = 'on' | 'row' | 'wait';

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

export class XmlReader implements RowReader {
  readonly #format: XmlFormat;
  readonly #isUtf8: boolean;
  #ignoredRows: number;
  #text = '';
  #at = 0;
  #isLast = false;
  /** An invalid lead byte was found. MySQL treats that as the end of the file. */
  #isBroken = false;
  /**
   * The amount of input required before an incomplete token is parsed again. This avoids quadratic time on long values.
   */
  #minBufferedBytes = 0;
  #level = 0;
  #values: readonly XmlValue[] = [];
  /** The element and attribute names that are waiting for a value. */
  #tag = '';
  #attribute = '';
  /** True between an element's name and the end of its tag. */
  #isInTag = false;

  constructor(format: XmlFormat, ignoredRows: number) {
    this.#format = format;
    this.#isUtf8 = format.charset.name.startsWith('utf8');
    this.#ignoredRows = ignoredRows;
  }

  get unreadBytes(): number {
    return this.#text.length - this.#at;
  }

  push(piece: string): void {
    this.#text = this.#isBroken ? '' : this.#text.slice(this.#at) + piece;
    this.#at = 0;
  }

  end(): void {
    this.#isLast = true;
  }

  next(): FileRow | undefined {
    if (!this.#isLast && this.unreadBytes < this.#minBufferedBytes) return undefined;
    this.#minBufferedBytes = 0;
    while (this.#at < this.#text.length) {
      const step = this.#step();
      if (step === 'wait') {
        if (this.#isLast) this.#at = this.#text.length;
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

  #step(): Step {
    switch (this.#text[this.#at]) {
      case '<':
        if (this.#isPartialMatch(COMMENT, this.#at)) return 'wait';
        return this.#text.startsWith(COMMENT, this.#at) ? this.#comment() : this.#openElement(this.#at + 1);
      case '>':
        return this.#content();
      case '/':
        return this.#closeElement();
      case '=':
        return this.#attributeValue();
      case ' ':
      case '\t':
      case '\r':
      case '\n':
        return this.#attributeName();
      default:
        this.#at++;
        return 'on';
    }
  }

  /** Returns whether more input is needed to know if `mark` starts at `at`. */
  #isPartialMatch(mark: string, at: number): boolean {
    const left = this.#text.length - at;
    return !this.#isLast && left < mark.length && this.#text.startsWith(mark.slice(0, left), at);
  }

  #comment(): Step {
    const end = this.#text.indexOf('-->', this.#at + COMMENT.length);
    if (end < 0) return 'wait';
    this.#at = end + 2;
    return 'on';
  }

  /**
   * Opens the element whose name starts at `from`. `quote` is set for `<field name="a">`, where `a` replaces `field` as
   * the name.
   */
  #openElement(from: number, quote?: string): Step {
    const end = this.#find(from, (character) => character === '>' || character === '/' || isBlank(character));
    if (end === undefined) return 'wait';
    const name = this.#text.slice(from, end);
    this.#tag = quote === undefined ? name : name.replaceAll(quote, '');
    this.#isInTag = isBlank(this.#text[end]);
    if (quote !== undefined) this.#level--;
    if (this.#text[end] !== '/') {
      this.#level++;
      this.#values = this.#values.filter(({ level }) => level <= this.#level);
    }
    this.#at = end;
    return 'on';
  }

  #find(from: number, isIt: (character: string) => boolean): number | undefined {
    const text = this.#text;
    let at = from;
    while (at < text.length && !isIt(text[at] as string)) at++;
    return at < text.length ? at : undefined;
  }

  #attributeName(): Step {
    const from = this.#find(this.#at, (character) => !isBlank(character));
    if (from === undefined) return 'wait';
    let end: number | undefined = from;
    if (this.#isInTag) {
      end = this.#find(from, (character) => character === '=' || character === '/' || character === '>');
      if (end === undefined) return 'wait';
      this.#attribute += this.#text.slice(from, end);
    }
    this.#at = end;
    return 'on';
  }

  #attributeValue(): Step {
    const quote = this.#text[this.#at + 1];
    if (quote === undefined) return 'wait';
    if (this.#tag.startsWith('field') && this.#attribute.startsWith('name')) {
      const step = this.#openElement(this.#at + 2, quote);
      if (step !== 'wait') this.#attribute = '';
      return step;
    }
    const isQuoted = quote === '"' || quote === "'";
    const read = this.#value(this.#at + (isQuoted ? 2 : 1), isQuoted ? quote : ' ');
    if (read === undefined) return 'wait';
    this.#keep(this.#level + 1, this.#attribute, read.value);
    this.#attribute = '';
    this.#at = isQuoted || read.isBroken ? read.end + 1 : read.end;
    return 'on';
  }

  /** Reads the text between two tags. Only the text before an element's first child is its value. */
  #content(): Step {
    let end = this.#find(this.#at + 1, (character) => !isBlank(character));
    if (end === undefined) return 'wait';
    let value = '';
    for (;;) {
      const read = this.#value(end, '<');
      if (read?.isBroken === true) {
        this.#isBroken = true;
        this.#at = this.#text.length;
        return 'on';
      }
      if (read === undefined || this.#isPartialMatch(CDATA, read.end)) return 'wait';
      value += read.value;
      end = read.end;
      if (!this.#text.startsWith(CDATA, end)) break;
      const close = this.#text.indexOf(']]>', end + CDATA.length);
      if (close < 0) return 'wait';
      value += this.#text.slice(end + CDATA.length, close);
      end = close + 3;
    }
    this.#keep(this.#level, this.#tag, value);
    this.#tag = '';
    this.#attribute = '';
    this.#isInTag = false;
    this.#at = end;
    return 'on';
  }

  #keep(level: number, name: string, value: string): void {
    if (name !== '' && value !== '') this.#values = [...this.#values, { level, name, value }];
  }

  /** Handles `</a>`, or the end of `<a b="1"/>`. */
  #closeElement(): Step {
    const found = this.#text.indexOf('>', this.#at + 1);
    if (found < 0 && !this.#isLast) return 'wait';
    const end = found < 0 ? this.#text.length : found;
    const isEmptyElement = found === this.#at + 1;
    if (!isEmptyElement || this.#isInTag) this.#level--;
    if (!isEmptyElement) this.#tag = this.#text.slice(this.#at + 1, end);
    this.#isInTag = false;
    this.#at = end + 1;
    return this.#tag === this.#format.rowTag ? 'row' : 'on';
  }

  /**
   * Reads the text from `from` to `delimiter`, where a space matches any whitespace. Returns undefined if it is
   * incomplete.
   */
  #value(
    from: number,
    delimiter: string,
  ): { readonly value: string; readonly end: number; readonly isBroken: boolean } | undefined {
    const text = this.#text;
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
