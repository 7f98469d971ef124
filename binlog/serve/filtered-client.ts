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

/** Returns a client that passes on the result of `rewrite` instead of each event. */
export function rewritingClient(client: DumpClient, rewrite: (event: Uint8Array) => Uint8Array): DumpClient {
  return {
    get isGone() {
      return client.isGone;
    },
    onDisconnect: (wake) => client.onDisconnect(wake),
    send: (event) => client.send(rewrite(event)),
  };
}

export function filteredClient(client: DumpClient, filter: StatementFilter, hasChecksums: boolean): DumpClient {
  // A statement inside a transaction belongs to rows, which the replica filters itself.
  let isAfterGtid = false;
  return rewritingClient(client, (event) => {
    const type = event[EVENT_TYPE_OFFSET] as number;
    if (isGtidEvent(type)) isAfterGtid = true;
    if (type !== EVENT.query || !isAfterGtid) return event;
    isAfterGtid = false;
    return filterQueryEvent(Buffer.from(event), filter, hasChecksums);
  });
}

function filterQueryEvent(event: Buffer, filter: StatementFilter, hasChecksums: boolean): Buffer {
  const { body, flags } = readEvent(event, 0, hasChecksums);
  const query = readQuery(body, flags);
  if (TRANSACTION_CONTROL.test(query.text)) return event;
  const { database, invoker, collations, sqlMode } = query;
  const text = body.subarray(queryTextOffset(body));
  const kept = filter({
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
  if (hasChecksums) writeEventChecksum(event);
  return event;
}
