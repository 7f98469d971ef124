/**
 * The coprocessor request to TiKV for a translated DAG, and the reading of its response.
 *
 * TiKV's errors and warnings are never passed on, because their codes, texts and conditions differ from MySQL's. A
 * response with either is a refusal, after which the gateway evaluates the same ranges itself.
 */

import { type Key, type KeyRange, nextKey, prefixNextKey } from '../../../base/index.ts';
import { coprocessor, tipb } from '../../../base/rpc/index.ts';
import {
  type Batch,
  type DateTime,
  type Datum,
  type Decimal,
  encodeKeyDatum,
  type FieldType,
  HANDLE_START,
  plainVector,
  type TimeZone,
  timestampFromUtc,
  truncateToPrefix,
} from '../../../engine/index.ts';
import { outputTypes } from '../compile-dag.ts';
import { MAX_BATCH_ROWS } from '../limits.ts';
import type { CoprocessorReply, CoprocessorRequest, TikvDag } from '../request.ts';
import { DAG_REQUEST_TYPE, rangeToProto, remaining, rowsFromBytes, scanStatisticsOf } from '../wire/messages.ts';

/** The length of a record key with an integer handle. */
export const INT_RECORD_KEY_BYTES = HANDLE_START + 8;
const REFUSED: CoprocessorReply = { kind: 'refused' };

export function tikvRequestToProto(request: CoprocessorRequest, translated: TikvDag): coprocessor.Request {
  const isIntRecords = scansIntHandleRows(request);
  const asPoint = ({ start, end }: KeyRange): KeyRange =>
    isIntRecords && start.length === INT_RECORD_KEY_BYTES && end === nextKey(start)
      ? { start, end: prefixNextKey(start) }
      : { start, end };
  return coprocessor.Request.create({
    tp: DAG_REQUEST_TYPE,
    data: tipb.DAGRequest.encode(translated.message).finish(),
    startTs: request.at.ts,
    ranges: rangesOf(request).map((range) => rangeToProto(asPoint(range))),
    pagingSize: Number.isFinite(translated.maxPageRows) ? BigInt(request.pageRows) : 0n,
  });
}

function scansIntHandleRows({ dag: { scan } }: CoprocessorRequest): boolean {
  return scan.index === undefined && !scan.table.isCommonHandle;
}

/**
 * In a table with integer handles, TiKV reads a range that covers exactly one key prefix as a single key. A range that
 * starts with less than a whole key, such as that of all records, therefore starts at its smallest possible key instead.
 */
function rangesOf(request: CoprocessorRequest): readonly KeyRange[] {
  if (!scansIntHandleRows(request)) return request.ranges;
  return request.ranges
    .map(({ start, end }) => ({ start: start.padEnd(INT_RECORD_KEY_BYTES, '\0') as Key, end }))
    .filter(({ start, end }) => end === undefined || start < end);
}

export function tikvReplyFromProto(
  request: CoprocessorRequest,
  translated: TikvDag,
  response: coprocessor.Response,
): CoprocessorReply {
  if (response.otherError !== '') return REFUSED;
  const select = tipb.SelectResponse.decode(response.data);
  if (select.error !== undefined || select.warnings.length > 0 || (select.warningCount ?? 0n) > 0n) return REFUSED;
  // A store that does not account for every executor, or answers in another encoding, has misread the request.
  if (select.executionSummaries.length !== translated.message.executors.length) return REFUSED;
  if ((select.encodeType ?? 0) !== tipb.EncodeType.TypeDefault) return REFUSED;
  // An open end would count every remaining range as read.
  if (response.range?.start.length === 0 || response.range?.end.length === 0) return REFUSED;

  const { dag, settings } = request;
  const { types, groupKey } = translated;
  const chunks = select.chunks.map(({ rowsData }) => rowsFromBytes(rowsData ?? new Uint8Array(0), types, 0));
  const ordered = groupKey === undefined ? chunks : inScanOrder(chunks, groupKey, dag.scan.reverse);
  const wanted = outputTypes(dag);
  const batches = ordered
    .filter(({ length }) => length > 0)
    .map(({ length, columns }) => ({
      length,
      columns: wanted.map((type, i) =>
        plainVector(type, restoreZoneAndScale(columns[i]?.values ?? [], type, settings.timeZone)),
      ),
    }));
  const rest = remaining({ dag, ranges: rangesOf(request) }, response.range);
  return { kind: 'rows', batches, warnings: [], rest, examined: scanStatisticsOf(response) };
}

/** Sorts groups by the key of their first row, whose parts are their last columns. */
function inScanOrder(chunks: readonly Batch[], key: NonNullable<TikvDag['groupKey']>, reverse: boolean): Batch[] {
  const groups = chunks.flatMap(({ length, columns }) => {
    const parts = columns.slice(-key.length);
    return Array.from({ length }, (_, row) => {
      const encoded = key.map(({ type, prefixLength }, i) =>
        encodeKeyDatum(truncateToPrefix(parts[i]?.values[row] ?? null, type, prefixLength), type),
      );
      return { columns, row, key: encoded.join('') };
    });
  });
  groups.sort((a, b) => (a.key < b.key !== reverse ? -1 : 1));
  const batches: Batch[] = [];
  for (let from = 0; from < groups.length; from += MAX_BATCH_ROWS) {
    const some = groups.slice(from, from + MAX_BATCH_ROWS);
    const valuesAt = (i: number): Datum[] => some.map(({ columns, row }) => columns[i]?.values[row] ?? null);
    const columns = (chunks[0] as Batch).columns.map(({ type }, i) => plainVector(type, valuesAt(i)));
    batches.push({ length: some.length, columns });
  }
  return batches;
}

/** Converts a TIMESTAMP to the session's time zone, and gives a decimal back the trailing zeros that TiKV may drop. */
function restoreZoneAndScale(values: Datum[], type: FieldType, zone: TimeZone): Datum[] {
  if (type.name === 'timestamp') return values.map((value) => value && timestampFromUtc(value as DateTime, zone));
  if (type.class !== 'decimal') return values;
  return values.map((value) =>
    value !== null && (value as Decimal).scale < type.scale ? (value as Decimal).round(type.scale) : value,
  );
}
