/** The probe phase of the hash join: matches one batch of the left side against the hash table of the right side. */

import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch, Vector } from '../vector/batch.ts';
import { gatherBatch, gatherValues, MAX_BATCH_ROWS, plainVector } from '../vector/row-store.ts';
import type { JoinOptions } from './hash-join.ts';
import type { JoinTable } from './join-table.ts';
import { TimeSlicer } from './pace.ts';

/** Works in steps of about MAX_BATCH_ROWS candidate pairs. */
export class Probe {
  readonly #batch: Batch;
  readonly #table: JoinTable;
  readonly #options: JoinOptions;
  readonly #context: EvaluationContext;
  readonly #output: readonly FieldType[];
  readonly #heads: Int32Array;
  /** Holds 1 for each left row that has matched. */
  readonly matched: Uint8Array;
  readonly #wantsPairs: boolean;
  readonly #slicer: TimeSlicer | undefined;
  #row = 0;
  #chain: number;
  /** For a left join, the rows before this one have been emitted. */
  #settled = 0;
  #finished = false;

  constructor(
    batch: Batch,
    table: JoinTable,
    options: JoinOptions,
    context: EvaluationContext,
    output: readonly FieldType[],
    matched: Uint8Array = new Uint8Array(batch.length),
  ) {
    this.#batch = batch;
    this.#table = table;
    this.#options = options;
    this.#context = context;
    this.#output = output;
    this.#heads = table.probe(batch);
    this.matched = matched;
    this.#wantsPairs = options.kind === 'inner' || options.kind === 'left';
    this.#slicer = options.isPaced === true ? new TimeSlicer(context) : undefined;
    this.#chain = this.#heads[0] ?? -1;
  }

  /** Returns the output of one step, undefined if the step found no match, or null at the end. */
  next(): Batch | null | undefined {
    if (this.#row < this.#batch.length) return this.#nextMatches() ?? undefined;
    if (this.#finished) return null;
    this.#finished = true;
    return this.#finish();
  }

  /** Runs one step without returning its matches. Returns true at the end. */
  settle(): boolean {
    if (this.#row < this.#batch.length) this.#nextMatches();
    return this.#row >= this.#batch.length;
  }

  /** Collects and tests one step's candidate pairs. Returns the matching ones if the join kind outputs pairs. */
  #nextMatches(): Batch | null {
    const lefts: number[] = [];
    const rights: number[] = [];
    const once = !this.#wantsPairs && this.#options.residual === undefined;
    const pairs = this.#slicer?.nextRows() ?? MAX_BATCH_ROWS;
    while (this.#row < this.#batch.length && lefts.length < pairs) {
      if (this.#chain < 0 || (!this.#wantsPairs && this.matched[this.#row] === 1)) {
        this.#row++;
        this.#chain = this.#heads[this.#row] ?? -1;
        continue;
      }
      lefts.push(this.#row);
      rights.push(this.#chain);
      this.#chain = once ? -1 : this.#table.following(this.#chain);
    }
    if (this.#options.kind === 'left') return this.#leftRows(lefts, rights);
    return lefts.length === 0 ? null : this.#test(lefts, rights);
  }

  /** Returns the matching pairs, interleaved in order with the unmatched left rows. */
  #leftRows(lefts: readonly number[], rights: readonly number[]): Batch | null {
    const { residual } = this.#options;
    const selection = lefts.length === 0 ? undefined : residual?.select(this.#pairs(lefts, rights), this.#context);
    const rows: number[] = [];
    const partners: number[] = [];
    const settle = (end: number): void => {
      for (; this.#settled < end; this.#settled++) {
        if (this.matched[this.#settled] === 1) continue;
        rows.push(this.#settled);
        partners.push(-1);
      }
    };
    const count = selection === undefined ? lefts.length : selection.length;
    for (let i = 0; i < count; i++) {
      const pair = selection === undefined ? i : selection[i]!;
      settle(lefts[pair]!);
      this.matched[lefts[pair]!] = 1;
      rows.push(lefts[pair]!);
      partners.push(rights[pair]!);
    }
    settle(this.#row);
    return rows.length === 0 ? null : this.#pairs(rows, partners);
  }

  #test(lefts: number[], rights: number[]): Batch | null {
    const { residual } = this.#options;
    if (residual === undefined && !this.#wantsPairs) {
      for (const left of lefts) this.matched[left] = 1;
      return null;
    }
    const pairs = this.#pairs(lefts, rights);
    const selection = residual?.select(pairs, this.#context);
    const count = selection === undefined ? lefts.length : selection.length;
    for (let i = 0; i < count; i++) {
      const pair = selection === undefined ? i : selection[i]!;
      this.matched[lefts[pair]!] = 1;
    }
    if (!this.#wantsPairs || count === 0) return null;
    return selection === undefined || count === pairs.length ? pairs : gatherBatch(pairs, selection);
  }

  #pairs(lefts: readonly number[], rights: readonly number[]): Batch {
    const columns: Vector[] = this.#batch.columns.map((column) =>
      plainVector(column.type, gatherValues(column.values, lefts)),
    );
    const right = this.#options.kind === 'left' ? this.#table.gatherOrNull(rights) : this.#table.gather(rights);
    return { length: lefts.length, columns: [...columns, ...right] };
  }

  /** Returns the output of semi, anti and mark joins, which is known only after all pairs have been tested. */
  #finish(): Batch | null {
    switch (this.#options.kind) {
      case 'inner':
      case 'left':
        return null;
      case 'semi':
        return this.#rowsWhere((row) => this.matched[row] === 1);
      case 'anti':
        return this.#rowsWhere((row) => this.matched[row] === 0);
      case 'null-aware anti': {
        const unknown = this.unknowns();
        return this.#rowsWhere((row) => this.matched[row] === 0 && !unknown(row));
      }
      case 'mark':
        return this.#withMatchColumn();
    }
  }

  #rowsWhere(test: (row: number) => boolean): Batch | null {
    const rows: number[] = [];
    for (let i = 0; i < this.#batch.length; i++) if (test(i)) rows.push(i);
    if (rows.length === 0) return null;
    return rows.length === this.#batch.length ? this.#batch : gatherBatch(this.#batch, rows);
  }

  #withMatchColumn(): Batch {
    const unknown = this.unknowns();
    const marks = new Array<Datum>(this.#batch.length);
    for (let i = 0; i < marks.length; i++) marks[i] = this.matched[i] === 1 ? 1 : unknown(i) ? null : 0;
    const mark = plainVector(this.#output.at(-1)!, marks);
    return { length: this.#batch.length, columns: [...this.#batch.columns, mark] };
  }

  /**
   * Returns a test of whether an unmatched left row compares as unknown with some right row: a NULL on either side, and
   * no part unequal.
   */
  unknowns(): (row: number) => boolean {
    const { residual } = this.#options;
    return this.#table.unknownTest(this.#batch, (left, right) =>
      residual === undefined ? true : residual.select(this.#pairs([left], [right]), this.#context).length === 1,
    );
  }
}
