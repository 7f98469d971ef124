/** The probe phase of the hash join: matches one batch of the left side against the hash table of the right side. */

import type { EvaluationContext } from '../expression/evaluation-context.ts';
import type { Datum } from '../types/datum.ts';
import type { FieldType } from '../types/field-type.ts';
import type { Batch, Vector } from '../vector/batch.ts';
import { gatherBatch, gatherValues, MAX_BATCH_ROWS, plainVector, selectRows } from '../vector/row-store.ts';
import type { JoinKind, JoinOptions } from './hash-join.ts';
import { isNullAware, type JoinHashTable } from './join-table.ts';
import { TimeSlicer } from './time-slicer.ts';

/** Works in steps of about MAX_BATCH_ROWS candidate pairs. */
export class HashJoinProbe {
  readonly #batch: Batch;
  readonly #table: JoinHashTable;
  readonly #options: JoinOptions;
  readonly #context: EvaluationContext;
  readonly #outputTypes: readonly FieldType[];
  readonly #chainHeadByRow: Int32Array;
  /** Holds 1 for each left row that has matched. */
  readonly matched: Uint8Array;
  readonly #emitsJoinedRows: boolean;
  readonly #slicer: TimeSlicer | undefined;
  #probeRowIndex = 0;
  #hashChainCursor: number;
  /** For a left join, the rows before this one have been emitted. */
  #emittedLeftRows = 0;
  #finished = false;

  constructor(
    batch: Batch,
    table: JoinHashTable,
    options: JoinOptions,
    context: EvaluationContext,
    output: readonly FieldType[],
    matched: Uint8Array = new Uint8Array(batch.length),
  ) {
    this.#batch = batch;
    this.#table = table;
    this.#options = options;
    this.#context = context;
    this.#outputTypes = output;
    this.#chainHeadByRow = table.probe(batch);
    this.matched = matched;
    this.#emitsJoinedRows = options.kind === 'inner' || options.kind === 'left';
    this.#slicer = options.isPaced === true ? new TimeSlicer(context) : undefined;
    this.#hashChainCursor = this.#chainHeadByRow[0] ?? -1;
  }

  /** Returns the output of one step, undefined if the step found no match, or null at the end. */
  next(): Batch | null | undefined {
    if (this.#probeRowIndex < this.#batch.length) return this.#nextMatches() ?? undefined;
    if (this.#finished) return null;
    this.#finished = true;
    if (this.#emitsJoinedRows) return null;
    const { kind } = this.#options;
    const isUnknown = isNullAware(kind) ? this.unknownMatchTest() : undefined;
    return semiJoinOutput(kind, this.#batch, this.matched, isUnknown, this.#outputTypes) ?? null;
  }

  /** Runs one step without returning its matches. Returns true at the end. */
  advanceWithoutOutput(): boolean {
    if (this.#probeRowIndex < this.#batch.length) this.#nextMatches();
    return this.#probeRowIndex >= this.#batch.length;
  }

  /** Collects and tests one step's candidate pairs. Returns the matching ones if the join kind outputs pairs. */
  #nextMatches(): Batch | null {
    const lefts: number[] = [];
    const rights: number[] = [];
    const once = !this.#emitsJoinedRows && this.#options.residual === undefined;
    const pairs = this.#slicer?.nextBatchSize() ?? MAX_BATCH_ROWS;
    while (this.#probeRowIndex < this.#batch.length && lefts.length < pairs) {
      if (this.#hashChainCursor < 0 || (!this.#emitsJoinedRows && this.matched[this.#probeRowIndex] === 1)) {
        this.#probeRowIndex++;
        this.#hashChainCursor = this.#chainHeadByRow[this.#probeRowIndex] ?? -1;
        continue;
      }
      lefts.push(this.#probeRowIndex);
      rights.push(this.#hashChainCursor);
      this.#hashChainCursor = once ? -1 : this.#table.nextInChain(this.#hashChainCursor);
    }
    if (this.#options.kind === 'left') return this.#leftJoinOutput(lefts, rights);
    return lefts.length === 0 ? null : this.#applyResidualFilter(lefts, rights);
  }

  /** Returns the matching pairs, interleaved in order with the unmatched left rows. */
  #leftJoinOutput(lefts: readonly number[], rights: readonly number[]): Batch | null {
    const { residual } = this.#options;
    const selection =
      lefts.length === 0 ? undefined : residual?.select(this.#joinedBatch(lefts, rights), this.#context);
    const rows: number[] = [];
    const partners: number[] = [];
    const settle = (end: number): void => {
      for (; this.#emittedLeftRows < end; this.#emittedLeftRows++) {
        if (this.matched[this.#emittedLeftRows] === 1) continue;
        rows.push(this.#emittedLeftRows);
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
    settle(this.#probeRowIndex);
    return rows.length === 0 ? null : this.#joinedBatch(rows, partners);
  }

  #applyResidualFilter(lefts: number[], rights: number[]): Batch | null {
    const { residual } = this.#options;
    if (residual === undefined && !this.#emitsJoinedRows) {
      for (const left of lefts) this.matched[left] = 1;
      return null;
    }
    const pairs = this.#joinedBatch(lefts, rights);
    const selection = residual?.select(pairs, this.#context);
    const count = selection === undefined ? lefts.length : selection.length;
    for (let i = 0; i < count; i++) {
      const pair = selection === undefined ? i : selection[i]!;
      this.matched[lefts[pair]!] = 1;
    }
    if (!this.#emitsJoinedRows || count === 0) return null;
    return selection === undefined || count === pairs.length ? pairs : gatherBatch(pairs, selection);
  }

  #joinedBatch(lefts: readonly number[], rights: readonly number[]): Batch {
    const columns: Vector[] = this.#batch.columns.map((column) =>
      plainVector(column.type, gatherValues(column.values, lefts)),
    );
    const right = this.#options.kind === 'left' ? this.#table.gatherOrNull(rights) : this.#table.gather(rights);
    return { length: lefts.length, columns: [...columns, ...right] };
  }

  /**
   * Returns a test of whether an unmatched left row compares as unknown with some right row: a NULL on either side, and
   * no part unequal.
   */
  unknownMatchTest(): (row: number) => boolean {
    const { residual } = this.#options;
    return this.#table.unknownMatchPredicate(this.#batch, (left, right) =>
      residual === undefined ? true : residual.select(this.#joinedBatch([left], [right]), this.#context).length === 1,
    );
  }
}

/**
 * Returns the output of semi, anti and mark joins, which is known only after all pairs have been tested. For a left
 * join, returns the unmatched rows.
 */
export function semiJoinOutput(
  kind: JoinKind,
  batch: Batch,
  matched: Uint8Array,
  isUnknown: ((row: number) => boolean) | undefined,
  output: readonly FieldType[],
): Batch | undefined {
  if (kind === 'mark') {
    const marks = new Array<Datum>(batch.length);
    for (let i = 0; i < marks.length; i++) marks[i] = matched[i] === 1 ? 1 : isUnknown?.(i) ? null : 0;
    return { length: batch.length, columns: [...batch.columns, plainVector(output.at(-1)!, marks)] };
  }
  const wanted = kind === 'semi' ? 1 : 0;
  const rows: number[] = [];
  for (let i = 0; i < batch.length; i++) if (matched[i] === wanted && !isUnknown?.(i)) rows.push(i);
  return selectRows(batch, rows);
}
