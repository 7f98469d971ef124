/**
 * Decides when a statement's operators spill to disk. By default, they may use the memory that the server has
 * available. A session can set lower limits with MySQL's variables: sort_buffer_size for sorts, join_buffer_size for
 * joins, and tmp_table_size and max_heap_table_size for the rest. These are ignored while they have their default
 * values.
 */

import { defined, type TemporaryFile, type TemporaryFiles } from '../../../base/index.ts';
import type { SpillPurpose, SpillSpace } from '../../../engine/index.ts';
import type { StatementFrame } from '../../statement/frame.ts';
import { findVariable } from '../variables/variable-definition.ts';
import type { EvaluatingSession } from './statement-evaluation.ts';

/** The share of its quota that a statement uses before spilling. The rest is for operators that cannot spill. */
const SPILL_THRESHOLD_FRACTION = 0.5;

/** The share of the quota that an operator may always hold, because less is not worth a file. */
const MIN_SPILL_QUOTA_FRACTION = 1 / 32;
const ALWAYS_SPILLABLE_BYTES = 4 * 1024 * 1024;

/** About what an operator has in the buffers of its partitions, and on the way to its file. */
const SPILL_BUFFER_BYTES = 3 * 1024 * 1024;

const LIMIT_VARIABLES_BY_USE: Readonly<Record<SpillPurpose, readonly string[]>> = {
  sort: ['sort_buffer_size'],
  join: ['join_buffer_size'],
  table: ['tmp_table_size', 'max_heap_table_size'],
  loops: [],
};

export class StatementSpill implements SpillSpace {
  readonly #files: TemporaryFiles;
  readonly #session: EvaluatingSession;
  readonly #statement: StatementFrame;
  readonly #limits = new Map<SpillPurpose, number>();
  readonly #spilledPurposes = new Set<SpillPurpose>();

  constructor(files: TemporaryFiles, session: EvaluatingSession, statement: StatementFrame) {
    this.#files = files;
    this.#session = session;
    this.#statement = statement;
  }

  shouldSpill(use: SpillPurpose, heldBytes: number, moreBytes: number): boolean {
    if (!this.#exceedsMemory(use, heldBytes, moreBytes)) return false;
    if (!this.#spilledPurposes.has(use) && (use === 'sort' || use === 'table')) {
      this.#spilledPurposes.add(use);
      this.#session.usage.countInStatement(use === 'sort' ? 'Sort_merge_passes' : 'Created_tmp_disk_tables');
    }
    return true;
  }

  #exceedsMemory(use: SpillPurpose, heldBytes: number, moreBytes: number): boolean {
    const { memory, statementMemoryBytes: quotaBytes } = this.#session.server;
    const wanted = heldBytes + moreBytes;
    if (wanted > this.#limitOf(use)) return true;
    if (wanted < Math.min(quotaBytes * MIN_SPILL_QUOTA_FRACTION, ALWAYS_SPILLABLE_BYTES)) return false;
    return (
      this.#statement.heldBytes + moreBytes > quotaBytes * SPILL_THRESHOLD_FRACTION || memory.isUnderPressure(moreBytes)
    );
  }

  #limitOf(use: SpillPurpose): number {
    let limit = this.#limits.get(use);
    if (limit === undefined) {
      limit = Math.min(...LIMIT_VARIABLES_BY_USE[use].map((name) => this.#setting(name)));
      this.#limits.set(use, limit);
    }
    return limit;
  }

  #setting(name: string): number {
    const definition = defined(findVariable(name), name);
    const value = this.#session.state.variables.get(definition);
    return value === definition.default ? Number.POSITIVE_INFINITY : Number(value);
  }

  create(): TemporaryFile {
    this.#statement.holdInTransit(this.#files, SPILL_BUFFER_BYTES);
    this.#session.usage.counters.add('Created_tmp_files');
    return this.#files.create();
  }
}
