/** Decodes what a MariaDB source logs differently from MySQL. */

import { ByteReader } from '../../base/index.ts';
import { findCharset, findCollation } from '../../engine/index.ts';
import { fromMariaDbCollation, mariaDbCollationName } from '../../parser/index.ts';
import { EVENT } from './event-types.ts';
import { type QueryEvent, xaXidText } from './events.ts';

export const MARIADB_EVENT = {
  annotateRows: 160,
  binlogCheckpoint: 161,
  gtid: 162,
  gtidList: 163,
  startEncryption: 164,
  compressedQuery: 165,
} as const;

/** Maps the type of each compressed rows event to that of its plain form. */
export const UNCOMPRESSED_ROWS: ReadonlyMap<number, number> = new Map([
  [166, EVENT.writeRowsV1],
  [167, EVENT.updateRowsV1],
  [168, EVENT.deleteRowsV1],
]);

const GTID_FLAG = { standalone: 1, groupCommitId: 2, preparedXa: 64, completedXa: 128 } as const;
const EXTRA_FLAG = { startAlter: 2, rollbackAlter: 8 } as const;

export interface MariaDbGtid {
  /** One statement follows. Otherwise the event stands for BEGIN. */
  readonly isStatement: boolean;
  /** The id of the XA transaction that the following events prepare. */
  readonly xid: string | undefined;
  /** The statement announces or cancels a two-phase ALTER, and changes nothing. */
  readonly isVoid: boolean;
}

export function readMariaDbGtid(body: Buffer): MariaDbGtid {
  const reader = new ByteReader(body, 12);
  const flags = reader.u8();
  if ((flags & GTID_FLAG.groupCommitId) !== 0) reader.skip(8);
  let xid: string | undefined;
  if ((flags & (GTID_FLAG.preparedXa | GTID_FLAG.completedXa)) !== 0) {
    const [formatId, gtridLength, bqualLength] = [reader.u32le(), reader.u8(), reader.u8()];
    xid = xaXidText({ formatId, gtrid: reader.bytes(gtridLength), bqual: reader.bytes(bqualLength) }).toLowerCase();
  }
  const extra = reader.atEnd ? 0 : reader.u8();
  return {
    isStatement: (flags & GTID_FLAG.standalone) !== 0,
    xid: (flags & GTID_FLAG.preparedXa) === 0 ? undefined : xid,
    isVoid: (extra & (EXTRA_FLAG.startAlter | EXTRA_FLAG.rollbackAlter)) !== 0,
  };
}

/** MariaDB has this setting among the option bits. */
const EXPLICIT_TIMESTAMP_DEFAULTS = 1 << 24;

/** A session's collation that has no replacement gets the default one of its character set. */
function mysqlCollation(id: number): number {
  const name = mariaDbCollationName(id) ?? '';
  const charset = name.split('_')[0] ?? '';
  return (
    (findCollation(fromMariaDbCollation(name).name) ?? findCollation(findCharset(charset)?.defaultCollation ?? ''))
      ?.id ?? id
  );
}

/** Returns the default collation of each character set that the event names one for. */
export function defaultCollationsOf({ charsetCollations = [] }: QueryEvent): Readonly<Record<string, string>> {
  return Object.fromEntries(
    charsetCollations.map(([charset, id]) => [findCollation(charset)?.charset, mariaDbCollationName(id)]),
  );
}

/** Replaces the session settings of a statement by their closest equivalents in MySQL. */
export function fromMariaDbQuery(event: QueryEvent): QueryEvent {
  return {
    ...event,
    // The higher bits mean other modes than in MySQL.
    sqlMode: BigInt.asUintN(32, event.sqlMode),
    collations: event.collations.map(mysqlCollation) as [number, number, number],
    timestampsAreNullable: ((event.options ?? 0) & EXPLICIT_TIMESTAMP_DEFAULTS) !== 0,
  };
}
