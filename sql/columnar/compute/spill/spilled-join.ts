/**
 * A hash join whose build side exceeds the memory quota. Both sides are written to the spill file. The build side is
 * then loaded one part at a time, and the whole probe side is read for each part. Unlike partitioning by hash, this
 * also works if many rows have the same key. One flag per probe row records whether it has found a match.
 */

import type { MemoryTracker } from '../../../../engine/index.ts';
import type { PhysicalJoinType } from '../../../planning/plan/physical-plan.ts';
import { NO_ID } from '../form.ts';
import type { RightBuildHashJoin } from '../join-step.ts';
import type { JoinTable } from '../join-table.ts';
import type { KernelState, KernelWriter } from '../kernel.ts';
import type { Chunk, Source } from '../source.ts';
import { emitPipelineSteps, type Step, type Stream, withStep } from '../stream.ts';
import type { Columns, CompiledTerm } from '../term.ts';
import type { SpilledRows } from './spilled-rows.ts';

/** The layout of the last pass, which returns the probe rows according to their flags. */
const LAST_PASS_LAYOUT = 'last';

export interface SpilledSides {
  /** Its table is refilled for each part. */
  readonly build: RightBuildHashJoin;
  readonly parts: readonly SpilledRows[];
  /** The probe side, which can be read repeatedly, and whose chunks' `base` counts its rows. */
  readonly probe: Stream;
  readonly probeRows: number;
}

export class SpilledJoinSource implements Source {
  readonly #type: PhysicalJoinType;
  readonly #sides: SpilledSides;
  readonly #table: JoinTable;
  readonly #isMatched: Uint8Array;
  /** The state of the loops, whose slots hold the index of the current part. */
  #state: KernelState | undefined;

  constructor(type: PhysicalJoinType, sides: SpilledSides, memory: MemoryTracker) {
    const flags = type === 'inner' ? 0 : sides.probeRows;
    memory.consume(flags);
    this.#type = type;
    this.#sides = sides;
    this.#table = sides.build.table!;
    this.#isMatched = new Uint8Array(flags);
  }

  *chunks(): Generator<Chunk> {
    const { parts, probe } = this.#sides;
    const table = this.#table;
    for (const [number, part] of parts.entries()) {
      this.#state?.forget(table.index);
      table.replaceRows(part.blocks());
      const probes = table.probesPerCall();
      for (const chunk of probe.source.chunks()) {
        for (let from = chunk.from; from < chunk.to; from += probes) {
          yield { ...chunk, from, to: Math.min(from + probes, chunk.to), layout: `${number}` };
        }
      }
    }
    if (this.#type !== 'inner') for (const chunk of probe.source.chunks()) yield { ...chunk, layout: LAST_PASS_LAYOUT };
  }

  columns(writer: KernelWriter, layout: string): Columns {
    this.#state = writer.state;
    const { build, probe } = this.#sides;
    const type = this.#type;
    if (type === 'inner') return emitPipelineSteps(writer, withStep(probe, build.innerStep), '');
    const flag = `${writer.constant(this, 'flags', () => this.#isMatched)}[base + i]`;
    if (layout === LAST_PASS_LAYOUT) {
      writer.line(`if (${flag} === ${type === 'semi' ? 0 : 1}) continue;`);
      const left = emitPipelineSteps(writer, probe, '');
      return type === 'left' ? [...left, ...build.rightColumns((shape) => nullPaddingTerm(shape))] : left;
    }
    if (type !== 'left') writer.line(`if (${flag} === 1) continue;`);
    const mark: Step = (_, pairs) => {
      writer.line(`${flag} = 1;`);
      const width = pairs.length - build.rightWidth;
      if (type === 'left')
        return pairs.map((column, c) => (c < width ? column : () => ({ ...column(), nullable: true })));
      writer.line(`if (${flag} === 1) ${this.#table.finish().next === undefined ? 'continue' : 'break'};`);
      return pairs.slice(0, width);
    };
    return emitPipelineSteps(writer, withStep(withStep(probe, build.innerStep), mark), '');
  }
}

function nullPaddingTerm(shape: Omit<CompiledTerm, 'code'>): CompiledTerm {
  return { ...shape, nullable: true, code: shape.form.kind === 'id' ? `(${NO_ID})` : 'NaN' };
}
