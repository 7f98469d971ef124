/**
 * Semi joins and anti joins (EXISTS, NOT EXISTS) with swapped sides. If the left side is much smaller, it becomes the
 * hash table, and each right row marks the left rows that it matches.
 */

import type { PhysicalHashJoin, PhysicalPlan } from '../../planning/plan/physical-plan.ts';
import { firstCandidateRowCode, HashJoinBuildSide } from './join-step.ts';
import { RowsSource } from './source.ts';
import type { Sink, Step, Stream } from './stream.ts';
import { type Columns, isNull, TermWriter } from './term.ts';
import { lazyColumn } from './terms/term-code.ts';
import { atOriginalPositions, keptColumns } from './wanted-columns.ts';

/** Swapping pays if the right side has this many times more rows. */
const MIN_RIGHT_TO_LEFT_RATIO = 4;

export function isSwappedSemiJoin({ type, left, right, nullSafe }: PhysicalHashJoin): boolean {
  return (
    !nullSafe.includes(true) &&
    (type === 'semi' || type === 'anti') &&
    estimatedOutputRows(right) > estimatedOutputRows(left) * MIN_RIGHT_TO_LEFT_RATIO
  );
}

/** Returns the estimated number of rows after the plan's conditions. */
function estimatedOutputRows(plan: PhysicalPlan): number {
  return plan.kind === 'scan' ? (plan.passingRows ?? plan.estimatedRows) : plan.estimatedRows;
}

export class SwappedSemiJoin extends HashJoinBuildSide {
  /** For each left row, 1 if a right row matches it. */
  #leftRowMatched = new Int32Array(0);

  /** The sink for the loop over the left side. Rows with a NULL key are kept, but never match. */
  get sink(): Sink {
    return (writer, columns) => {
      const terms = new TermWriter(writer, columns, this.evaluation, this.scopes.build);
      const keys = this.plan.leftKeys.map((key, k) => this.keys[k]!.encodeBuildKey(writer, terms.term(key)));
      this.build.write(writer, [...keys, ...keptColumns(columns, this.wanted).map((column) => column())]);
    };
  }

  /** The sink for the later loop over the right side, or undefined if there are no left rows. */
  get probeSink(): Sink | undefined {
    const table = this.build.rows;
    if (table === undefined || table.count === 0) return undefined;
    const index = table.finish();
    this.#leftRowMatched = new Int32Array(table.count);
    return (writer, columns) => {
      const { rightKeys, conditions } = this.plan;
      const terms = new TermWriter(writer, columns, this.evaluation, this.scopes.keys);
      const keys = rightKeys.map((key, k) => this.keys[k]!.encodeProbeKey(writer, terms.term(key)));
      for (const key of keys) if (key.nullable) writer.line(`if (${isNull(key)}) continue;`);
      const marks = writer.constant(this, 'marks', () => this.#leftRowMatched);
      const next = writer.constant(this, 'next', () => index.next);
      const arrays = table.columns.map((values, c) => writer.constant(this, `column ${c}`, () => values));
      const row = writer.name();
      const after = index.next === undefined ? '-1' : `${next}[${row}] - 1`;
      writer.block(
        `for (let ${row} = ${firstCandidateRowCode(writer, table.hash, keys, index)}; ${row} >= 0; ${row} = ${after})`,
      );
      writer.line(`if (${marks}[${row}] === 1) continue;`);
      if (!index.isExact) {
        writer.line(`if (!(${keys.map(({ code }, k) => `${arrays[k]}[${row}] === ${code}`).join(' && ')})) continue;`);
      }
      const kept = table.shapes
        .slice(keys.length)
        .map((shape, c) => lazyColumn(writer, shape, () => `${arrays[keys.length + c]}[${row}]`));
      const pairs: Columns = [...this.#atOriginalPositions(kept), ...columns];
      const pairTerms = new TermWriter(writer, pairs, this.evaluation, this.scopes.pairs);
      for (const condition of conditions) writer.line(`if (!(${pairTerms.isTrueCode(condition)})) continue;`);
      writer.line(`${marks}[${row}] = 1;`);
    };
  }

  #atOriginalPositions(kept: Columns): Columns {
    return atOriginalPositions(kept, this.wanted, this.plan.left.columns.length);
  }

  /** The left rows that the join outputs. */
  get stream(): Stream {
    const table = this.build.rows;
    const keys = this.plan.leftKeys.length;
    const shapes = table?.shapes.slice(keys) ?? [];
    const count = table?.count ?? 0;
    const source = new RowsSource({ count, shapes, columns: table?.columns.slice(keys) ?? [] });
    const wanted = this.plan.type === 'semi' ? 1 : 0;
    const keepWanted: Step = (writer, columns) => {
      writer.line(`if (${writer.constant(this, 'marks', () => this.#leftRowMatched)}[i] !== ${wanted}) continue;`);
      return this.#atOriginalPositions(columns);
    };
    return { source, steps: [keepWanted] };
  }
}
