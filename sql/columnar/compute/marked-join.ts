/**
 * EXISTS and NOT EXISTS the other way round: where few left rows ask a large right side, they are the table, and each right row
 * marks those that it answers.
 */

import type { PhysicalHashJoin, PhysicalPlan } from '../../plan/physical-plan.ts';
import { firstRow, HashedSide, inFormOf, keyTerm } from './join-step.ts';
import type { JoinTable } from './join-table.ts';
import { RowsSource } from './source.ts';
import type { Sink, Stream } from './stream.ts';
import { type Columns, isNull, type Term, TermWriter } from './term.ts';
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

export class MarkedJoin extends HashedSide {
  /** For each left row, 1 if a right row matches it. */
  #marks = new Int32Array(0);

  /** For the loop over the left side. Rows with NULL in their keys are kept: nothing answers them. */
  get sink(): Sink {
    return (writer, columns) => {
      const terms = new TermWriter(writer, columns, this.evaluation, this.scopes.build);
      const keys = this.plan.leftKeys.map((key, k) => keyTerm(writer, terms.term(key), this.classes[k]));
      this.build.write(writer, [...keys, ...keptColumns(columns, this.wanted).map((column) => column())]);
    };
  }

  /** The left rows, once they are there: right ones without a partner among them are of no use. */
  get partners(): JoinTable | undefined {
    return this.build.rows;
  }

  /** For the loop over the right side, afterwards; undefined where there is no left row. */
  get marking(): Sink | undefined {
    const table = this.build.rows;
    if (table === undefined || table.count === 0) return undefined;
    const index = table.finish();
    this.#marks = new Int32Array(table.count);
    return (writer, columns) => {
      const { rightKeys, conditions } = this.plan;
      const terms = new TermWriter(writer, columns, this.evaluation, this.scopes.keys);
      const keys = rightKeys.map((key, k) =>
        inFormOf(keyTerm(writer, terms.term(key), this.classes[k]), table.shapes[k]!, writer),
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
      const pairTerms = new TermWriter(writer, pairs, this.evaluation, this.scopes.pairs);
      for (const condition of conditions) writer.line(`if (!(${pairTerms.truth(condition)})) continue;`);
      writer.line(`${marks}[${row}] = 1;`);
    };
  }

  #atTheirPlaces(kept: Columns): Columns {
    return atTheirPlaces(kept, this.wanted, this.plan.left.columns.length);
  }

  /** The left rows that pass. */
  get stream(): Stream {
    const table = this.build.rows;
    const keys = this.plan.leftKeys.length;
    const shapes = table?.shapes.slice(keys) ?? [];
    const count = table?.count ?? 0;
    const source = new RowsSource({ count, shapes, columns: table?.columns.slice(keys) ?? [] });
    const wanted = this.plan.type === 'semi' ? 1 : 0;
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
