/**
 * Passes the DDL and account statements of a dump through the client's filter. Events keep their length, because clients
 * compute their position from the lengths. A statement that is left out becomes one without effect, so that the client
 * still records its GTID.
 */

import { sqlErrors } from '../../engine/index.ts';
import type { DumpClient, DumpRequest } from '../../sql/index.ts';
import { readEvent } from '../format/event-reader.ts';
import { EVENT, EVENT_TYPE_OFFSET, isGtidEvent } from '../format/event-types.ts';
import { writeEventChecksum } from '../format/place-events.ts';
import { queryTextOffset, readQuery } from '../format/statement-reader.ts';

type StatementFilter = NonNullable<DumpRequest['filterStatement']>;

/** Offsets in the body of a QUERY event: the first of its lengths, and the text if all lengths are zero. */
const [LENGTHS_AT, BARE_TEXT_AT] = [8, 14];
/** MySQL records the GTID of a single statement only if it commits implicitly. */
const NO_OP_STATEMENT = 'FLUSH ENGINE LOGS';
const TRANSACTION_CONTROL = /^(BEGIN$|XA )/;

export class FilteredClient implements DumpClient {
  readonly #client: DumpClient;
  readonly #filter: StatementFilter;
  readonly #hasChecksums: boolean;
  /** A statement inside a transaction belongs to rows, which the replica filters itself. */
  #isAfterGtid = false;

  constructor(client: DumpClient, filter: StatementFilter, hasChecksums: boolean) {
    this.#client = client;
    this.#filter = filter;
    this.#hasChecksums = hasChecksums;
  }

  get isGone(): boolean {
    return this.#client.isGone;
  }

  onGone(wake: () => void): void {
    this.#client.onGone(wake);
  }

  send(event: Uint8Array): Promise<void> | undefined {
    const type = event[EVENT_TYPE_OFFSET] as number;
    if (isGtidEvent(type)) this.#isAfterGtid = true;
    if (type !== EVENT.query || !this.#isAfterGtid) return this.#client.send(event);
    this.#isAfterGtid = false;
    return this.#client.send(this.#filtered(Buffer.from(event)));
  }

  #filtered(event: Buffer): Buffer {
    const { body, flags } = readEvent(event, 0, this.#hasChecksums);
    const query = readQuery(body, flags);
    if (TRANSACTION_CONTROL.test(query.text)) return event;
    const { database, invoker, collations, sqlMode } = query;
    const text = body.subarray(queryTextOffset(body));
    const kept = this.#filter({
      text,
      database,
      sqlMode,
      invoker: invoker && `${invoker.user}@${invoker.host}`,
      clientCollation: collations[0],
    });
    if (kept === text) return event;
    if (kept === undefined) body.fill(0, LENGTHS_AT).fill(' ', BARE_TEXT_AT).write(NO_OP_STATEMENT, BARE_TEXT_AT);
    else if (kept.length <= text.length) kept.copy(text.fill(' '));
    else throw sqlErrors.sourceFatalErrorReadingBinlog('A filtered statement does not fit into its event; skip it');
    if (this.#hasChecksums) writeEventChecksum(event);
    return event;
  }
}
