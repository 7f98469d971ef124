/** The public API of the binlog. */

export { BinlogNode, gcLimitOf } from './binlog-node.ts';
export { EMPTY_PREFIX, extendPrefix } from './files/file-checksums.ts';
export { LogFiles, type LogFilesOptions } from './files/log-files.ts';
export { logName, logNumber } from './files/log-names.ts';
export { EventBuffer } from './format/event-buffer.ts';
export { DamagedLog, type ParsedEvent, readEvents } from './format/event-reader.ts';
export {
  CHECKSUM_BYTES,
  EVENT,
  EVENT_FLAG,
  EVENT_LENGTH_OFFSET,
  HEADER_BYTES,
  isGtidEvent,
  MAGIC,
  ROWS_FLAG,
} from './format/event-types.ts';
export { gtid, previousGtids, query, rotate, xid } from './format/events.ts';
export { assignEventPositions, writeEventChecksum } from './format/place-events.ts';
export { beginRows, rowImageColumnsOf, writeImage } from './format/rows-event.ts';
export { readRows, tableNumberOf } from './format/rows-reader.ts';
export { gtidText, type ParsedGtidEvent, readGtid, readQuery } from './format/statement-reader.ts';
export { isReplicated, tableFormat } from './format/table-format.ts';
export { tableMap } from './format/table-map.ts';
export { type MappedTable, readTableMap } from './format/table-reader.ts';
export { LogCopy } from './log-copy.ts';
export type { CommittedTransaction, KeyChange, TransactionItem } from './merge/committed-transaction.ts';
export { TransactionMerge } from './merge/transaction-merge.ts';
export { finishLog, hasLog, openBinlogNode } from './open-node.ts';
export { HistoryForkedError } from './pipeline.ts';
export { SessionDecoder } from './replay/session-decoder.ts';
export { SourceDecoder } from './replay/stream-decoder.ts';
export { xaPrepareInfo } from './serve/event-lines.ts';
export { ServedLog } from './serve/served-log.ts';
export { endLog } from './start-record.ts';
export type { PeerBinlogNodes } from './take-over.ts';
export { serveBinlog, ThreadLog } from './thread-log.ts';
export { readSnapshotRows } from './translate/filled-table.ts';
export {
  parseSchemaRecordChange,
  type SchemaRecordChange,
  TrackedSchema,
  type TrackedTable,
} from './translate/followed-schema.ts';
export { Translator } from './translate/translator.ts';
