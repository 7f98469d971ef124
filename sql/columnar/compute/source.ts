/**
 * The inputs of the loops that columnar queries are compiled to: the blocks of a columnar replica, or rows that the
 * query computed earlier.
 */

import { assert, lowerBound } from '../../../base/index.ts';
import type { ColumnInfo, TimeZone } from '../../../engine/index.ts';
import type { PhysicalScan } from '../../planning/plan/physical-plan.ts';
import { numberEncodingOf, toNumber } from '../storage/number-form.ts';
import type { NumbersSummary } from '../storage/part-summary.ts';
import type { BlockView, TableView } from '../storage/table-view.ts';
import { type ColumnReader, IDS_PER_BLOCK, valuesReader } from './column-reader.ts';
import { type Form, storedEncodingOf, Unsupported } from './form.ts';
import { documentReader } from './json/documents.ts';
import type { KernelColumns, KernelWriter } from './kernel.ts';
import type { ColumnShape, NumberColumn } from './number-rows.ts';
import type { RuntimeFilter } from './runtime-filter.ts';
import type { Columns } from './term.ts';
import { lazyColumn } from './terms/term-code.ts';
import { textReader } from './text/text-column.ts';
import { wideNumberReader } from './wide/wide-pool.ts';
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

/* ------------------------------------------------------------------ rows of numbers */

export interface ComputedRows {
  readonly count: number;
  readonly shapes: readonly ColumnShape[];
  readonly columns: readonly NumberColumn[];
}

export class RowsSource implements Source {
  readonly #rows: ComputedRows;

  constructor(rows: ComputedRows) {
    assert(
      rows.columns.every(({ length }) => length >= rows.count),
      'each column has a value for each row',
    );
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
      lazyColumn(writer, shape, () => {
        writer.addPrologueLineOnce(`c${c}`, `const c${c} = C[${c}];`);
        return `c${c}[i]`;
      }),
    );
  }
}

/* ------------------------------------------------------------------ columnar replicas */

type BlockArrays = Pick<Chunk, 'columns' | 'base' | 'layout'>;

/** An empty chunk gives the query a chance to pause. */
const NO_ROWS: Chunk = { from: 0, to: 0, rows: undefined, columns: [], base: 0, layout: '' };

export class ColumnSource implements Source {
  readonly #blocks: readonly BlockView[];
  readonly #columns: readonly ColumnReader[];
  readonly #filter: ZoneMapFilter;
  readonly #runtimeFilter: RuntimeFilter;
  /** The numbers of the blocks, in the order in which they are read. */
  #blockReadOrder: readonly number[];

  constructor(
    plan: PhysicalScan,
    view: TableView,
    filter: ZoneMapFilter,
    runtimeFilter: RuntimeFilter,
    zone: TimeZone,
  ) {
    this.#blocks = view.blocks;
    this.#blockReadOrder = [...view.blocks.keys()];
    this.#filter = filter;
    this.#runtimeFilter = runtimeFilter;
    this.#columns = plan.offsets.map((offset) => {
      const column = plan.table.columns[offset];
      return column === undefined ? rowIdColumnReader(view) : scannedColumn(column, view, zone);
    });
  }

  /** Makes the scan read the last block first. */
  readBackwards(): void {
    this.#blockReadOrder = this.#blockReadOrder.toReversed();
  }

  /** Makes the scan begin with these blocks. */
  prioritizeBlocks(numbers: readonly number[]): void {
    this.#blockReadOrder = [...new Set([...numbers, ...this.#blockReadOrder])];
  }

  *chunks(): Generator<Chunk> {
    for (const number of this.#blockReadOrder) {
      const block = this.#blocks[number]!;
      const ranges = this.#filter.rangesIn(block);
      if (ranges.length === 0) continue;
      const { rowTest } = block;
      const visible = rowTest === undefined ? block.rows : rowTest.candidates();
      if (visible?.length === 0) continue;
      let shared: BlockArrays | undefined;
      for (const { from, to } of ranges) {
        const present = visible?.subarray(lowerBound(visible, from), lowerBound(visible, to));
        let rows = this.#runtimeFilter.select(block, from, to, present);
        if (rowTest !== undefined && rows?.length !== 0) rows = rowTest.passing(from, to, rows);
        // The other columns of a block are read only if one of its rows passes the filter.
        if (rows?.length === 0) {
          yield NO_ROWS;
          continue;
        }
        assert(rows === undefined || (rows[0]! >= from && rows.at(-1)! < to), 'filters select rows within their range');
        shared ??= this.#arraysOf(block, number);
        yield rows === undefined ? { from, to, rows, ...shared } : { from: 0, to: rows.length, rows, ...shared };
      }
    }
  }

  #arraysOf(block: BlockView, number: number): BlockArrays {
    const found = this.#columns.map((column) => column.inBlock(block));
    const columns = found.flatMap(({ values, nulls }) => [values, nulls]);
    return { columns, base: number * IDS_PER_BLOCK, layout: found.map(({ loading }) => loading).join(',') };
  }

  columns(writer: KernelWriter, layout: string): Columns {
    const loadings = layout.split(',');
    const array = (at: number): string => {
      writer.addPrologueLineOnce(`c${at}`, `const c${at} = C[${at}];`);
      return `c${at}`;
    };
    return this.#columns.map((column, c) => {
      const arrays = { values: () => array(2 * c), nulls: () => array(2 * c + 1) };
      return lazyColumn(writer, column.shape, () => column.load(writer, loadings[c]!, arrays));
    });
  }
}

function scannedColumn(column: ColumnInfo, view: TableView, zone: TimeZone): ColumnReader {
  const parts = view.blocks.map((block) => block.summary(column.id));
  const present = parts.filter((part) => part !== undefined);
  const isMissing = present.length < parts.length;
  const missing = isMissing ? (column.originDefault ?? null) : undefined;
  const numbers = present.filter((part) => part.kind === 'numbers');
  const [stored, form] = [numberEncodingOf(column.type), storedEncodingOf(column.type, zone)];
  const missingNumber = missing === undefined || missing === null ? Number.NaN : stored && toNumber(stored, missing);
  if (form !== undefined && missingNumber !== undefined && numbers.length === present.length)
    return numericColumnReader(column, form, numbers, isMissing ? missingNumber : undefined);
  // Limbs cannot be converted to the session's time zone.
  const wide = form?.kind === 'instant' ? undefined : wideNumberReader(column, view.blocks);
  return (
    wide ??
    textReader(column, view.blocks) ??
    documentReader(column, view.blocks) ??
    valuesReader(column, view.blocks, zone)
  );
}

/** `missing` is the value in the blocks that lack the column, if there are any. */
function numericColumnReader(
  column: ColumnInfo,
  form: Form,
  parts: readonly NumbersSummary[],
  missing: number | undefined,
): ColumnReader {
  const known = missing === undefined || Number.isNaN(missing) ? [] : [missing];
  return {
    shape: {
      form,
      nullable: Number.isNaN(missing) || parts.some(({ hasNulls }) => hasNulls),
      least: Math.min(...parts.map(({ least }) => least), ...known),
      greatest: Math.max(...parts.map(({ greatest }) => greatest), ...known),
    },
    inBlock: (block) => {
      const part = block.part(column.id);
      if (part?.kind !== 'numbers') return { loading: 'missing' };
      const { values, nulls } = part;
      return { loading: `${values.constructor.name}${nulls === undefined ? '' : ' or null'}`, values, nulls };
    },
    load: (writer, loading, { values, nulls }) => {
      if (loading === 'missing') return writer.constant(column, 'missing', () => missing);
      return loading.endsWith('null') ? `(${nulls()}[i] === 1 ? NaN : ${values()}[i])` : `${values()}[i]`;
    },
  };
}

/** Returns the column of hidden row ids. */
function rowIdColumnReader({ blocks }: TableView): ColumnReader {
  if (blocks.some((block) => block.hasWideHandles?.())) throw new Unsupported('the row id is not a safe integer');
  const bounds = { least: -Number.MAX_SAFE_INTEGER, greatest: Number.MAX_SAFE_INTEGER };
  return {
    shape: { form: { kind: 'int' }, nullable: false, ...bounds },
    inBlock: (block) => ({ loading: 'handles', values: rowIdsInBlock(block) }),
    load: (_writer, _loading, { values }) => `${values()}[i]`,
  };
}

function rowIdsInBlock(block: BlockView): Float64Array {
  const handles = new Float64Array(block.length);
  for (let row = 0; row < handles.length; row++) handles[row] = block.handles(row) as number;
  return handles;
}
