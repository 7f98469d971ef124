/**
 * UNION ALL as the source of a pipeline. Each branch keeps its own source and steps, and gets loops of its own that end
 * in the common sink. The sink needs the same shapes from every loop, so the branches convert their columns to them.
 */

import { sum } from '../../../../base/index.ts';
import { type Form, NO_ID, Unsupported, ValueList, type ValuePool, valueDecoderFor } from '../form.ts';
import { KernelWriter } from '../kernel.ts';
import { type ColumnShape, idShape } from '../number-rows.ts';
import type { Chunk, Source } from '../source.ts';
import { emitPipelineSteps, type Stream } from '../stream.ts';
import { type Columns, type CompiledTerm, isNull } from '../term.ts';
import { isSameForm } from '../terms/term-code.ts';
import { CombinedStringPool, type StringIdRange, stringIdRangeOf, TextConstant } from '../text/joined-texts.ts';

/** A column's common shape, and the conversion of one branch's term to it. */
interface UnifiedColumn {
  readonly shape: ColumnShape;
  convert(writer: KernelWriter, term: CompiledTerm, branch: number): string;
}

const MAX_VALUE_ID = 2 ** 31 - 1;
const EMPTY_STRING_RANGE: StringIdRange = { texts: new TextConstant(''), extent: 0 };

export function unionOf(branches: readonly Stream[], wanted: ReadonlySet<number>): Stream {
  return {
    source: new UnionSource(branches, wanted),
    steps: [],
    watched: branches.flatMap(({ watched = [] }) => watched),
    maxBatchRows: Math.min(...branches.map(({ maxBatchRows = Number.POSITIVE_INFINITY }) => maxBatchRows)),
  };
}

class UnionSource implements Source {
  readonly #streams: readonly Stream[];
  readonly #requiredColumns: ReadonlySet<number>;
  /** The branches that have rows, each with the layout of its first chunk. */
  #branches: readonly { readonly stream: Stream; readonly layout: string }[] = [];

  constructor(streams: readonly Stream[], wanted: ReadonlySet<number>) {
    this.#streams = streams;
    this.#requiredColumns = wanted;
  }

  *chunks(): Generator<Chunk> {
    const started = this.#streams.flatMap((stream) => {
      const rest = stream.source.chunks()[Symbol.iterator]();
      let first = rest.next();
      // An empty chunk has no layout.
      while (first.done !== true && first.value.from === first.value.to) first = rest.next();
      return first.done === true ? [] : [{ stream, layout: first.value.layout, first, rest }];
    });
    this.#branches = started.map(({ stream, layout }) => ({ stream, layout }));
    for (const [branch, { first, rest }] of started.entries()) {
      for (let step: IteratorResult<Chunk> = first; step.done !== true; step = rest.next()) {
        yield { ...step.value, layout: `${branch}:${step.value.layout}` };
      }
    }
  }

  columns(writer: KernelWriter, layout: string): Columns {
    const branch = Number.parseInt(layout, 10);
    const common = writer.state.value(this, 'columns', () => this.#unifyBranchColumns(writer));
    const own = emitPipelineSteps(writer, this.#branches[branch]!.stream, layout.slice(layout.indexOf(':') + 1));
    return own.map((column, c) => {
      let term: CompiledTerm | undefined;
      return () => {
        const target = common.get(c);
        if (target === undefined) throw new Unsupported('the column was pruned from the union');
        term ??= { ...target.shape, code: writer.bind(target.convert(writer, column(), branch)) };
        return term;
      };
    });
  }

  /** Generates each branch's code once, and discards it, to learn the shapes of its columns. */
  #unifyBranchColumns({ state }: KernelWriter): Map<number, UnifiedColumn> {
    const wanted = [...this.#requiredColumns];
    const shapes = this.#branches.map(({ stream, layout }) => {
      const columns = emitPipelineSteps(new KernelWriter(state), stream, layout);
      return wanted.map((c) => columns[c]!());
    });
    return new Map(wanted.map((c, w) => [c, unifyColumn(shapes.map((own) => own[w]!))]));
  }
}

function isOnlyNull({ form, least, greatest }: ColumnShape): boolean {
  return form.kind !== 'id' && least > greatest;
}

function isSameEncoding(one: Form, other: Form): boolean {
  return one.kind === 'id' && other.kind === 'id' ? one.values === other.values : isSameForm(one, other);
}

function unifyColumn(shapes: readonly ColumnShape[]): UnifiedColumn {
  const present = shapes.filter((shape) => !isOnlyNull(shape));
  const { form } = present[0] ?? shapes[0]!;
  const nullable = present.length < shapes.length || shapes.some((shape) => shape.nullable);
  if (present.every((shape) => isSameEncoding(shape.form, form))) {
    const least = Math.min(...present.map(({ least }) => (Number.isNaN(least) ? Number.NEGATIVE_INFINITY : least)));
    const greatest = Math.max(
      ...present.map(({ greatest }) => (Number.isNaN(greatest) ? Number.POSITIVE_INFINITY : greatest)),
    );
    const missing = form.kind === 'id' ? `${NO_ID}` : 'NaN';
    return {
      shape: { form, nullable, least, greatest },
      convert: (_, { code }, branch) => (isOnlyNull(shapes[branch]!) ? missing : code),
    };
  }
  return unifyStringColumn(shapes, nullable) ?? unifyByIdRanges(shapes, nullable);
}

/** Gives the strings of each branch a range of the common ids, so that later steps can still read their bytes. */
function unifyStringColumn(shapes: readonly ColumnShape[], nullable: boolean): UnifiedColumn | undefined {
  const ranges = shapes.flatMap((shape) => (isOnlyNull(shape) ? EMPTY_STRING_RANGE : (stringIdRangeOf(shape) ?? [])));
  if (ranges.length < shapes.length || !(sum(ranges.map(({ extent }) => extent)) < MAX_VALUE_ID)) return undefined;
  const values = new CombinedStringPool(ranges);
  return {
    shape: idShape(values, nullable, values.starts.at(-1)!),
    convert: (writer, { code }, branch) => {
      if (isOnlyNull(shapes[branch]!)) return `${NO_ID}`;
      return `(${code} < 0 ? ${NO_ID} : ${code} + ${writer.constant(values, `start ${branch}`, () => values.starts[branch])})`;
    },
  };
}

/** Gives each branch a range of the common ids. Numbers are first added to a list. */
function unifyByIdRanges(shapes: readonly ColumnShape[], nullable: boolean): UnifiedColumn {
  const lists = shapes.map((shape): ValuePool => {
    if (shape.form.kind === 'id') return shape.form.values;
    return isOnlyNull(shape) ? { size: 0, at: () => null } : new ValueList();
  });
  const sizes = lists.map(({ size }) => size);
  const bounded = sizes.filter(Number.isFinite);
  const share = Math.floor((MAX_VALUE_ID - sum(bounded)) / (sizes.length - bounded.length));
  const extents = sizes.map((size) => (Number.isFinite(size) ? size : share));
  const starts = extents.map((_, branch) => sum(extents.slice(0, branch)));
  const values: ValuePool = {
    size: sum(sizes),
    hasManyBlocks: lists.some(({ hasManyBlocks }) => hasManyBlocks === true),
    at: (id) => {
      let branch = starts.length - 1;
      while (starts[branch]! > id) branch--;
      return lists[branch]!.at(id - starts[branch]!);
    },
  };
  return {
    shape: idShape(values, nullable, sum(extents)),
    convert: (writer, term, branch) => {
      if (isOnlyNull(shapes[branch]!)) return `${NO_ID}`;
      let { code } = term;
      if (term.form.kind !== 'id') {
        const [list, box] = [lists[branch] as ValueList, valueDecoderFor(term.form)];
        writer.state.mayFallBack = true;
        code = `${writer.constant(list, 'add', () => (number: number) => list.add(box(number)))}(${code})`;
      } else if (!Number.isFinite(sizes[branch]) && !(term.greatest < share)) {
        code = `(${code} < ${share} ? ${code} : ${writer.constant(failTooManyValues, 'too many', () => failTooManyValues)}())`;
      }
      return `(${isNull(term)} ? ${NO_ID} : ${code} + ${writer.constant(values, `start ${branch}`, () => starts[branch])})`;
    },
  };
}

function failTooManyValues(): never {
  throw new Unsupported('a branch of the union has too many values');
}
