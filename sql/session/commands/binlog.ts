/** The BINLOG '…' statement, which applies base64-encoded row events from the output of mysqlbinlog. */

import { sqlErrors } from '../../../engine/index.ts';
import type { BinlogStatement } from '../../../parser/index.ts';
import type { EventDecoder, ReplayedRows } from '../../statement/event-decoder.ts';
import type { PrivilegeRequirement } from '../../statement/required-privileges.ts';
import type { Session, SessionWith } from '../state/session.ts';

const BASE64 = /^[A-Za-z0-9+/]*={0,2}$/;

/** A session's decoder remembers the format description and the table maps of its earlier BINLOG statements. */
const decoders = new WeakMap<Session, EventDecoder>();

/** Throws if the events are invalid or their rows cannot be applied. In that case none of them takes effect. */
export async function runBinlog(session: SessionWith<'openDecoder'>, { text }: BinlogStatement): Promise<void> {
  const decoder = decoders.get(session) ?? session.server.openDecoder?.();
  if (decoder === undefined) throw sqlErrors.notSupportedYet('BINLOG');
  decoders.set(session, decoder);
  const events = decoder.decode(bytesOf(text));
  if (!session.access.hasGlobalPrivilege('SUPER', 'BINLOG_ADMIN')) session.access.check(events.map(requiredPrivilege));
  if (events.length > 0) await session.statements.applyRowEvents(events);
}

/** An account with REPLICATION_APPLIER alone changes only what it could change with statements. */
function requiredPrivilege({ database, table, kind }: ReplayedRows): PrivilegeRequirement {
  return { kind: 'table', database, table, privileges: [kind.toUpperCase()], isOnWhole: true };
}

/** Decodes the base64 text. Each event starts on a new line and is padded separately. */
function bytesOf(text: string): Buffer {
  const parts = text.split(/(?<==)\s+/);
  const bytes = parts.map((part) => {
    const digits = part.replaceAll(/\s+/g, '');
    if (!BASE64.test(digits) || digits.length % 4 !== 0) throw sqlErrors.base64DecodeError();
    return Buffer.from(digits, 'base64');
  });
  return Buffer.concat(bytes);
}
