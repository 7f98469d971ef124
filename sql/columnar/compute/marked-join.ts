/**
 * EXISTS and NOT EXISTS the other way round: where few left rows ask a large right side, they are the table, and each right row
 * marks those that it answers.
 */

import type { EvaluationContext, MemoryTracker } from '../../../engine/index.ts';
import type { PhysicalHashJoin, PhysicalPlan } from '../../plan/physical-plan.ts';
import { classesOf, firstRow, inFormOf, keyTerm } from './join-step.ts';
import { JoinTable } from './join-table.ts';
import { RowsSink } from './row-writer.ts';
import { RowsSource } from './source.ts';
import { newScope, type Sink, type Stream } from './stream.ts';
import { type Columns, isNull, type Term, TermWriter } from './term.ts';
import type { ValueClasses } from './value-classes.ts';
import { atTheirPlaces, keptColumns } from './wanted-columns.ts';

/** It pays when the right side has so many times the rows. */
const MUCH_LARGER = 4;

export function isMarkedJoin({ type, left, right }: PhysicalHashJoin): boolean {
  return (type === 'semi' || type === 'anti') && rowsOf(right) > rowsOf(left) * MUCH_LARGER;
}

/** Those that pass its conditions, where it has some. */
function rowsOf(plan: PhysicalPlan): number {
  return plan.kind === 'scan' ? (plan.passingRows ?? plan.estimatedRows) : plan.estimatedRows;
}

export class MarkedJoin {
  readonly #plan: PhysicalHashJoin;
  readonly #evaluation: EvaluationContext;
  readonly #sink: RowsSink<JoinTable>;
  readonly #classes: readonly (ValueClasses | undefined)[];
  readonly #scopes = { build: newScope(), keys: newScope(), pairs: newScope() };
  /** By left row: 1 where a right one answers it. */
  #marks = new Int32Array(0);

  /** Columns of the left side that are kept. */
  readonly #wanted: ReadonlySet<number>;

  constructor(
    plan: PhysicalHashJoin,
    wanted: ReadonlySet<number>,
    evaluation: EvaluationContext,
    memory: MemoryTracker,
  ) {
    this.#plan = plan;
    this.#wanted = wanted;
    this.#evaluation = evaluation;
    this.#classes = classesOf(plan.leftKeys);
    const keys = plan.leftKeys.length;
    this.#sink = new RowsSink((shapes, tracker) => new JoinTable(shapes, keys, tracker), memory);
  }

  /** For the loop over the left side. Rows with NULL in their keys are kept: nothing answers them. */
  get sink(): Sink {
    return (writer, columns) => {
      const terms = new TermWriter(writer, columns, this.#evaluation, this.#scopes.build);
      const keys = this.#plan.leftKeys.map((key, k) => keyTerm(writer, terms.term(key), this.#classes[k]));
      this.#sink.write(writer, [...keys, ...keptColumns(columns, this.#wanted).map((column) => column())]);
    };
  }

  /** The left rows, once they are there: right ones without a partner among them are of no use. */
  get partners(): JoinTable | undefined {
    return this.#sink.rows;
  }

  /** For the loop over the right side, afterwards; undefined where there is no left row. */
  get marking(): Sink | undefined {
    const table = this.#sink.rows;
    if (table === undefined || table.count === 0) return undefined;
    const index = table.finish();
    this.#marks = new Int32Array(table.count);
    return (writer, columns) => {
      const { rightKeys, conditions } = this.#plan;
      const terms = new TermWriter(writer, columns, this.#evaluation, this.#scopes.keys);
      const keys = rightKeys.map((key, k) =>
        inFormOf(keyTerm(writer, terms.term(key), this.#classes[k]), table.shapes[k]!, writer),
      );
      for (const key of keys) if (key.nullable) writer.line(`if (${isNull(key)}) continue;`);
      const marks = writer.constant(this, 'marks', () => this.#marks);
      const next = writer.constant(this, 'next', () => index.next);
      const arrays = table.columns.map((values, c) => writer.constant(this, `column ${c}`, () => values));
      const row = writer.name();
      const after = index.next === undefined ? '-1' : `${next}[${row}] - 1`;
      writer.block(`for (let ${row} = ${firstRow(writer, table.hash, keys, index)}; ${row} >= 0; ${row} = ${after})`);
      writer.line(`if (${marks}[${row}] === 1) continue;`);
      if (!index.isExact) {
        writer.line(`if (!(${keys.map(({ code }, k) => `${arrays[k]}[${row}] === ${code}`).join(' && ')})) continue;`);
      }
      const kept = table.shapes.slice(keys.length).map((shape, c): (() => Term) => {
        let term: Term | undefined;
        return () => {
          term ??= { ...shape, code: writer.bind(`${arrays[keys.length + c]}[${row}]`) };
          return term;
        };
      });
      const pairs: Columns = [...this.#atTheirPlaces(kept), ...columns];
      const pairTerms = new TermWriter(writer, pairs, this.#evaluation, this.#scopes.pairs);
      for (const condition of conditions) writer.line(`if (!(${pairTerms.truth(condition)})) continue;`);
      writer.line(`${marks}[${row}] = 1;`);
    };
  }

  #atTheirPlaces(kept: Columns): Columns {
    return atTheirPlaces(kept, this.#wanted, this.#plan.left.columns.length);
  }

  /** The left rows that pass. */
  get stream(): Stream {
    const table = this.#sink.rows;
    const keys = this.#plan.leftKeys.length;
    const shapes = table?.shapes.slice(keys) ?? [];
    const count = table?.count ?? 0;
    const source = new RowsSource({ count, shapes, columns: table?.columns.slice(keys) ?? [] });
    const wanted = this.#plan.type === 'semi' ? 1 : 0;
    return {
      source,
      steps: [
        (writer, columns, next) => {
          writer.line(`if (${writer.constant(this, 'marks', () => this.#marks)}[i] !== ${wanted}) continue;`);
          next(this.#atTheirPlaces(columns));
        },
      ],
    };
  }
}
