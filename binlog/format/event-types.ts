/** The constants of binlog format version 4: event types, flags and sizes. */

export const EVENT = {
  query: 2,
  stop: 3,
  rotate: 4,
  intVar: 5,
  appendBlock: 9,
  rand: 13,
  userVar: 14,
  formatDescription: 15,
  xid: 16,
  beginLoadQuery: 17,
  executeLoadQuery: 18,
  tableMap: 19,
  writeRowsV1: 23,
  updateRowsV1: 24,
  deleteRowsV1: 25,
  incident: 26,
  heartbeat: 27,
  rowsQuery: 29,
  writeRows: 30,
  updateRows: 31,
  deleteRows: 32,
  gtid: 33,
  anonymousGtid: 34,
  previousGtids: 35,
  transactionContext: 36,
  viewChange: 37,
  xaPrepare: 38,
  partialUpdateRows: 39,
  transactionPayload: 40,
  taggedGtid: 42,
} as const;

export type EventType = (typeof EVENT)[keyof typeof EVENT];

/** Flags of the common header. */
export const EVENT_FLAG = {
  /** Set in the format description event while the file is being written. The checksum is computed with it cleared. */
  inUse: 0x0001,
  /** The statement depends on its connection's temporary tables. MySQL sets this for every DROP TABLE. */
  threadSpecific: 0x0004,
  /** The statement needs no USE of its database. */
  suppressUse: 0x0008,
  /** The event was generated for one client and is not in any file. */
  artificial: 0x0020,
  /** Readers that do not know the event type may skip the event. */
  ignorable: 0x0080,
} as const;

/** Flags of rows events. */
export const ROWS_FLAG = {
  statementEnd: 0x0001,
  /**
   * Disables foreign key checks. It is set for rows changed by a cascading action, so that a replica does not cascade
   * again.
   */
  noForeignKeyChecks: 0x0002,
  relaxedUniqueChecks: 0x0004,
  useSqlForeignKey: 0x0010,
} as const;

/** Flags of a TABLE_MAP. */
export const TABLE_MAP_FLAG = {
  lengthsAreExact: 0x0001,
  /**
   * The statement's rows are related to others by foreign keys, so a replica must apply all earlier transactions first.
   */
  nearForeignKey: 0x0002,
  /** The table has a generated invisible primary key. Without the flag, a MySQL replica takes its key for an extra column. */
  generatedKey: 0x0004,
} as const;

/** timestamp u32, type u8, server id u32, length u32, next position u32, flags u16. */
export const HEADER_BYTES = 19;
/** The offset of the flags in rows and TABLE_MAP events, after the table id. */
export const ROWS_FLAGS_OFFSET = HEADER_BYTES + 6;
export const CHECKSUM_BYTES = 4;
/** The magic number at the start of every binlog file. */
export const MAGIC = Uint8Array.of(0xfe, 0x62, 0x69, 0x6e);
/** Positions in event headers have 32 bits and wrap around in larger files. */
export const POSITION_WRAP = 2 ** 32;

/** Returns whether an event of this type starts a transaction that has a GTID. */
export function isGtidEvent(type: number): boolean {
  return type === EVENT.gtid || type === EVENT.taggedGtid;
}

/** The offsets of the fields in an event header. */
export const EVENT_TYPE_OFFSET = 4;
export const SERVER_ID_OFFSET = 5;
export const EVENT_LENGTH_OFFSET = 9;
export const EVENT_POSITION_OFFSET = 13;
export const EVENT_FLAGS_OFFSET = 17;
