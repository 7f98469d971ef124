/**
 * Builds the binlog events that enclose the rows of a transaction. The first is BEGIN or XA START, with the session's
 * variables. The last is XID, or the events that end an XA transaction.
 */

import type { Ts } from '../../base/index.ts';
import type { SessionSettings, XaMetadataRecord } from '../../sql/index.ts';
import { EventBuffer } from '../format/event-buffer.ts';
import { EVENT_FLAG } from '../format/event-types.ts';
import {
  type EventOrigin,
  type QueryEvent,
  query,
  type XaBranch,
  xaPrepare,
  xaXidText,
  xid,
} from '../format/events.ts';
import { mariaDbQuery } from '../format/mariadb.ts';
import { statusVariablesOf } from './status-variables.ts';

/** The session variables of a QUERY event. */
export type StatusVariables = Omit<QueryEvent, 'text' | 'database'>;

export interface TransactionFrame {
  readonly session: StatusVariables;
  /** The first event, for `EventBuffer.appendEncodedEvent`. */
  readonly first: Buffer;
  /** The session variables at the end of an XA transaction. */
  readonly end?: StatusVariables | undefined;
  readonly branch?: XaMetadataRecord | undefined;
}

/** Builds a frame. Use `TransactionFrameCache` unless the transaction is XA or carries its own session settings. */
export function uncachedFrame(session: StatusVariables, branch?: XaMetadataRecord): TransactionFrame {
  const text = branch === undefined ? 'BEGIN' : `XA START ${xaXidText(xaBranchOf(branch))}`;
  const out = new EventBuffer(128);
  query(out, { seconds: 0, serverId: 0 }, { ...session, database: '', text, flags: EVENT_FLAG.suppressUse });
  return { session, first: out.copy(), branch, end: branch && statusVariablesOf(branch.settings) };
}

function xaBranchOf({ gtrid, bqual, formatId, isOnePhase }: XaMetadataRecord): XaBranch {
  return { formatId, gtrid: Buffer.from(gtrid, 'latin1'), bqual: Buffer.from(bqual, 'latin1'), isOnePhase };
}

/**
 * Writes the events that end a transaction, one of which carries `commitTs`. `isPlain` means that all rows belong to
 * non-transactional tables.
 */
export function endTransaction(
  out: EventBuffer,
  origin: EventOrigin,
  { branch, end, session }: TransactionFrame,
  commitTs: Ts,
  isPlain: boolean,
): void {
  if (branch !== undefined) {
    const xaBranch = xaBranchOf(branch);
    query(out, origin, transactionEndQuery(`XA END ${xaXidText(xaBranch)}`, end as StatusVariables, commitTs));
    xaPrepare(out, origin, xaBranch);
  } else if (isPlain) {
    const { timeZone: _, ...rest } = session;
    query(out, origin, transactionEndQuery('COMMIT', rest, commitTs));
  } else xid(out, origin, commitTs);
}

/** Returns the XA COMMIT or XA ROLLBACK event of a prepared XA transaction. */
export function xaCompletionEvent(branch: XaMetadataRecord, session: StatusVariables, commitTs: Ts): QueryEvent {
  const text = `XA ${branch.isRolledBack === true ? 'ROLLBACK' : 'COMMIT'} ${xaXidText(xaBranchOf(branch))}`;
  return transactionEndQuery(text, session, commitTs);
}

function transactionEndQuery(text: string, session: StatusVariables, commitTs: Ts): QueryEvent {
  return { ...session, database: '', text, flags: EVENT_FLAG.suppressUse, changedTables: commitTs };
}

/** Caches the BEGIN event for each session kind, which is a numbered set of session variables shared by the cluster. */
export class TransactionFrameCache {
  readonly #sessionSettingsById: Map<number, SessionSettings>;
  readonly #frames = new Map<number, TransactionFrame>();
  readonly #isForMariaDb: boolean;

  constructor(kinds: Iterable<readonly [number, SessionSettings]>, isForMariaDb: boolean) {
    this.#sessionSettingsById = new Map(kinds);
    this.#isForMariaDb = isForMariaDb;
  }

  statusVariablesFor(settings: SessionSettings): StatusVariables {
    const parts = statusVariablesOf(settings);
    return this.#isForMariaDb ? mariaDbQuery(parts) : parts;
  }

  /** Registers a session kind. Its settings never change. */
  add(kind: number, settings: SessionSettings): void {
    this.#sessionSettingsById.set(kind, settings);
  }

  of(kind: number): TransactionFrame {
    let frame = this.#frames.get(kind);
    if (frame === undefined) {
      frame = uncachedFrame(this.statusVariablesFor(this.#sessionSettingsById.get(kind) ?? {}));
      this.#frames.set(kind, frame);
    }
    return frame;
  }
}
