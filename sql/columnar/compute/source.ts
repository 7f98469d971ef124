/**
 * The inputs of the loops that columnar queries are compiled to: the blocks of a columnar replica, or rows that the
 * query computed earlier.
 */

import { lowerBound } from '../../../base/index.ts';
import {
  type ColumnInfo,
  type DateTime,
  type Datum,
  type FieldType,
  type TimeZone,
  timestampFromUtc,
} from '../../../engine/index.ts';
import {
  type BlockView,
  type ColumnPart,
  fromNumber,
  type NumbersSummary,
  numberFormOf,
  type TableView,
} from '../../../tikv-lite/index.ts';
import type { PhysicalScan } from '../../plan/physical-plan.ts';
import { type Form, formOf, NO_PLACE, type Places, Unfit, unboxTo } from './form.ts';
import type { KernelColumns, KernelWriter } from './kernel.ts';
import type { ColumnShape, NumberColumn } from './number-rows.ts';
import type { RuntimeFilter } from './runtime-filter.ts';
import type { Columns, Term } from './term.ts';
import { searchTexts } from './text-search.ts';
import type { ZoneMapFilter } from './zone-map-filter.ts';

/** The rows that one call of a loop processes. */
export interface Chunk {
  readonly from: number;
  readonly to: number;
  readonly rows: Int32Array | undefined;
  readonly columns: KernelColumns;
  /** The position of row 0 among all rows of the source. */
  readonly base: number;
  /** Chunks of one layout are read by the same loop. */
  readonly layout: string;
}

export interface Source {
  chunks(): Iterable<Chunk>;
  /** Returns the column loaders for a loop over chunks of this layout. */
  columns(writer: KernelWriter, layout: string): Columns;
}

const CHUNK_ROWS = 65_536;

/** Returns a loader that generates the load once, at the column's first use. */
function loaded(writer: KernelWriter, shape: ColumnShape, load: () => string): () => Term {
  let term: Term | undefined;
  return () => {
    term ??= { ...shape, code: writer.bind(load()) };
    return term;
  };
}

/* ------------------------------------------------------------------ rows of numbers */

export interface ComputedRows {
  readonly count: number;
  readonly shapes: readonly ColumnShape[];
  readonly columns: readonly NumberColumn[];
}

export class RowsSource implements Source {
  readonly #rows: ComputedRows;

  constructor(rows: ComputedRows) {
    this.#rows = rows;
  }

  *chunks(): Generator<Chunk> {
    const { count, columns } = this.#rows;
    for (let from = 0; from < count; from += CHUNK_ROWS) {
      yield { from, to: Math.min(from + CHUNK_ROWS, count), rows: undefined, columns, base: 0, layout: '' };
    }
  }

  columns(writer: KernelWriter): Columns {
    return this.#rows.shapes.map((shape, c) =>
      loaded(writer, shape, () => {
        writer.headOnce(`c${c}`, `const c${c} = C[${c}];`);
        return `c${c}[i]`;
      }),
    );
  }
}

/* ------------------------------------------------------------------ columnar replicas */

/** How a column of one block is read. A chunk's layout lists this for each column. */
type Loading = 'numbers' | 'numbers or null' | 'places' | 'rows' | 'rows or null' | 'missing';
const LETTERS: readonly Loading[] = ['numbers', 'numbers or null', 'places', 'rows', 'rows or null', 'missing'];

interface BlockColumn {
  readonly loading: Loading;
  readonly values: Int32Array | Float64Array | undefined;
  readonly nulls: Uint8Array | undefined;
}

interface ScannedColumn {
  readonly shape: ColumnShape;
  /** The value for blocks that are older than the column. */
  readonly missing: number;
  /** Converts a TIMESTAMP from UTC to the session's time zone. */
  readonly convert: ((number: number) => number) | undefined;
  inBlock(block: BlockView): BlockColumn;
}

const BLOCK_PLACES = 65_536;

export class ColumnSource implements Source {
  readonly #blocks: readonly BlockView[];
  readonly #columns: readonly ScannedColumn[];
  readonly #filter: ZoneMapFilter;
  readonly #runtimeFilter: RuntimeFilter;

  constructor(
    plan: PhysicalScan,
    view: TableView,
    filter: ZoneMapFilter,
    runtimeFilter: RuntimeFilter,
    zone: TimeZone,
  ) {
    this.#blocks = view.blocks;
    this.#filter = filter;
    this.#runtimeFilter = runtimeFilter;
    this.#columns = plan.offsets.map((offset) => {
      const column = plan.table.columns[offset];
      return column === undefined ? handleColumn(view) : scannedColumn(column, view, zone);
    });
  }

  *chunks(): Generator<Chunk> {
    for (const [number, block] of this.#blocks.entries()) {
      const ranges = this.#filter.rangesIn(block);
      if (ranges.length === 0) continue;
      const found = this.#columns.map((column) => column.inBlock(block));
      const layout = found.map(({ loading, values }) => {
        const width = loading.startsWith('numbers') && values instanceof Float64Array ? 'w' : '';
        return LETTERS.indexOf(loading) + width;
      });
      const columns = found.flatMap(({ values, nulls }) => [values, nulls]);
      const shared = { columns, base: number * BLOCK_PLACES, layout: layout.join(' ') };
      for (const { from, to } of ranges) {
        const present = block.rows?.subarray(lowerBound(block.rows, from), lowerBound(block.rows, to));
        const rows = this.#runtimeFilter.select(block, from, to, present);
        yield rows === undefined ? { from, to, rows, ...shared } : { from: 0, to: rows.length, rows, ...shared };
      }
    }
  }

  columns(writer: KernelWriter, layout: string): Columns {
    const letters = layout.split(' ');
    return this.#columns.map((column, c) => {
      const loading = LETTERS[Number.parseInt(letters[c]!, 10)]!;
      return loaded(writer, column.shape, () => this.#load(writer, column, c, loading));
    });
  }

  #load(writer: KernelWriter, column: ScannedColumn, c: number, loading: Loading): string {
    const code = loadCode(writer, column, c, loading);
    if (column.convert === undefined || loading === 'missing') return code;
    const convert = writer.constant(column, 'zone', () => column.convert);
    return `${convert}(${code})`;
  }
}

function loadCode(writer: KernelWriter, column: ScannedColumn, c: number, loading: Loading): string {
  const [values, nulls] = [`c${2 * c}`, `c${2 * c + 1}`];
  const use = (name: string): void => writer.headOnce(name, `const ${name} = C[${name.slice(1)}];`);
  switch (loading) {
    case 'numbers':
    case 'places':
      use(values);
      return `${values}[i]`;
    case 'numbers or null':
      use(values);
      use(nulls);
      return `(${nulls}[i] === 1 ? NaN : ${values}[i])`;
    case 'rows':
      return 'base + i';
    case 'rows or null':
      use(nulls);
      return `(${nulls}[i] === 1 ? ${NO_PLACE} : base + i)`;
    case 'missing':
      return writer.constant(column, 'missing', () => column.missing);
  }
}

function partsOf(view: TableView, column: ColumnInfo): readonly (ColumnPart | undefined)[] {
  return view.blocks.map((block) => block.part(column.id));
}

function scannedColumn(column: ColumnInfo, view: TableView, zone: TimeZone): ScannedColumn {
  const parts = view.blocks.map((block) => block.summary(column.id));
  const present = parts.filter((part) => part !== undefined);
  const isMissing = present.length < parts.length;
  const missing = isMissing ? (column.originDefault ?? null) : undefined;
  const numbers = present.filter((part) => part.kind === 'numbers');
  const hasNumbers = numberFormOf(column.type) !== undefined;
  if (hasNumbers && numbers.length === present.length) return numbersColumn(column, numbers, missing, zone);
  const [dictionary, ...others] = new Set(present.map((part) => (part.kind === 'codes' ? part.dictionary : undefined)));
  if (dictionary === undefined || others.length > 0) return rowsColumn(column, view, zone);
  const place = missing === undefined || missing === null ? NO_PLACE : dictionary.codeOf(missing as string);
  if (place === undefined) return rowsColumn(column, view, zone);
  const { texts } = dictionary;
  const values: Places = { size: texts.length, at: (at) => texts[at]! };
  return {
    shape: { form: { kind: 'place', values }, nullable: true, least: NO_PLACE, greatest: texts.length },
    missing: place,
    convert: undefined,
    inBlock: (block) => {
      const part = block.part(column.id);
      if (part?.kind !== 'codes') return { loading: 'missing', values: undefined, nulls: undefined };
      return { loading: 'places', values: part.codes, nulls: undefined };
    },
  };
}

function numbersColumn(
  column: ColumnInfo,
  parts: readonly NumbersSummary[],
  missing: Datum | undefined,
  zone: TimeZone,
): ScannedColumn {
  const form = formOf(column.type, () => {
    throw new Unfit('the column has no numeric encoding');
  });
  const isLocal = column.type.name === 'timestamp';
  const local = (value: Datum): Datum =>
    value === null || !isLocal ? value : timestampFromUtc(value as DateTime, zone);
  const missingNumber = missing === undefined ? Number.NaN : unboxTo(form)(local(missing));
  const known = missing === undefined || missing === null ? [] : [missingNumber];
  return {
    shape: {
      form,
      nullable: missing === null || parts.some(({ hasNulls }) => hasNulls),
      least: isLocal ? Number.NEGATIVE_INFINITY : Math.min(...parts.map(({ least }) => least), ...known),
      greatest: isLocal ? Number.POSITIVE_INFINITY : Math.max(...parts.map(({ greatest }) => greatest), ...known),
    },
    missing: missingNumber,
    convert: isLocal ? zoneShift(form, zone) : undefined,
    inBlock: (block) => {
      const part = block.part(column.id);
      if (part?.kind !== 'numbers') return { loading: 'missing', values: undefined, nulls: undefined };
      const { values, nulls } = part;
      return { loading: nulls === undefined ? 'numbers' : 'numbers or null', values, nulls };
    },
  };
}

/** Caches the last conversion, because consecutive rows often have the same value. */
function zoneShift(form: Form, zone: TimeZone): (number: number) => number {
  if (form.kind !== 'datetime') throw new Unfit('the TIMESTAMP column has no numeric encoding');
  const toValue = fromNumber(form);
  const numberOf = unboxTo(form);
  let [last, shifted] = [Number.NaN, Number.NaN];
  return (number) => {
    if (number === last) return shifted;
    if (Number.isNaN(number)) return number;
    last = number;
    shifted = numberOf(timestampFromUtc(toValue(number) as DateTime, zone));
    return shifted;
  };
}

/** Returns a column that is decoded lazily. Loops refer to each value by the position of its row. */
function rowsColumn(column: ColumnInfo, view: TableView, zone: TimeZone): ScannedColumn {
  const { blocks } = view;
  const parts = partsOf(view, column);
  const missing = column.originDefault ?? null;
  const isLocal = column.type.name === 'timestamp';
  const values: Places = {
    size: Number.POSITIVE_INFINITY,
    at: (place) => {
      const number = Math.floor(place / BLOCK_PLACES);
      const part = parts[number];
      const value = part === undefined ? missing : valueIn(part, place - number * BLOCK_PLACES);
      return isLocal && value !== null ? timestampFromUtc(value as DateTime, zone) : value;
    },
    search: (pattern) => {
      const found = new Map<number, Uint8Array | undefined>();
      let [last, answers] = [-1, undefined as Uint8Array | undefined];
      return (place) => {
        const number = Math.floor(place / BLOCK_PLACES);
        if (number !== last) {
          if (!found.has(number)) found.set(number, searchTexts(parts[number], blocks[number]?.length ?? 0, pattern));
          [last, answers] = [number, found.get(number)];
        }
        return answers === undefined ? 0 : answers[place - number * BLOCK_PLACES]!;
      };
    },
  };
  const nullsOf = new Map<BlockView, Uint8Array | undefined>();
  for (const [at, block] of blocks.entries()) nullsOf.set(block, nullsIn(parts[at], block.length, missing));
  return {
    shape: { form: { kind: 'place', values }, nullable: true, least: NO_PLACE, greatest: blocks.length * BLOCK_PLACES },
    missing: Number.NaN,
    convert: undefined,
    inBlock: (block) => {
      const nulls = nullsOf.get(block);
      return { loading: nulls === undefined ? 'rows' : 'rows or null', values: undefined, nulls };
    },
  };
}

function valueIn(part: ColumnPart, row: number): Datum {
  switch (part.kind) {
    case 'values':
      return part.values[row]!;
    case 'codes':
      return part.codes[row]! < 0 ? null : part.dictionary.texts[part.codes[row]!]!;
    case 'texts':
      if (part.nulls?.[row] === 1) return null;
      return part.bytes.toString(part.isAscii ? 'latin1' : 'utf8', part.ends[row], part.ends[row + 1]);
    case 'numbers':
      return part.nulls?.[row] === 1 ? null : fromNumber(part.form)(part.values[row]!);
  }
}

function nullsIn(part: ColumnPart | undefined, length: number, missing: Datum): Uint8Array | undefined {
  if (part === undefined) return missing === null ? new Uint8Array(length).fill(1) : undefined;
  if (part.kind === 'texts' || part.kind === 'numbers') return part.nulls;
  const nulls = new Uint8Array(length);
  let hasAny = false;
  for (let row = 0; row < length; row++) {
    if (part.kind === 'values' ? part.values[row] !== null : part.codes[row]! >= 0) continue;
    nulls[row] = 1;
    hasAny = true;
  }
  return hasAny ? nulls : undefined;
}

/** Returns the column of hidden row ids. */
function handleColumn({ blocks }: TableView): ScannedColumn {
  const handles = new Map(blocks.map((block) => [block, handlesIn(block)]));
  const bounds = { least: -Number.MAX_SAFE_INTEGER, greatest: Number.MAX_SAFE_INTEGER };
  return {
    shape: { form: { kind: 'int' }, nullable: false, ...bounds },
    missing: Number.NaN,
    convert: undefined,
    inBlock: (block) => ({ loading: 'numbers', values: handles.get(block), nulls: undefined }),
  };
}

function handlesIn(block: BlockView): Float64Array {
  const handles = new Float64Array(block.length);
  for (let place = 0; place < handles.length; place++) {
    const handle = block.handles(place);
    if (typeof handle !== 'number') throw new Unfit('the row id is not a safe integer');
    handles[place] = handle;
  }
  return handles;
}

export function typesOf(plan: { readonly columns: readonly { readonly type: FieldType }[] }): readonly FieldType[] {
  return plan.columns.map(({ type }) => type);
}
