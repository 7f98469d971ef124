/** Runs the BEFORE and AFTER triggers of one table. */

import type { ValueOrPromise } from '../../../base/index.ts';
import {
  type Datum,
  type EvaluationContext,
  generatesIds,
  sqlErrors,
  type TableInfo,
  timestampForNull,
} from '../../../engine/index.ts';
import type { ProgramInfo, TriggerInfo } from '../../statement/program-info.ts';
import type { WriteSession } from './write-session.ts';

/** Checks NOT NULL columns after the BEFORE triggers, which may have left NULL in them. Throws error 1048. */
export function checkNulls(table: TableInfo, values: Datum[], context: EvaluationContext): void {
  for (const column of table.columns) {
    const { offset, type, name, generated } = column;
    if (values[offset] === null && !type.nullable && !generatesIds(column) && generated === undefined) {
      const now = timestampForNull(type, context);
      if (now === undefined) throw sqlErrors.badNull(name);
      values[offset] = now;
    }
  }
}

type Event = TriggerInfo['event'];

interface Triggers {
  readonly before: readonly ProgramInfo[];
  readonly after: readonly ProgramInfo[];
}

export class RowTriggers {
  readonly #table: TableInfo;
  readonly #byEvent: Readonly<Record<Event, Triggers | undefined>>;

  constructor(all: readonly ProgramInfo[], table: TableInfo) {
    this.#table = table;
    const of = (event: Event): Triggers | undefined => {
      const own = all.filter(({ trigger }) => trigger?.event === event);
      if (own.length === 0) return undefined;
      const at = (time: TriggerInfo['time']) => own.filter(({ trigger }) => trigger?.time === time);
      return { before: at('BEFORE'), after: at('AFTER') };
    };
    this.#byEvent = { INSERT: of('INSERT'), UPDATE: of('UPDATE'), DELETE: of('DELETE') };
  }

  has(event: Event): boolean {
    return this.#byEvent[event] !== undefined;
  }

  hasBefore(event: Event): boolean {
    return (this.#byEvent[event]?.before.length ?? 0) > 0;
  }

  /** Runs the BEFORE triggers with the old and the new row. They may modify `after`. */
  before({ statement }: WriteSession, event: Event, before?: readonly Datum[], after?: Datum[]): ValueOrPromise<void> {
    const triggers = this.#byEvent[event]?.before;
    if (triggers === undefined || triggers.length === 0) return undefined;
    return statement.fireTriggers(triggers, this.#table, { before, after });
  }

  after(session: WriteSession, event: Event, before?: readonly Datum[], row?: readonly Datum[]): ValueOrPromise<void> {
    const triggers = this.#byEvent[event]?.after;
    if (triggers === undefined || triggers.length === 0) return undefined;
    // AFTER triggers get a copy, so they cannot change the row that was written.
    return session.statement.fireTriggers(triggers, this.#table, { before, after: row?.slice() });
  }
}
