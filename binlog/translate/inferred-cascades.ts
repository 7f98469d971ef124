/**
 * Guesses which rows events result from foreign key actions, for the event formats without 'recorded-cascades'. The guess is
 * wrong for some self-references and cycles. It must not be improved, because all nodes have to write the same bytes for
 * a commit in those formats.
 */

import { type Datum, isCascading } from '../../engine/index.ts';
import type { EventBuffer } from '../format/event-buffer.ts';
import { ROWS_FLAG, ROWS_FLAGS_OFFSET } from '../format/event-types.ts';
import type { ChangeKind } from '../format/rows-event.ts';
import type { ChildForeignKey, TrackedTable } from './followed-schema.ts';
import { actionOf } from './reached-tables.ts';
import type { StoredChange } from './transaction-events.ts';

interface PossibleCascade {
  readonly table: TrackedTable;
  readonly kind: ChangeKind;
  /** The offsets of the events in the buffer. */
  starts: number[];
}

export class InferredCascades {
  /** The events whose cause may still arrive. */
  #candidateCascades: PossibleCascade[] = [];
  readonly #putsParentsFirst: boolean;

  /** `putsParentsFirst` is true if cascaded rows precede the rows that they cascade to in turn, as in MySQL. */
  constructor(putsParentsFirst: boolean) {
    this.#putsParentsFirst = putsParentsFirst;
  }

  /** Records the start of an event. Returns false if no foreign key action can have caused it. */
  note(table: TrackedTable, kind: ChangeKind, start: number, isGoingOn: boolean): boolean {
    if (kind === 'write' || !table.isReachable) return false;
    const last = this.#candidateCascades.at(-1);
    if (isGoingOn && last !== undefined && last.table === table) last.starts.push(start);
    else this.#candidateCascades.push({ table, kind, starts: [start] });
    return true;
  }

  /** Called when `change` starts an event. Flags the earlier events that it caused, directly or transitively. */
  flagEventsCausedBy(out: EventBuffer, table: TrackedTable, kind: ChangeKind, change: StoredChange): void {
    if (this.#candidateCascades.length === 0 || kind === 'write') return;
    let causes = cascadeCausesIn(table, kind).filter(({ child }) => causesCascade(table, child, kind, change));
    while (causes.length > 0) {
      const followed: PossibleCascade[] = [];
      this.#candidateCascades = this.#candidateCascades.filter((earlier) => {
        if (!causes.some((cause) => cause.child.table === earlier.table && isCascadeCause(cause, earlier.kind)))
          return true;
        flagNoForeignKeyChecks(out, earlier.starts);
        followed.push(earlier);
        return false;
      });
      // In older event formats, transitively caused events precede their cause and are already flagged.
      causes = this.#putsParentsFirst
        ? followed.flatMap((earlier) => cascadeCausesIn(earlier.table, earlier.kind))
        : [];
    }
  }

  /**
   * Called before events leave the buffer. Flags all undecided ones, which is harmless because their cascaded changes
   * are in the binlog too.
   */
  flagUndecided(out: EventBuffer): void {
    for (const open of this.#candidateCascades) {
      flagNoForeignKeyChecks(out, open.starts);
      open.starts = [];
    }
  }

  /** Called at the end of a statement. Returns the remaining events, which the statement caused directly. */
  takeDirectChanges(): readonly Pick<PossibleCascade, 'table' | 'kind'>[] {
    const rest = this.#candidateCascades;
    if (rest.length > 0) this.#candidateCascades = [];
    return rest;
  }
}

function flagNoForeignKeyChecks(out: EventBuffer, starts: readonly number[]): void {
  for (const start of starts) out.setFlagsAt(start + ROWS_FLAGS_OFFSET, ROWS_FLAG.noForeignKeyChecks);
}

/** A change of a table that may cascade through a foreign key. */
interface CascadeCause {
  readonly table: TrackedTable;
  readonly kind: ChangeKind;
  readonly child: ChildForeignKey;
}

function cascadeCausesIn(table: TrackedTable, kind: ChangeKind): CascadeCause[] {
  return table.children.filter((child) => isCascading(actionOf(child, kind))).map((child) => ({ table, kind, child }));
}

/**
 * Returns whether the cause produces a change of kind `followed` in the child table. Self-referencing deletes share one
 * event; see `CascadeCandidateRow`.
 */
function isCascadeCause({ table, kind, child }: CascadeCause, followed: ChangeKind): boolean {
  const goes = kind === 'delete' && actionOf(child, kind) === 'CASCADE';
  return followed === (goes ? 'delete' : 'update') && !(goes && child.table === table);
}

/** A deleted row that may have been deleted by a cascade from its parent in the same table. */
export interface CascadeCandidateRow {
  goesWith(parent: StoredChange): boolean;
}

/** Returns undefined if the row cannot be deleted by a self-referencing foreign key. */
export function cascadeCandidateOf(
  table: TrackedTable,
  { beforeKey, before }: StoredChange,
): CascadeCandidateRow | undefined {
  const key = table.selfReference;
  if (key === undefined || before === undefined) return undefined;
  const valuesOf = (row: readonly Datum[], names: readonly string[]): readonly Datum[] =>
    names.map(
      (name) =>
        row[table.format.columns.findIndex((column) => column.name.toLowerCase() === name.toLowerCase())] ?? null,
    );
  const wanted = valuesOf(table.rows.read(beforeKey, before), key.columns);
  if (wanted.includes(null)) return undefined;
  return {
    goesWith: (parent) => {
      if (parent.before === undefined) return false;
      const found = valuesOf(table.rows.read(parent.beforeKey, parent.before), key.referencedColumns);
      return found.every((value, i) => isSameDatum(value, wanted[i] ?? null));
    },
  };
}

/** Returns whether a change cascades. An update does so only if it changed a referenced column. */
function causesCascade(
  table: TrackedTable,
  { foreignKey }: ChildForeignKey,
  kind: ChangeKind,
  change: StoredChange,
): boolean {
  const { beforeKey, before, afterKey, after } = change;
  if (kind === 'delete' || before === undefined || after === undefined) return true;
  const [old, next] = [table.rows.read(beforeKey, before), table.rows.read(afterKey, after)];
  const names = foreignKey.referencedColumns.map((name) => name.toLowerCase());
  return table.format.columns.some(
    ({ name }, i) => names.includes(name.toLowerCase()) && !isSameDatum(old[i] ?? null, next[i] ?? null),
  );
}

function isSameDatum(left: Datum, right: Datum): boolean {
  return left === right || (left !== null && right !== null && String(left) === String(right));
}
