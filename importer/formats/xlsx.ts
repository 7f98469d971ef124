/** Reads one sheet of an Office Open XML workbook (ECMA-376). A formula yields the result that was saved with it. */

import { posix } from 'node:path';
import {
  MAX_CELL_CHARACTERS,
  MAX_COLUMNS,
  MAX_SHARED_STRINGS_BYTES,
  MAX_SHEET_BYTES,
  MAX_WORKBOOK_BYTES,
} from '../limits.ts';
import { type Batches, type Cell, ImportError, quoteForMessage, type ReadContext, type Row } from '../reading.ts';
import { isoDateCell, type NumberFormat, numberCell, numberFormat } from './xlsx-numbers.ts';
import { type Attributes, type XmlHandler, ZippedXml } from './zipped-xml.ts';

const USUAL_WORKBOOK_PATH = 'xl/workbook.xml';
/** The number of sheets, and of chunks in each, that are searched for a table. */
const MAX_TABLE_SEARCH_SHEETS = 20;
const MAX_TABLE_SEARCH_CHUNKS = 16;

interface Sheet {
  readonly name: string;
  readonly path: string;
  readonly isHidden: boolean;
}

interface Workbook {
  readonly zip: ZippedXml;
  readonly sheets: readonly Sheet[];
  readonly strings: readonly string[];
  /** By style number. */
  readonly formats: readonly NumberFormat[];
  readonly dateSystem: 1900 | 1904;
}

/** Collects the text of a string, which may consist of several runs. Phonetic readings are left out. */
class RichText {
  #text = '';
  #isPhonetic = false;

  open(name: string): void {
    if (name === 'rPh') this.#isPhonetic = true;
  }

  close(name: string, text: string): void {
    if (name === 'rPh') this.#isPhonetic = false;
    if (name === 't' && !this.#isPhonetic) this.#text += text;
    // An escape takes seven characters.
    if (this.#text.length > 7 * MAX_CELL_CHARACTERS)
      throw new ImportError(`a cell exceeds the limit of ${MAX_CELL_CHARACTERS} characters`);
  }

  take(): string {
    const text = unescaped(this.#text);
    this.#text = '';
    return text;
  }
}

function unescaped(text: string): string {
  return text.replace(/_x([\da-f]{4})_/gi, (_, code: string) => String.fromCharCode(Number.parseInt(code, 16)));
}

async function readStrings(zip: ZippedXml, path: string | undefined): Promise<readonly string[]> {
  const strings: string[] = [];
  const rich = new RichText();
  const handler: XmlHandler = {
    open: (name) => rich.open(name),
    close: (name, text) => (name === 'si' ? strings.push(rich.take()) : rich.close(name, text)),
  };
  if (path !== undefined && zip.has(path)) await zip.read(path, handler, MAX_SHARED_STRINGS_BYTES);
  return strings;
}

async function readFormats(zip: ZippedXml, path: string | undefined): Promise<readonly NumberFormat[]> {
  const codes = new Map<number, NumberFormat>();
  const formats: NumberFormat[] = [];
  let section = '';
  const handler: XmlHandler = {
    open(name, { numFmtId = '0', formatCode }) {
      const id = Number(numFmtId);
      if (name === 'numFmts' || name === 'cellXfs') section = name;
      else if (name === 'numFmt' && section === 'numFmts') codes.set(id, numberFormat(id, formatCode));
      else if (name === 'xf' && section === 'cellXfs') formats.push(codes.get(id) ?? numberFormat(id, undefined));
    },
    close(name) {
      if (name === section) section = '';
    },
  };
  if (path !== undefined && zip.has(path)) await zip.read(path, handler);
  return formats;
}

interface Part {
  readonly type: string;
  readonly path: string;
}

/** Returns the parts that `source` refers to, by relationship id. The source '' is the archive itself. */
async function readRelationships(zip: ZippedXml, source: string): Promise<ReadonlyMap<string, Part>> {
  const folder = posix.dirname(source);
  const parts = new Map<string, Part>();
  await zip.read(posix.join(folder, '_rels', `${posix.basename(source)}.rels`), {
    open(name, { Id = '', Type = '', Target = '' }) {
      const path = Target.startsWith('/') ? Target.slice(1) : posix.join(folder, Target);
      if (name === 'Relationship') parts.set(Id, { type: posix.basename(Type), path });
    },
  });
  return parts;
}

function pathOfType(parts: ReadonlyMap<string, Part>, wanted: string): string | undefined {
  return [...parts.values()].find(({ type }) => type === wanted)?.path;
}

async function openWorkbook({ file }: ReadContext): Promise<Workbook> {
  if (file.sizeBytes > MAX_WORKBOOK_BYTES)
    throw new ImportError(`the workbook exceeds the limit of ${MAX_WORKBOOK_BYTES} bytes`);
  const bytes = await file.read(0, file.sizeBytes);
  const zip = await ZippedXml.open(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength));
  const root = zip.has('_rels/.rels') ? await readRelationships(zip, '') : new Map<string, Part>();
  const workbook = [pathOfType(root, 'officeDocument'), USUAL_WORKBOOK_PATH].find(
    (path) => path !== undefined && zip.has(path),
  );
  const parts = workbook?.endsWith('.xml') ? await readRelationships(zip, workbook) : new Map<string, Part>();
  // Documents of Word and PowerPoint have a main part, too.
  if (workbook === undefined || (workbook !== USUAL_WORKBOOK_PATH && pathOfType(parts, 'worksheet') === undefined))
    throw new ImportError('the file is a ZIP archive but no xlsx workbook; unpack it, or save it as xlsx or CSV');
  const sheets: Sheet[] = [];
  let dateSystem: Workbook['dateSystem'] = 1900;
  await zip.read(workbook, {
    open(element, { date1904, name = '', state = 'visible', ...others }) {
      if (element === 'workbookPr' && (date1904 === '1' || date1904 === 'true')) dateSystem = 1904;
      const part = parts.get(Object.entries(others).find(([key]) => key.endsWith(':id'))?.[1] ?? '');
      if (element === 'sheet' && part?.type === 'worksheet')
        sheets.push({ name, path: part.path, isHidden: state !== 'visible' });
    },
  });
  const strings = await readStrings(zip, pathOfType(parts, 'sharedStrings'));
  return { zip, sheets, strings, formats: await readFormats(zip, pathOfType(parts, 'styles')), dateSystem };
}

/** Returns the position of the column in a reference such as AB12. */
function columnOf(reference: string): number {
  let column = 0;
  for (const letter of /^[A-Z]*/.exec(reference)?.[0] ?? '') column = column * 26 + letter.charCodeAt(0) - 64;
  return column - 1;
}

function textCell(text: string | undefined): Cell | undefined {
  return text === undefined || text === '' ? text : { kind: 'text', text };
}

class SheetReader implements XmlHandler {
  /** The range of the first merged cells, and the number of the first hidden row. */
  merged: string | undefined;
  hiddenRow: number | undefined;
  readonly #workbook: Workbook;
  readonly #richText = new RichText();
  readonly #rows: Row[] = [];
  #row: Row = { line: 0, cells: [] };
  #column = -1;
  #attributes: Attributes = {};
  #value: string | undefined;
  #hasFormula = false;

  constructor(workbook: Workbook) {
    this.#workbook = workbook;
  }

  take(): readonly Row[] {
    return this.#rows.splice(0);
  }

  open(name: string, attributes: Attributes): void {
    const { r: reference, ref: range, hidden } = attributes;
    if (name === 'row') {
      const next = this.#row.line + 1;
      this.#row = { line: Number(reference ?? next), cells: [] };
      this.#column = -1;
      if (this.#row.line > next) this.#rows.push({ line: next, cells: [] });
      if (hidden === '1' || hidden === 'true') this.hiddenRow ??= this.#row.line;
    } else if (name === 'c') {
      this.#column = reference === undefined ? this.#column + 1 : columnOf(reference);
      this.#attributes = attributes;
      this.#value = undefined;
      this.#hasFormula = false;
    } else if (name === 'f') this.#hasFormula = true;
    else if (name === 'mergeCell') this.merged ??= range;
    else this.#richText.open(name);
  }

  close(name: string, text: string): void {
    if (name === 'v') this.#value = text;
    else if (name === 'is') this.#value = this.#richText.take();
    else if (name === 'row') this.#rows.push(this.#row);
    else if (name === 'c') this.#addCell();
    else this.#richText.close(name, text);
  }

  #addCell(): void {
    const { line, cells } = this.#row;
    const { t: type = 'n', s: style, r: reference = '' } = this.#attributes;
    const value = this.#value ?? '';
    if (this.#hasFormula && value === '' && (type !== 'str' || this.#value === undefined))
      throw new ImportError(
        `the formula in cell ${reference} has no saved result; open and save the workbook in a spreadsheet program`,
        line,
      );
    if (value === '') return;
    if (this.#column >= MAX_COLUMNS) throw new ImportError(`the sheet has more than ${MAX_COLUMNS} columns`, line);
    const cell = this.#cellOf(type, value, Number(style ?? 0));
    if (cell === undefined || this.#column < 0)
      throw new ImportError(`the workbook is damaged: cell ${reference} has the value ${quoteForMessage(value)}`, line);
    cells[this.#column] = cell;
  }

  #cellOf(type: string, value: string, style: number): Cell | undefined {
    const { strings, formats, dateSystem } = this.#workbook;
    if (type === 's') return textCell(strings[Number(value)]);
    if (type === 'b') return String(value === '1' || value === 'true');
    if (type === 'd') return isoDateCell(value);
    if (type === 'e') return value;
    if (type !== 'n') return textCell(type === 'str' ? unescaped(value) : value);
    if (!Number.isFinite(Number(value))) return undefined;
    // Programs other than Excel write integers that a double cannot hold.
    if (/^-?[1-9]\d{15,}$/.test(value)) return { kind: 'number', text: value };
    return numberCell(Number(value), formats[style], dateSystem);
  }
}

/** Returns the first visible sheet that has two rows with two values, or else the first that has any value. */
async function sheetWithTable(workbook: Workbook): Promise<Sheet | undefined> {
  const visible = workbook.sheets.filter(({ isHidden }) => !isHidden);
  if (visible.length < 2) return visible[0];
  let filled: Sheet | undefined;
  for (const sheet of visible.slice(0, MAX_TABLE_SEARCH_SHEETS)) {
    const reader = new SheetReader(workbook);
    let wideRows = 0;
    let chunks = 0;
    for await (const _share of workbook.zip.stream(sheet.path, reader, MAX_SHEET_BYTES)) {
      const widths = reader.take().map(({ cells }) => cells.filter((cell) => cell !== '').length);
      if (widths.some((width) => width > 0)) filled ??= sheet;
      wideRows += widths.filter((width) => width > 1).length;
      if (wideRows > 1) return sheet;
      if (++chunks === MAX_TABLE_SEARCH_CHUNKS) break;
    }
  }
  return filled ?? visible[0];
}

export async function* xlsxRows(reading: ReadContext): Batches {
  const { settings, notes } = reading;
  const workbook = await openWorkbook(reading);
  const { sheets, zip } = workbook;
  const wanted = settings.sheet?.toLowerCase();
  const sheet =
    wanted === undefined ? await sheetWithTable(workbook) : sheets.find(({ name }) => name.toLowerCase() === wanted);
  const others = sheets
    .filter((each) => each !== sheet)
    .map(({ name }) => quoteForMessage(name))
    .join(', ');
  if (sheet === undefined)
    throw new ImportError(`the sheet was not found; choose one of ${others} with ${settings.option('sheet')}`);
  if (wanted === undefined && others !== '')
    notes.add(
      `Only the sheet ${quoteForMessage(sheet.name)} was read. To read another (${others}), use ${settings.option('sheet')}.`,
    );
  reading.detected.sheet = sheet.name;
  const reader = new SheetReader(workbook);
  for await (const share of zip.stream(sheet.path, reader, MAX_SHEET_BYTES)) {
    settings.signal?.throwIfAborted();
    reading.share = share;
    yield reader.take();
  }
  if (reader.merged !== undefined)
    notes.add(`Of merged cells, such as ${quoteForMessage(reader.merged)}, only the first has the value.`);
  if (reader.hiddenRow !== undefined) notes.add(`Hidden rows, such as row ${reader.hiddenRow}, were read too.`);
}
