/**
 * Generates the JavaScript code for the hash aggregation of a columnar query. Each row looks up its group and updates
 * that group's accumulators.
 */

import type { EvaluationContext, MemoryTracker } from '../../../engine/index.ts';
import type { PhysicalAggregate } from '../../plan/physical-plan.ts';
import { AggregateStates, type GroupResult } from './aggregate-states.ts';
import { Unfit } from './form.ts';
import { GroupTable } from './group-table.ts';
import type { KernelWriter } from './kernel.ts';
import { KeyHash, widthOf } from './key-hash.ts';
import { type ColumnShape, shapeOf } from './number-rows.ts';
import type { ComputedRows } from './source.ts';
import { newScope, type Sink } from './stream.ts';
import { domainOf, type Term, TermWriter } from './term.ts';
import { hasClasses, ValueClasses } from './value-classes.ts';

/** Represents NULL in group keys. Unlike NaN, it is equal to itself. */
const NULL_KEY = Number.POSITIVE_INFINITY;
/**
 * Groups are indexed directly, without hashing, if there are at most this many key combinations in total or per
 * expected row.
 */
const FEW_COMBINATIONS = 65_536;
const COMBINATIONS_PER_ROW = 2;
const MAX_COMBINATIONS = 1 << 24;
const NO_KEY: ColumnShape = { form: { kind: 'int' }, nullable: true, least: 0, greatest: 0 };

export class Groups {
  readonly #plan: PhysicalAggregate;
  readonly #evaluation: EvaluationContext;
  readonly #memory: MemoryTracker;
  readonly #states: AggregateStates;
  /** The positions of the keys that distinguish groups. */
  readonly #keys: readonly number[];
  /** The results of the functionally dependent keys, followed by those of the aggregates. */
  readonly #results: readonly GroupResult[];
  readonly #classes: readonly (ValueClasses | undefined)[];
  readonly #scope = newScope();
  #table: GroupTable | undefined;

  constructor(plan: PhysicalAggregate, evaluation: EvaluationContext, memory: MemoryTracker) {
    this.#plan = plan;
    this.#evaluation = evaluation;
    this.#memory = memory;
    const { groupBy, aggregates, determined = [] } = plan;
    this.#states = new AggregateStates(groupBy.length === 0, memory);
    this.#keys = groupBy.flatMap((_, k) => (determined.includes(k) ? [] : [k]));
    this.#results = [
      ...determined.map((k) => this.#states.extreme(groupBy[k]!, 'any_value')),
      ...aggregates.map(({ descriptor }) => this.#states.aggregate(descriptor)),
    ];
    this.#classes = this.#keys.map((k) =>
      hasClasses(groupBy[k]!.type) ? new ValueClasses(groupBy[k]!.type) : undefined,
    );
  }

  #tableFor(keys: readonly ColumnShape[]): GroupTable {
    if (this.#table === undefined) {
      this.#table = new GroupTable(keys, this.#states.initial, this.#memory);
      if (this.#keys.length === 0) this.#table.addOnly();
    }
    return this.#table;
  }

  get sink(): Sink {
    return (writer, columns) => {
      const terms = new TermWriter(writer, columns, this.#evaluation, this.#scope);
      const values = this.#keys.map((k) => terms.value(this.#plan.groupBy[k]!));
      const table = writer.constant(this, 'table', () =>
        this.#tableFor(values.map((term, k) => this.#keyShape(term, k))),
      );
      const states = this.#states.initial.map((_, n) => {
        const name = writer.name();
        writer.head(`let ${name} = ${table}.states[${n}];`);
        return name;
      });
      const reload = states.map((name, n) => `${name} = ${table}.states[${n}];`).join(' ');
      const group = values.length === 0 ? '0' : this.#find(writer, values, table, reload);
      this.#states.write({ writer, terms, table, group, states });
    };
  }

  #keyShape(term: Term, k: number): ColumnShape {
    const classes = this.#classes[k];
    if (term.form.kind !== 'place') {
      if (classes !== undefined) throw new Unfit('the group key has mixed encodings');
      return shapeOf(term);
    }
    if (classes === undefined) throw new Unfit('the group key has no numeric encoding');
    return { ...shapeOf(term), form: { kind: 'place', values: classes } };
  }

  /** Returns code for a number that is the same for equal keys, including NULL. */
  #keyCode(writer: KernelWriter, { form, code, nullable }: Term, k: number): string {
    const classes = this.#classes[k];
    if (form.kind === 'place' && classes !== undefined) {
      const { values } = form;
      return `${writer.constant(classes, `over ${k} ${code}`, () => classes.over(values))}(${code})`;
    }
    return nullable ? `(${code} === ${code} ? ${code} : Infinity)` : code;
  }

  /** Generates the lookup of the row's group, which creates the group if it is new. Returns the variable's name. */
  #find(writer: KernelWriter, values: readonly Term[], table: string, reload: string): string {
    const domains = values.map((term) => domainOf(term, MAX_COMBINATIONS));
    const size = domains.reduce((product, domain) => product * (domain?.size ?? Number.POSITIVE_INFINITY), 1);
    const group = writer.name();
    const expected = Math.min(MAX_COMBINATIONS, this.#plan.child.estimatedRows * COMBINATIONS_PER_ROW);
    // Other keys may be NULL, which has no array slot, or may be equal although their positions differ.
    const isPlace = values.every(({ form, nullable }) => form.kind !== 'place' && !nullable);
    if (size > Math.max(FEW_COMBINATIONS, isPlace ? expected : 0)) {
      writer.line(`let ${group};`);
      this.#search(writer, values, { table, reload, group });
      return group;
    }
    const combinations = writer.constant(this, `combinations of ${size}`, () => {
      this.#memory.consume(size * 4);
      return new Int32Array(size);
    });
    const place = writer.bind(
      values.reduce((code, term, k) => {
        const { first, size: own } = domains[k]!;
        return `${code === '' ? '' : `(${code}) * ${own} + `}(${term.code} - ${writer.constant(this, `first ${k} ${own}`, () => first)})`;
      }, ''),
    );
    writer.line(`let ${group} = ${combinations}[${place}] - 1;`);
    // A numeric NULL has no array slot.
    writer.line(`if (!(${group} >= 0)) {`);
    if (isPlace) writer.line(`${group} = ${table}.append(${values.map(({ code }) => code).join(', ')}); ${reload}`);
    else this.#search(writer, values, { table, reload, group });
    writer.line(`${combinations}[${place}] = ${group} + 1; }`);
    return group;
  }

  #search(
    writer: KernelWriter,
    values: readonly Term[],
    { table, reload, group }: { readonly table: string; readonly reload: string; readonly group: string },
  ): void {
    const codes = values.map((term, k) => writer.bind(this.#keyCode(writer, term, k)));
    // Rows of the same group are often consecutive.
    const last = codes.map(() => writer.name());
    const lastGroup = writer.name();
    writer.head(`let ${last.map((name) => `${name} = NaN`).join(', ')}, ${lastGroup} = 0;`);
    writer.line(
      `if (${last.map((name, k) => `${name} === ${codes[k]}`).join(' && ')}) ${group} = ${lastGroup}; else {`,
    );
    const widths = values.map((term, k) => widthOf(this.#keyShape(term, k)));
    const hash = new KeyHash(widths).write(writer, codes);
    const [slots, mask, slot] = [writer.name(), writer.name(), writer.name()];
    const columns = values.map(() => writer.name());
    writer.head(`let ${slots} = ${table}.slots, ${mask} = ${table}.mask;`);
    for (const [k, column] of columns.entries()) writer.head(`let ${column} = ${table}.columns[${k}];`);
    const again = columns.map((column, k) => `${column} = ${table}.columns[${k}];`).join(' ');
    const isSame = columns.map((column, k) => `${column}[${group}] === ${codes[k]}`).join(' && ');
    writer.line(`let ${slot} = ${hash} & ${mask};`);
    writer.line(`for (;;) { ${group} = ${slots}[${slot}] - 1;`);
    writer.line(`if (${group} < 0) { ${group} = ${table}.add(${[slot, hash, ...codes].join(', ')});`);
    writer.line(`${slots} = ${table}.slots; ${mask} = ${table}.mask; ${again} ${reload} break; }`);
    writer.line(`if (${isSame}) break; ${slot} = (${slot} + 1) & ${mask}; }`);
    writer.line(`${last.map((name, k) => `${name} = ${codes[k]};`).join(' ')} ${lastGroup} = ${group}; }`);
  }

  /** Returns the groups as rows, with the keys followed by the aggregates. */
  finish(): ComputedRows {
    const table = this.#table ?? this.#tableFor(this.#keys.map(() => NO_KEY));
    const { groupBy, determined = [] } = this.#plan;
    const results = this.#results.map((result) => result(table));
    const keys = groupBy.map((_, k) => {
      const other = determined.indexOf(k);
      return other >= 0 ? results[other]! : this.#keyColumn(table, this.#keys.indexOf(k));
    });
    const all = [...keys, ...results.slice(determined.length)];
    return {
      count: table.count,
      shapes: all.map(({ shape }) => shape),
      columns: all.map(({ values }) => values),
    };
  }

  #keyColumn(table: GroupTable, k: number): ReturnType<GroupResult> {
    const [shape, values] = [table.shapes[k]!, table.columns[k]!];
    if (shape.nullable && shape.form.kind !== 'place') {
      for (let group = 0; group < table.count; group++) if (values[group] === NULL_KEY) values[group] = Number.NaN;
    }
    return { shape, values };
  }
}
