/**
 * Imports a file whose column types must be inferred. Loading starts with the types of a sample, and every later row is profiled before
 * it is sent. If one changes the plan, the load is abandoned, the rest of the file is profiled, and the load starts again. The result
 * is therefore the same as if the whole file had been examined first, and most files are read only once.
 */

import { withResource } from '../base/index.ts';
import type { ImportFormat, ImportProgress, ImportResult } from './api.ts';
import { cellConverter } from './columns/column-type.ts';
import { type ImportColumnPlan, planImportColumns } from './columns/plan.ts';
import { ColumnProfile } from './columns/profile.ts';
import { rowsOf } from './formats/detect.ts';
import { SAMPLE_CHARACTERS } from './limits.ts';
import {
  type Batches,
  DEFAULT_NULLS,
  ImportError,
  isFreeText,
  newReadContext,
  type ReadContext,
  type Row,
  textOf,
} from './reading.ts';
import type { TargetTable } from './target.ts';

type RowFormat = Exclude<ImportFormat, 'parquet'>;
export type RowImportResult = Omit<ImportResult, 'database' | 'table' | 'format'>;

const CHARACTERS_TO_ESCAPE = /[\\\t\n]/;

class PlanChanged extends Error {}

/** One pass over the rows, which profiles them as they are read. */
class ProfilingPass {
  readonly reading: ReadContext;
  readonly profiles: ColumnProfile[];
  rowCount = 0;
  /** The size of the values that have been read. */
  characters = 0;
  readonly #batches: Batches;
  readonly #nullMarkers: readonly string[];

  /** A second pass continues the profiles of the first, so it also notices if the file has changed. */
  constructor(reading: ReadContext, format: RowFormat, profiles: ColumnProfile[] = []) {
    this.reading = reading;
    this.profiles = profiles;
    this.#batches = rowsOf(reading, format);
    this.#nullMarkers = reading.settings.null ?? DEFAULT_NULLS;
  }

  /** Returns undefined at the end of the file. */
  async next(phase: ImportProgress['phase']): Promise<readonly Row[] | undefined> {
    const { value: rows } = await this.#batches.next();
    if (rows === undefined) return undefined;
    const { settings, names, share } = this.reading;
    this.#growColumnCount(names.length);
    for (const row of rows) this.#profileRow(row);
    this.rowCount += rows.length;
    settings.onProgress?.({ phase, share });
    return rows;
  }

  #growColumnCount(width: number): void {
    while (this.profiles.length < width) this.profiles.push(new ColumnProfile(this.reading.settings));
  }

  #profileRow({ line, cells }: Row): void {
    this.#growColumnCount(cells.length);
    this.characters += cells.length + 1;
    for (let at = 0; at < cells.length; at++) {
      const cell = cells[at];
      if (cell === undefined || cell === null) continue;
      const text = textOf(cell);
      this.characters += text.length;
      // An empty string of JSON, or one in the quotes of CSV, is a value, unless the user says otherwise.
      const mayBeNull = isFreeText(cell) || this.#nullMarkers !== DEFAULT_NULLS;
      if (mayBeNull && this.#nullMarkers.includes(text)) cells[at] = null;
      else (this.profiles[at] as ColumnProfile).add(cell, line);
    }
  }

  async close(): Promise<void> {
    await this.#batches.return();
  }
}

/** Returns the function that encodes rows in the default format of LOAD DATA. */
function encoder(
  { columns }: ImportColumnPlan,
  { profiles, reading }: ProfilingPass,
): (rows: readonly Row[]) => Buffer {
  const fields = columns.map(({ position, conversion }, at) => ({
    position,
    convert: cellConverter(conversion, profiles[position] as ColumnProfile, reading.settings),
    end: at === columns.length - 1 ? '\n' : '\t',
  }));
  return (rows) => {
    let lines = '';
    for (const { cells } of rows) {
      for (const { position, convert, end } of fields) {
        const cell = cells[position];
        const text = cell === undefined || cell === null ? null : convert(cell);
        lines +=
          (text === null ? '\\N' : CHARACTERS_TO_ESCAPE.test(text) ? text.replace(/[\\\t\n]/g, '\\$&') : text) + end;
      }
    }
    return Buffer.from(lines);
  };
}

export class RowImport {
  readonly #target: TargetTable;
  readonly #format: RowFormat;
  readonly #firstPass: ProfilingPass;

  constructor(reading: ReadContext, format: RowFormat, target: TargetTable) {
    this.#target = target;
    this.#format = format;
    this.#firstPass = new ProfilingPass(reading, format);
  }

  async run(): Promise<RowImportResult> {
    return withResource(this.#firstPass, async (first) => {
      const isDry = first.reading.settings.dryRun === true;
      const warnings = isDry ? undefined : await this.#loadWithSampleTypes();
      while ((await first.next('analyzing')) !== undefined);
      // An empty result in JSON names no columns.
      if (first.profiles.length === 0 && first.rowCount === 0 && first.reading.existing !== undefined)
        return { rowCount: 0, columns: [], notes: [] };
      const plan = planImportColumns(first.reading, first.profiles);
      const later = isDry ? [] : (warnings ?? (await this.#reloadWithPlan(plan)));
      const { detected, notes } = first.reading;
      const columns = plan.columns.map(({ name, type }) => ({ name, type }));
      return { rowCount: first.rowCount, columns, ...detected, notes: [...notes, ...plan.notes, ...later] };
    });
  }

  /** Returns undefined while the rows so far are ambiguous or do not fit. */
  #currentPlan(): ImportColumnPlan | undefined {
    try {
      return planImportColumns(this.#firstPass.reading, this.#firstPass.profiles);
    } catch (error) {
      if (error instanceof ImportError) return undefined;
      throw error;
    }
  }

  /** Returns the server's warnings, or undefined if nothing was loaded because the sample does not determine the plan. */
  async #loadWithSampleTypes(): Promise<readonly string[] | undefined> {
    const scan = this.#firstPass;
    const sample: (readonly Row[])[] = [];
    while (scan.characters < SAMPLE_CHARACTERS) {
      const rows = await scan.next('loading');
      if (rows === undefined) break;
      if (rows.length > 0) sample.push(rows);
    }
    const plan = this.#currentPlan();
    try {
      return plan && (await this.#load(plan, scan, sample));
    } catch (error) {
      if (error instanceof PlanChanged) return undefined;
      throw error;
    }
  }

  async #reloadWithPlan(plan: ImportColumnPlan): Promise<readonly string[]> {
    const { reading, profiles } = this.#firstPass;
    const scan = new ProfilingPass(newReadContext(reading, reading.settings), this.#format, profiles);
    try {
      return await withResource(scan, () => this.#load(plan, scan, []));
    } catch (error) {
      throw error instanceof PlanChanged ? new ImportError('the file changed while it was being read') : error;
    }
  }

  async #load(plan: ImportColumnPlan, scan: ProfilingPass, sample: (readonly Row[])[]): Promise<readonly string[]> {
    try {
      return (await this.#target.load(plan.columns, { kind: 'text' }, this.#encodedBatches(plan, scan, sample)))
        .warnings;
    } catch (error) {
      throw await this.#errorWithLineNumber(error);
    }
  }

  async *#encodedBatches(
    plan: ImportColumnPlan,
    scan: ProfilingPass,
    sample: (readonly Row[])[],
  ): AsyncGenerator<Buffer> {
    const encode = encoder(plan, scan);
    const planned = JSON.stringify(plan.columns);
    for (const rows of sample.splice(0)) yield encode(rows);
    for (let rows = await scan.next('loading'); rows !== undefined; rows = await scan.next('loading')) {
      if (JSON.stringify(this.#currentPlan()?.columns) !== planned) throw new PlanChanged();
      yield encode(rows);
    }
  }

  /** Replaces the row number in an error of the server with the line of the file. */
  async #errorWithLineNumber(error: unknown): Promise<unknown> {
    const [, message, row] =
      /^(.*) at row (\d+)$/s.exec((error as { readonly sqlMessage?: string }).sqlMessage ?? '') ?? [];
    if (message === undefined) return error;
    const { reading } = this.#firstPass;
    let rest = Number(row) - 1;
    for await (const rows of rowsOf(newReadContext(reading, reading.settings), this.#format)) {
      if (rest < rows.length) return new ImportError(message, rows[rest]?.line);
      rest -= rows.length;
    }
    return error;
  }
}
