/**
 * Converts coprocessor calls to and from coprocessor.Request (type 103, a tipb.DAGRequest) and coprocessor.Response (a
 * tipb.SelectResponse in the default encoding). The transport adds the request context and handles locks.
 */

import {
  ByteReader,
  ByteWriter,
  type Key,
  type KeyRange,
  keyFromBytes,
  keyToBytes,
  LruCache,
  type Ts,
} from '../../../base/index.ts';
import { coprocessor, kvrpcpb, tipb } from '../../../base/rpc/index.ts';
import {
  type Batch,
  type Datum,
  type FieldType,
  plainVector,
  SqlError,
  type SqlWarning,
  type WarningLevel,
} from '../../../engine/index.ts';
import { type BypassedLocks, readTsOf } from '../../mvcc/read.ts';
import { outputTypes } from '../compile-dag.ts';
import { MAX_CACHED_DAGS } from '../limits.ts';
import type { CoprocessorReply, CoprocessorRequest, DagSettings, ScanStatistics } from '../request.ts';
import { dagFromProto, dagToProto } from './dag.ts';
import { readDatum, writeDatum } from './datum.ts';
import { WireError } from './expression.ts';

export const DAG_REQUEST_TYPE = 103n;
const NO_BYTES = new Uint8Array(0);

/** Builds the request without its context, which is where `bypass` belongs (resolved_locks). */
export function requestToProto(request: CoprocessorRequest): coprocessor.Request {
  return coprocessor.Request.create({
    tp: DAG_REQUEST_TYPE,
    data: tipb.DAGRequest.encode(dagToProto(request)).finish(),
    startTs: request.at.ts,
    ranges: request.ranges.map(rangeToProto),
    pagingSize: BigInt(request.pageRows),
  });
}

/** Returns an error message if the request is not supported. */
export function requestFromProto(message: coprocessor.Request, bypass: BypassedLocks): CoprocessorRequest | string {
  if (message.tp !== DAG_REQUEST_TYPE) return `coprocessor request type ${message.tp} is not supported`;
  try {
    return {
      ...decodeDagCached(message.data),
      ranges: message.ranges.map(rangeFromProto),
      at: readTsOf(message.startTs as Ts),
      bypass,
      parameters: [],
      pageRows: message.pagingSize === 0n ? Number.POSITIVE_INFINITY : Number(message.pagingSize),
    };
  } catch (error) {
    if (error instanceof WireError) return error.message;
    throw error;
  }
}

type DecodedDag = Pick<CoprocessorRequest, 'dag' | 'settings'>;
/** An LRU cache of decoded DAGs, keyed by their bytes. */
const dagCache = new LruCache<string, DecodedDag>(MAX_CACHED_DAGS);

function decodeDagCached(data: Uint8Array): DecodedDag {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length).toString('latin1');
  const known = dagCache.get(bytes) ?? dagFromProto(tipb.DAGRequest.decode(data));
  dagCache.set(bytes, known);
  return known;
}

export function rangeToProto({ start, end }: KeyRange): coprocessor.KeyRange {
  return { start: keyToBytes(start), end: end === undefined ? NO_BYTES : keyToBytes(end) };
}

function rangeFromProto({ start, end }: coprocessor.KeyRange): KeyRange {
  return { start: keyFromBytes(start), end: end.length === 0 ? undefined : keyFromBytes(end) };
}

/* ------------------------------------------------------------------ replies */

export function replyToProto(request: CoprocessorRequest, reply: CoprocessorReply): coprocessor.Response {
  if (reply.kind === 'refused') return coprocessor.Response.create({ otherError: 'the request was refused' });
  const warnings = reply.warnings.map(warningToProto);
  if (reply.kind === 'failed') {
    const { errno, sqlState, message } = reply.error;
    return wrapSelectResponse({ error: { code: errno, msg: `#${sqlState}${message}` }, warnings });
  }
  const types = outputTypes(request.dag);
  const chunks = reply.batches.map((batch) => ({
    rowsData: rowsToBytes(batch, types, request.settings),
    rowsMeta: [],
  }));
  const outputCounts = reply.batches.map((batch) => BigInt(batch.length));
  const response = wrapSelectResponse({ chunks, outputCounts, warnings }, scannedRange(request, reply.rest));
  return { ...response, execDetailsV2: reply.examined && execDetailsToProto(reply.examined) };
}

function execDetailsToProto(examined: ScanStatistics): kvrpcpb.ExecDetailsV2 {
  const scanDetailV2 = kvrpcpb.ScanDetailV2.create({
    processedVersions: BigInt(examined.rows),
    processedVersionsSize: BigInt(examined.bytes),
  });
  return kvrpcpb.ExecDetailsV2.create({ scanDetailV2 });
}

function wrapSelectResponse(select: Partial<tipb.SelectResponse>, range?: coprocessor.KeyRange): coprocessor.Response {
  const warningCount = BigInt(select.warnings?.length ?? 0);
  const message = tipb.SelectResponse.create({ ...select, warningCount, encodeType: tipb.EncodeType.TypeDefault });
  return coprocessor.Response.create({ data: tipb.SelectResponse.encode(message).finish(), range });
}

/** Throws WireError when the reply is not one to the request. */
export function replyFromProto(request: CoprocessorRequest, response: coprocessor.Response): CoprocessorReply {
  if (response.otherError !== '') throw new WireError(response.otherError);
  const select = tipb.SelectResponse.decode(response.data);
  const warnings = select.warnings.map(warningFromProto);
  if (select.error !== undefined) return { kind: 'failed', error: errorFromProto(select.error), warnings };
  if ((select.encodeType ?? 0) !== tipb.EncodeType.TypeDefault)
    throw new WireError('the response has an unsupported row encoding');
  const types = outputTypes(request.dag);
  const batches = select.chunks
    .map((chunk, i) => rowsFromBytes(chunk.rowsData ?? NO_BYTES, types, Number(select.outputCounts[i] ?? -1n)))
    .filter((batch) => batch.length > 0);
  return {
    kind: 'rows',
    batches,
    warnings,
    rest: remaining(request, response.range),
    examined: scanStatisticsOf(response),
  };
}

export function scanStatisticsOf(response: coprocessor.Response): ScanStatistics | undefined {
  const detail = response.execDetailsV2?.scanDetailV2;
  return detail && { rows: Number(detail.processedVersions), bytes: Number(detail.processedVersionsSize) };
}

function rowsToBytes(batch: Batch, types: readonly FieldType[], settings: DagSettings): Uint8Array {
  const writer = new ByteWriter();
  const columns = batch.columns.map((column) => column.values);
  for (let row = 0; row < batch.length; row++) {
    for (let c = 0; c < columns.length; c++) {
      writeDatum(writer, columns[c]?.[row] ?? null, types[c] as FieldType, settings.omitsRepeatMarks);
    }
  }
  return writer.toBytes();
}

/** A `count` of −1 means that the row count is not given. */
export function rowsFromBytes(bytes: Uint8Array, types: readonly FieldType[], count: number): Batch {
  const reader = new ByteReader(bytes);
  const vectors: Datum[][] = types.map(() => []);
  let length = 0;
  while (!reader.atEnd && types.length > 0) {
    for (let c = 0; c < types.length; c++) vectors[c]?.push(readDatum(reader, types[c] as FieldType));
    length++;
  }
  if (types.length === 0) length = Math.max(0, count);
  return { length, columns: vectors.map((values, c) => plainVector(types[c] as FieldType, values)) };
}

/* ------------------------------------------------------------------ what is left */

/** From the edge where the scan began to where the next page begins. */
function scannedRange({ dag, ranges }: CoprocessorRequest, rest: readonly KeyRange[]): coprocessor.KeyRange {
  const start = ranges[0]?.start ?? ('' as Key);
  const end = ranges.at(-1)?.end;
  if (rest.length === 0) return rangeToProto({ start, end });
  if (!dag.scan.reverse) return rangeToProto({ start, end: rest[0]?.start });
  return rangeToProto({ start: rest.at(-1)?.end ?? start, end });
}

/** Returns the parts of the ranges that lie beyond `range`, which a response has covered. */
export function remaining(
  { dag, ranges }: Pick<CoprocessorRequest, 'dag' | 'ranges'>,
  range: coprocessor.KeyRange | undefined,
): readonly KeyRange[] {
  if (range === undefined) return [];
  const { start, end } = rangeFromProto(range);
  const left: KeyRange[] = [];
  for (const whole of ranges) {
    if (dag.scan.reverse) {
      const isBelow = whole.end !== undefined && whole.end <= start;
      if (whole.start < start) left.push(isBelow ? whole : { start: whole.start, end: start });
    } else if (end !== undefined && (whole.end === undefined || whole.end > end)) {
      left.push(whole.start >= end ? whole : { start: end, end: whole.end });
    }
  }
  return left;
}

/* ------------------------------------------------------------------ errors and warnings */

const WARNING_LEVEL_PREFIX = /^#(Note|Error):/;
const SQLSTATE_PREFIX = /^#([0-9A-Z]{5})/;

/** Warnings have no level on the wire, so any other level is prefixed to the text. */
function warningToProto({ level, errno, message }: SqlWarning): tipb.Error {
  return { code: errno, msg: level === 'Warning' ? message : `#${level}:${message}` };
}

function warningFromProto({ code, msg = '' }: tipb.Error): SqlWarning {
  const level = WARNING_LEVEL_PREFIX.exec(msg);
  if (level === null) return { level: 'Warning', errno: code ?? 1105, message: msg };
  return { level: level[1] as WarningLevel, errno: code ?? 1105, message: msg.slice(level[0].length) };
}

function errorFromProto({ code, msg = '' }: tipb.Error): SqlError {
  const state = SQLSTATE_PREFIX.exec(msg);
  return new SqlError(code ?? 1105, state?.[1] ?? 'HY000', state === null ? msg : msg.slice(state[0].length));
}
