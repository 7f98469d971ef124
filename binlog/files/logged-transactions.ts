/** Scans binlog files for their transactions: GTID, commit timestamp and end position. */

import type { Ts } from '../../base/index.ts';
import { GtidSet } from '../../engine/index.ts';
import { readEvents } from '../format/event-reader.ts';
import { EVENT, EVENT_LENGTH_OFFSET, isGtidEvent } from '../format/event-types.ts';
import { gtidSource, readGtid, readQuery } from '../format/statement-reader.ts';
import type { LogReader } from './log-reader.ts';

export interface LoggedTransaction {
  readonly source: string;
  readonly number: bigint;
  readonly commitTs: Ts;
  /** The position after the transaction. */
  readonly end: number;
  /** The size of the events after the GTID event. */
  readonly bodyBytes: number;
}

/** Visits the transactions from the reader's position to the end of its file, until `visit` returns false. Closes the reader. */
export async function visitTransactions(
  reader: LogReader,
  visit: (transaction: LoggedTransaction) => boolean,
): Promise<void> {
  for await (const transaction of readTransactions(reader)) if (!visit(transaction)) return;
}

/** Yields the transactions from the reader's position to the end of its file. Closes the reader. */
export async function* readTransactions(reader: LogReader): AsyncGenerator<LoggedTransaction, undefined> {
  let begun: Omit<LoggedTransaction, 'commitTs'> | undefined;
  try {
    for (let from = reader.position, events = await reader.next(); events !== undefined; events = await reader.next()) {
      for (const event of readEvents(events, 0)) {
        if (isGtidEvent(event.type)) {
          const gtid = readGtid(event.type, event.body);
          begun = {
            source: gtidSource(gtid),
            number: BigInt(gtid.number),
            end: from + event.at + gtid.transactionBytes,
            bodyBytes: gtid.transactionBytes - events.readUInt32LE(event.at + EVENT_LENGTH_OFFSET),
          };
        }
        const commitTs = commitTsOfEvent(event.type, event.body, event.flags);
        if (commitTs === undefined || begun === undefined) continue;
        yield { ...begun, commitTs };
      }
      from = reader.position;
    }
  } finally {
    await reader.close();
  }
}

/**
 * Returns the commit timestamp if the event ends a transaction. It is stored as the XID. A QUERY event without an XID
 * carries it in a status variable that is irrelevant to its statement.
 */
function commitTsOfEvent(type: number, body: Buffer, flags: number): Ts | undefined {
  if (type === EVENT.xid) return body.readBigUInt64LE(0) as Ts;
  if (type !== EVENT.query) return undefined;
  const { ddlXid, changedTables } = readQuery(body, flags);
  return (ddlXid ?? changedTables) as Ts | undefined;
}

/** Accumulates GTIDs cheaply: consecutive numbers extend one interval, and the set is built only on request. */
export class GtidSetBuilder {
  #set: GtidSet;
  #sourceUuid = '';
  #intervalFirst = 1n;
  #intervalLast = 0n;

  constructor(set: GtidSet) {
    this.#set = set;
  }

  add({ source, number }: Pick<LoggedTransaction, 'source' | 'number'>): void {
    if (source === this.#sourceUuid && number === this.#intervalLast + 1n) {
      this.#intervalLast = number;
      return;
    }
    this.#set = this.all;
    [this.#sourceUuid, this.#intervalFirst, this.#intervalLast] = [source, number, number];
  }

  get all(): GtidSet {
    return this.#sourceUuid === ''
      ? this.#set
      : this.#set.union(GtidSet.of(this.#sourceUuid, this.#intervalFirst, this.#intervalLast));
  }
}
