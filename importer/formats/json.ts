/**
 * Reads an array of objects, JSON Lines, or one object that wraps the array. `JSON.parse` validates each record, but it would round
 * long numbers, so the values are cut from the record's text.
 */

import { MAX_COLUMNS, MAX_NESTING_DEPTH, MAX_RECORD_CHARACTERS } from '../limits.ts';
import {
  type Batches,
  type Cell,
  countLines,
  ImportError,
  quoteForMessage,
  type ReadContext,
  type Row,
} from '../reading.ts';
import { textChunks } from './text.ts';

const INCOMPLETE_VALUE = -1;
const NEXT_TOKEN = /[^ \t\r\n,:]/g;
const QUOTE_OR_BRACKET = /["[\]{}]/g;
const SCALAR_END = /[ \t\r\n,\]}]/g;
const LONE_SURROGATE = /\p{Surrogate}/u;

/** The text of a JSON value, and the line on which it starts. */
interface JsonTextWithLine {
  readonly text: string;
  readonly line: number;
}

function indexOfPattern(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from;
  return pattern.test(text) ? pattern.lastIndex - 1 : INCOMPLETE_VALUE;
}

function stringEnd(text: string, start: number): number {
  for (let at = text.indexOf('"', start + 1); at >= 0; at = text.indexOf('"', at + 1)) {
    let backslashes = 0;
    while (text[at - 1 - backslashes] === '\\') backslashes++;
    if (backslashes % 2 === 0) return at + 1;
  }
  return INCOMPLETE_VALUE;
}

/** Returns the offset after the value at `start`. It does not validate the value. */
function valueEnd(text: string, start: number, line: number): number {
  if (text[start] === '"') return stringEnd(text, start);
  if (text[start] !== '{' && text[start] !== '[') return indexOfPattern(SCALAR_END, text, start);
  let depth = 0;
  for (let at = start; at !== INCOMPLETE_VALUE; at = indexOfPattern(QUOTE_OR_BRACKET, text, at)) {
    const character = text[at];
    at = character === '"' ? stringEnd(text, at) : at + 1;
    if (at === INCOMPLETE_VALUE) break;
    if (character === '{' || character === '[') depth++;
    else if (character !== '"' && --depth === 0) return at;
    // The record itself is one level above its values.
    if (depth > MAX_NESTING_DEPTH + 1)
      throw new ImportError(`the record is nested more than ${MAX_NESTING_DEPTH} levels deep`, line);
  }
  return INCOMPLETE_VALUE;
}

/** Returns the members of an object as they are written, each with its offset. Throws if the object is invalid. */
function membersOf({ text, line }: JsonTextWithLine): readonly (readonly [name: string, value: string, at: number])[] {
  try {
    JSON.parse(text);
  } catch (error) {
    const { message } = error as SyntaxError;
    const position = Number(/at position (\d+)/.exec(message)?.[1] ?? 0);
    const cause = message.replace(/( in JSON)? at position.*/s, '').replace(/[\0-\x1f\s]+/g, ' ');
    throw new ImportError(`the record is not valid JSON: ${cause}`, line + countLines(text, 0, position));
  }
  const members: [string, string, number][] = [];
  for (let at = indexOfPattern(NEXT_TOKEN, text, 1); text[at] === '"';) {
    const nameEnd = stringEnd(text, at);
    const start = indexOfPattern(NEXT_TOKEN, text, nameEnd);
    const end = valueEnd(text, start, line);
    members.push([unquoted(text.slice(at, nameEnd), line), text.slice(start, end), start]);
    at = indexOfPattern(NEXT_TOKEN, text, end);
  }
  return members;
}

function unquoted(source: string, line: number): string {
  if (!source.includes('\\')) return source.slice(1, -1);
  const text = JSON.parse(source) as string;
  if (LONE_SURROGATE.test(text))
    throw new ImportError(`the string ${quoteForMessage(text)} has half of a surrogate pair`, line);
  return text;
}

function cellOf(source: string, line: number): Cell {
  if (source === 'null') return null;
  if (source === 'true' || source === 'false') return source;
  if (source.startsWith('"')) return { kind: 'string', text: unquoted(source, line) };
  return { kind: source.startsWith('{') || source.startsWith('[') ? 'json' : 'number', text: source };
}

/** Splits a stream into the objects at its top level, or in its top-level array. */
class RecordSplitter {
  #scanState: 'start' | 'objects' | 'array' | 'after array' = 'start';
  #unparsedText = '';
  #line: number;
  /** An incomplete record is scanned again only once the text has this length, which avoids quadratic time. */
  #minRescanLength = 0;

  constructor(line: number) {
    this.#line = line;
  }

  get isArray(): boolean {
    return this.#scanState === 'array' || this.#scanState === 'after array';
  }

  /** Returns the records that `chunk` completes. It is undefined at the end of the file. */
  records(chunk: string | undefined): readonly JsonTextWithLine[] {
    this.#unparsedText += chunk ?? '';
    const text = this.#unparsedText;
    if (chunk !== undefined && text.length < this.#minRescanLength) return [];
    const records: JsonTextWithLine[] = [];
    let done = 0;
    for (
      let at = indexOfPattern(NEXT_TOKEN, text, 0);
      at !== INCOMPLETE_VALUE;
      at = indexOfPattern(NEXT_TOKEN, text, done)
    ) {
      this.#line += countLines(text, done, at);
      done = at;
      const isRecord = this.#startsRecordAt(text, at);
      const end = isRecord ? valueEnd(text, at, this.#line) : at + 1;
      if (end === INCOMPLETE_VALUE) break;
      if (isRecord) records.push({ text: text.slice(at, end), line: this.#line });
      this.#line += countLines(text, at, end);
      done = end;
    }
    this.#unparsedText = text.slice(done);
    this.#minRescanLength = Math.min(2 * this.#unparsedText.length, MAX_RECORD_CHARACTERS);
    if (this.#unparsedText.length > MAX_RECORD_CHARACTERS)
      throw new ImportError(
        `the object exceeds the limit of ${MAX_RECORD_CHARACTERS} characters, or is not closed`,
        this.#line,
      );
    if (chunk === undefined && this.#unparsedText.startsWith('{'))
      throw new ImportError('the object that starts here is not closed', this.#line);
    if (chunk === undefined && this.#scanState === 'array')
      throw new ImportError('the file ends before its array is closed', this.#line);
    return records;
  }

  /** Returns true at the start of a record, and false at a bracket of the top-level array. */
  #startsRecordAt(text: string, at: number): boolean {
    const character = text[at];
    const place = this.#scanState;
    if (character === '[' && place === 'start') this.#scanState = 'array';
    else if (character === ']' && place === 'array') this.#scanState = 'after array';
    else if (character !== '{' || place === 'after array') {
      const expected = place === 'after array' ? 'the end of the file' : 'a JSON object for each row';
      throw new ImportError(`expected ${expected}, but found ${quoteForMessage(text.slice(at, at + 30))}`, this.#line);
    } else if (place === 'start') this.#scanState = 'objects';
    return character === '{';
  }
}

/** Returns the records of a file that consists of one object, which may be a wrapper such as `{"count": 2, "items": […]}`. */
function recordsInWrapperObject(
  object: JsonTextWithLine,
  { settings, notes }: ReadContext,
): readonly JsonTextWithLine[] {
  const members = membersOf(object);
  const { records: wanted } = settings;
  const arrays = members.filter(([name, value]) => (wanted === undefined ? /^\[\s*\{/.test(value) : name === wanted));
  const [chosen] = arrays;
  if (chosen === undefined) {
    if (wanted !== undefined) throw new ImportError(`the top-level object has no member ${quoteForMessage(wanted)}`);
    notes.add('The file holds a single object, which became one row.');
    return [object];
  }
  const asOneRow = `import the object as one row with ${settings.option('format', 'jsonl')}`;
  if (arrays.length > 1) {
    const names = arrays.map(([name]) => quoteForMessage(name)).join(', ');
    throw new ImportError(
      `the file has several arrays of records (${names}); choose one with ${settings.option('records')}, or ${asOneRow}`,
    );
  }
  const [name, value, at] = chosen;
  if (wanted === undefined)
    notes.add(`The rows are those of the member ${quoteForMessage(name)}. You can instead ${asOneRow}.`);
  const splitter = new RecordSplitter(object.line + countLines(object.text, 0, at));
  return [...splitter.records(value), ...splitter.records(undefined)];
}

export async function* jsonRows(reading: ReadContext, format: 'json' | 'jsonl'): Batches {
  const positions = new Map<string, number>();
  const rowOf = (record: JsonTextWithLine): Row => {
    const { line } = record;
    const cells: Row['cells'] = [];
    for (const [name, value] of membersOf(record)) {
      if (!positions.has(name)) positions.set(name, reading.names.push(name) - 1);
      if (positions.size > MAX_COLUMNS)
        throw new ImportError(`the records have more than ${MAX_COLUMNS} different keys`, line);
      const position = positions.get(name) as number;
      if (cells[position] !== undefined)
        throw new ImportError(`the record has the key ${quoteForMessage(name)} twice`, line);
      cells[position] = cellOf(value, line);
    }
    return { line, cells };
  };
  const splitter = new RecordSplitter(1);
  // The first record is held back until it is known not to be the only one.
  let held: readonly JsonTextWithLine[] = [];
  let count = 0;
  for await (const chunk of textChunks(reading)) {
    const records = splitter.records(chunk);
    count += records.length;
    held = held.concat(records);
    if (count < 2) continue;
    yield held.map(rowOf);
    held = [];
  }
  const last = splitter.records(undefined);
  held = held.concat(last);
  const isSingle = format === 'json' && count + last.length === 1 && !splitter.isArray;
  yield (isSingle ? recordsInWrapperObject(held[0] as JsonTextWithLine, reading) : held).map(rowOf);
}
