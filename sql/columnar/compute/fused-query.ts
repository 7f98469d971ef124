/**
 * Operator fusion. A scan of a columnar replica is compiled to a JavaScript loop, together with the filters,
 * projections, joins and aggregations above it. A plan may mix such fused parts with ordinary operators. The loops
 * represent values as numbers. If a value cannot be represented that way, the fused part is restarted with ordinary
 * operators.
 */

import {
  type Batch,
  compileExpression,
  type Datum,
  type EvaluationContext,
  type Expression,
  type FieldType,
  type MemoryTracker,
  type Operator,
  SqlError,
  sqlErrors,
} from '../../../engine/index.ts';
import type { TableView } from '../../../tikv-lite/index.ts';
import { compileWatched, currentWatch } from '../../executor/compile-plan.ts';
import type { ExecutionContext, OperatorFactory } from '../../executor/execution-context.ts';
import type { OperatorWatch } from '../../executor/instrumented-operator.ts';
import {
  type PhysicalAggregate,
  type PhysicalHashJoin,
  type PhysicalPlan,
  type PhysicalScan,
  physicalChildren,
} from '../../plan/physical-plan.ts';
import { isKnownAggregate } from './aggregate-states.ts';
import { columnAt, columnPredicatesOf } from './column-predicates.ts';
import { boxOf, formOf, Unfit, unboxTo, ValueList } from './form.ts';
import { Groups } from './group-step.ts';
import { JoinBuild, withoutDuplicateKeys } from './join-step.ts';
import { KernelState } from './kernel.ts';
import { keysBelow } from './keys-below.ts';
import { watchedLoop, watchedStream } from './loop-statistics.ts';
import { isMarkedJoin, MarkedJoin } from './marked-join.ts';
import { type ColumnShape, NumberRows } from './number-rows.ts';
import { numberRows, RowsSink } from './row-writer.ts';
import { RuntimeFilter } from './runtime-filter.ts';
import { behind, keepPartners, projected } from './scanned-columns.ts';
import { ColumnSource, RowsSource, typesOf } from './source.ts';
import { drive, filterStep, type Pacing, projectStep, type Stream, withStep } from './stream.ts';
import { columnsIn, type WantedColumns, wantedOfJoin, withColumnsIn } from './wanted-columns.ts';
import { ZoneMapFilter } from './zone-map-filter.ts';

type FusedPlan =
  | PhysicalScan
  | Extract<PhysicalPlan, { readonly kind: 'filter' | 'project' }>
  | PhysicalHashJoin
  | PhysicalAggregate;

/** Returns whether generated loops can compute the plan's top operator. */
function isFused(plan: PhysicalPlan): plan is FusedPlan {
  switch (plan.kind) {
    case 'scan':
      return plan.isColumnar === true && plan.conditions.every(isPlain);
    case 'filter':
      return plan.conditions.every(isPlain);
    case 'project':
      return plan.expressions.every(isPlain);
    case 'hash-join':
      return !plan.nullSafe.includes(true) && [...plan.leftKeys, ...plan.rightKeys, ...plan.conditions].every(isPlain);
    case 'aggregate':
      return (
        plan.isOrdered !== true &&
        plan.groupBy.every(isPlain) &&
        plan.aggregates.every(({ descriptor }) => isKnownAggregate(descriptor) && descriptor.args.every(isPlain))
      );
    default:
      return false;
  }
}

/** Returns whether the expression does not require row-by-row evaluation. */
function isPlain(expression: Expression): boolean {
  return !compileExpression(expression).sequential;
}

/** Returns whether the plan is a columnar scan with some work to do on its rows. */
export function isWorthFusing(plan: PhysicalPlan): boolean {
  if (!isFused(plan)) return false;
  return plan.kind === 'scan' ? plan.conditions.length > 0 : readsColumns(plan);
}

function readsColumns(plan: PhysicalPlan): boolean {
  if (!isFused(plan)) return false;
  if (plan.kind === 'scan') return true;
  return plan.kind === 'hash-join' ? readsColumns(plan.left) || readsColumns(plan.right) : readsColumns(plan.child);
}

/** Provides the rest of the plan to a fused part. Operators are compiled on demand. */
export interface FusedParts {
  viewOf(scan: PhysicalScan): TableView;
  /** The maximum number of rows in an output batch. */
  readonly batchRows: number;
  /** The memory limit for the loops. The statement's quota also applies. */
  readonly loopBytes: number;
  /** Compiles a subplan that cannot be fused. */
  factoryOf(plan: PhysicalPlan): OperatorFactory;
  /** Compiles the same plan with an ordinary operator at the top. */
  whole(): OperatorFactory;
}

export function compileFused(plan: PhysicalPlan, parts: FusedParts): OperatorFactory {
  collectScans(plan).forEach(parts.viewOf);
  const others = new Map<PhysicalPlan, OperatorFactory>();
  const factoryOf = (part: PhysicalPlan): OperatorFactory => {
    const known = others.get(part) ?? compileWatched(watch, () => parts.factoryOf(part));
    others.set(part, known);
    return known;
  };
  const watch = currentWatch();
  const whole = (): OperatorFactory => compileWatched(watch, parts.whole);
  return (context) => new FusedQuery(plan, { ...parts, factoryOf, whole }, watch, context);
}

/**
 * Returns the scans whose views must be taken before the query starts, all at one timestamp. Scans below an exchange
 * read other nodes' replicas.
 */
function collectScans(plan: PhysicalPlan): readonly PhysicalScan[] {
  if (plan.kind === 'exchange') return [];
  if (plan.kind === 'scan') return plan.isColumnar === true ? [plan] : [];
  return physicalChildren(plan).flatMap(collectScans);
}

class FusedQuery implements Operator {
  readonly output: readonly FieldType[];
  readonly #plan: PhysicalPlan;
  readonly #parts: FusedParts;
  readonly #context: ExecutionContext;
  #batches: AsyncGenerator<Batch, void> | undefined;
  #hasAnswered = false;
  /** The ordinary operator that takes over after a fallback. */
  #instead: Operator | undefined;
  readonly #memory: HeldMemory;
  /** Filters, by aggregation, that drop rows whose group has no match in a join above. */
  readonly #spared = new Map<PhysicalPlan, (stream: Stream) => Stream>();
  /** Collects statistics for EXPLAIN ANALYZE. */
  readonly #watch: OperatorWatch | undefined;

  constructor(plan: PhysicalPlan, parts: FusedParts, watch: OperatorWatch | undefined, context: ExecutionContext) {
    this.#watch = watch;
    this.output = typesOf(plan);
    this.#plan = plan;
    this.#parts = parts;
    this.#context = context;
    this.#memory = new HeldMemory(context.evaluation.memory, parts.loopBytes);
  }

  async open(): Promise<void> {
    await this.close();
    this.#hasAnswered = false;
  }

  async next(): Promise<Batch | null> {
    if (this.#instead !== undefined) return this.#instead.next();
    try {
      this.#batches ??= this.#run();
      const { value } = await this.#batches.next();
      this.#hasAnswered = true;
      return value ?? null;
    } catch (error) {
      const isFull = error instanceof SqlError && error.errno === OUT_OF_MEMORY;
      if (!(error instanceof Unfit || (isFull && !this.#hasAnswered))) throw error;
      await this.close();
      this.#instead = this.#parts.whole()(this.#context);
      await this.#instead.open();
      if (!this.#hasAnswered) return this.#instead.next();
      // After rows were returned, only a real error gets here, such as a DOUBLE out of range. The ordinary operators
      // raise the proper SQL error.
      while ((await this.#instead.next()) !== null);
      throw error;
    }
  }

  async close(): Promise<void> {
    const batches = this.#batches;
    this.#batches = undefined;
    await batches?.return();
    this.#memory.release();
    const instead = this.#instead;
    this.#instead = undefined;
    await instead?.close();
  }

  readonly #pause = (): Promise<unknown> | undefined => {
    const { evaluation } = this.#context;
    evaluation.checkInterrupted();
    return evaluation.yieldIfDue?.();
  };

  #pacing(): Pacing {
    const { evaluation } = this.#context;
    return { nowMicros: () => evaluation.currentMicros(), pause: this.#pause };
  }

  async *#run(): AsyncGenerator<Batch, void> {
    const stream = await this.#answers(this.#plan);
    const state = new KernelState();
    let rows: NumberRows | undefined;
    const sink = new RowsSink((shapes, memory) => {
      rows = numberRows(shapes, memory);
      return rows;
    }, this.#memory);
    // The output of each chunk is returned before the next chunk is processed.
    const ready: Batch[] = [];
    const pause = (): Promise<unknown> | undefined => {
      if (rows !== undefined && rows.count > 0) {
        for (let from = 0; from < rows.count; from += this.#parts.batchRows) ready.push(this.#batchOf(rows, from));
        rows.count = 0;
        for (const list of state.passing) list.clear();
      }
      return this.#pause();
    };
    const write = (
      writer: Parameters<typeof sink.write>[0],
      columns: Parameters<ReturnType<typeof projectStep>>[1],
    ): void =>
      sink.write(
        writer,
        columns.map((column) => column()),
      );
    for await (const _ of drive(stream, write, { ...this.#pacing(), pause }, state)) {
      for (let batch = ready.shift(); batch !== undefined; batch = ready.shift()) yield batch;
    }
  }

  #batchOf(rows: NumberRows, from: number): Batch {
    const length = Math.min(this.#parts.batchRows, rows.count - from);
    const columns = rows.columns.map((numbers, c) => {
      const toValue = boxOf(rows.shapes[c]!.form);
      const values = new Array<Datum>(length);
      for (let i = 0; i < length; i++) values[i] = toValue(numbers[from + i]!);
      return { kind: 'plain', type: this.output[c]!, values } as const;
    });
    return { length, columns };
  }

  #answers(plan: PhysicalPlan): Promise<Stream> {
    if (plan.kind !== 'project' || !isFused(plan)) return this.#stream(plan);
    const step = projectStep(plan.expressions, this.#context.evaluation, true);
    return this.#stream(plan.child, columnsIn(plan.expressions)).then((stream) => withStep(stream, step));
  }

  /**
   * Builds the pipeline, after computing the join tables and groups that it needs. `above` holds the conditions that
   * are applied to its output next.
   */
  async #stream(plan: PhysicalPlan, wanted?: WantedColumns, above: readonly Expression[] = []): Promise<Stream> {
    if (!isFused(plan)) return { source: new RowsSource(await this.#rowsOf(plan)), steps: [] };
    const watch = this.#watch;
    if (watch === undefined) return this.#steps(plan, wanted, above);
    const statistics = watch.countFor(plan);
    statistics.isColumnar = true;
    // The top operator is counted by the wrapper around the whole fused part.
    if (plan === this.#plan) return this.#steps(plan, wanted, above);
    const loop = watchedLoop(statistics, watch);
    return watchedStream(await this.#steps(plan, wanted, above), statistics, loop);
  }

  async #steps(plan: FusedPlan, wanted: WantedColumns, above: readonly Expression[]): Promise<Stream> {
    const { evaluation } = this.#context;
    switch (plan.kind) {
      case 'scan': {
        const { conditions } = plan;
        const predicates = columnPredicatesOf(plan, [...conditions, ...above], evaluation);
        const filter = new ZoneMapFilter(predicates);
        if (this.#watch !== undefined) this.#watch.countFor(plan).packs = filter;
        const view = this.#parts.viewOf(plan);
        const runtimeFilter = new RuntimeFilter(view.blocks, predicates);
        const source = new ColumnSource(plan, view, filter, runtimeFilter, evaluation.timeZone);
        const scanned = behind(
          { runtimeFilter, evaluation, columns: plan.offsets.map((_, c) => columnAt(plan, c)) },
          conditions,
        );
        return { source, steps: conditions.length === 0 ? [] : [filterStep(conditions, evaluation)], scanned };
      }
      case 'filter': {
        const { conditions } = plan;
        const stream = await this.#stream(plan.child, withColumnsIn(wanted, conditions), conditions);
        return withStep(stream, filterStep(conditions, evaluation), behind(stream.scanned, conditions));
      }
      case 'project': {
        const { expressions } = plan;
        const stream = await this.#stream(plan.child, columnsIn(expressions));
        return withStep(stream, projectStep(expressions, evaluation), projected(stream.scanned, expressions));
      }
      case 'hash-join':
        return this.#join(withoutDuplicateKeys(plan), wanted);
      case 'aggregate': {
        const groups = new Groups(plan, evaluation, this.#memory);
        const args = plan.aggregates.flatMap(({ descriptor }) => descriptor.args);
        const stream = await this.#stream(plan.child, columnsIn([...plan.groupBy, ...args]));
        await this.#drive(this.#spared.get(plan)?.(stream) ?? stream, groups.sink);
        return { source: new RowsSource(groups.finish()), steps: [] };
      }
    }
  }

  async #join(join: PhysicalHashJoin, wanted: WantedColumns): Promise<Stream> {
    const { evaluation } = this.#context;
    const { leftKeys, rightKeys } = join;
    const kept = wantedOfJoin(join, wanted);
    const leftStream = (): Promise<Stream> => this.#stream(join.left, withColumnsIn(kept.left, leftKeys));
    const rightStream = (): Promise<Stream> => this.#stream(join.right, withColumnsIn(kept.right, rightKeys));
    if (isMarkedJoin(join)) {
      const marked = new MarkedJoin(join, 'left', kept.left, evaluation, this.#memory);
      await this.#drive(await leftStream(), marked.sink);
      const { marking, partners } = marked;
      if (marking === undefined || partners === undefined) return marked.stream;
      const right = await rightStream();
      keepPartners(right.scanned, rightKeys, partners);
      await this.#drive(right, marking);
      return marked.stream;
    }
    const build = new JoinBuild(join, 'right', kept.right, evaluation, this.#memory);
    await this.#drive(await rightStream(), build.sink);
    const below = keysBelow(join);
    if (below !== undefined) this.#spared.set(below.groups, (stream) => build.filter(stream, below.keys));
    const left = await leftStream();
    const { partners } = build;
    if (partners !== undefined) keepPartners(left.scanned, leftKeys, partners);
    return withStep(left, build.step, behind(left.scanned, [...leftKeys, ...join.conditions]));
  }

  async #drive(stream: Stream, sink: Parameters<typeof drive>[1]): Promise<void> {
    for await (const _ of drive(stream, sink, this.#pacing()));
  }

  /** Runs an ordinary operator and encodes its rows as numbers. */
  async #rowsOf(plan: PhysicalPlan): Promise<NumberRows> {
    const forms = typesOf(plan).map((type) => formOf(type, () => new ValueList()));
    const shapes = forms.map((form): { -readonly [K in keyof ColumnShape]: ColumnShape[K] } => ({
      form,
      nullable: true,
      least: Number.POSITIVE_INFINITY,
      greatest: Number.NEGATIVE_INFINITY,
    }));
    const rows = new NumberRows(shapes, this.#memory);
    const numbersOf = forms.map(unboxTo);
    const source = this.#parts.factoryOf(plan)(this.#context);
    try {
      await source.open();
      for (let batch = await source.next(); batch !== null; batch = await source.next()) {
        while (rows.count + batch.length > rows.capacity) rows.grow();
        for (const [c, { values }] of batch.columns.entries()) {
          const column = rows.columns[c]!;
          const shape = shapes[c]!;
          for (let i = 0; i < batch.length; i++) {
            const number = numbersOf[c]!(values[i]!);
            column[rows.count + i] = number;
            if (number < shape.least) shape.least = number;
            if (number > shape.greatest) shape.greatest = number;
          }
        }
        rows.count += batch.length;
        await this.#pause();
      }
    } finally {
      await source.close();
    }
    return rows;
  }
}

/** The error for an exceeded statement memory quota. Ordinary operators can spill to disk instead. */
const OUT_OF_MEMORY = 1037;

/** Tracks the memory of one query's loops, so that it can be released all at once. */
class HeldMemory implements MemoryTracker {
  readonly #tracker: MemoryTracker;
  readonly #limitBytes: number;
  #bytes = 0;

  constructor(tracker: EvaluationContext['memory'], limitBytes: number) {
    this.#tracker = tracker;
    this.#limitBytes = limitBytes;
  }

  consume(bytes: number): void {
    if (this.#bytes + bytes > this.#limitBytes) throw sqlErrors.outOfMemory(bytes);
    this.#tracker.consume(bytes);
    this.#bytes += bytes;
  }

  release(bytes = this.#bytes): void {
    this.#tracker.release(bytes);
    this.#bytes -= bytes;
  }
}
