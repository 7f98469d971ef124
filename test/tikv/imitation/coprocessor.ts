/**
 * The coprocessor of a store in the TiKV-only mode. It evaluates with Shoal's engine, but pages and answers as TiKV 8.5
 * does (`components/tidb_query_executors` in its source). `tikv-only-dag.ts` reads the request.
 *
 * - A page is counted in returned rows, has no limit in bytes, and ends only after a batch of 32 to 1,024 scanned rows.
 *   An aggregate without groups and a top-N are never paged. The last page has no range.
 * - A lock anywhere in a page fails the whole page.
 * - A range that covers exactly one key prefix is read as a single key.
 * - Groups come in no useful order, and strings from a key keep their memcomparable form.
 * - An integer division by zero gives no warning.
 */

import { ByteWriter, type Key, type KeyRange, type Logger, nextKey, prefixNextKey } from '../../../base/index.ts';
import { coprocessor, tipb } from '../../../base/rpc/index.ts';
import { type Datum, encodeKeyDatum, type FieldType } from '../../../engine/index.ts';
import { outputTypes } from '../../../tikv-lite/coprocessor/compile-dag.ts';
import { TIKV_BATCH_ROWS } from '../../../tikv-lite/coprocessor/limits.ts';
import type { CoprocessorReply, CoprocessorRequest } from '../../../tikv-lite/coprocessor/request.ts';
import { writeDatum } from '../../../tikv-lite/coprocessor/wire/datum.ts';
import { WireError } from '../../../tikv-lite/coprocessor/wire/expression.ts';
import { replyToProto, requestFromProto } from '../../../tikv-lite/coprocessor/wire/messages.ts';
import { LockedRead } from '../../../tikv-lite/mvcc/read.ts';
import { commandWrapper } from '../../../tikv-lite/server/command-support.ts';
import { bypassedLocksOf, contextFromProto } from '../../../tikv-lite/server/convert/basics.ts';
import { lockInfoToProto } from '../../../tikv-lite/server/convert/key-error.ts';
import type { TxnCommands } from '../../../tikv-lite/server/txn-commands.ts';
import type { KvService } from '../../../tikv-lite/txn/kv-service.ts';
import { inShoalDialect } from './dag.ts';

const FIRST_BATCH_ROWS = 32;
const DIVISION_BY_ZERO = 1365;

type RowsReply = Extract<CoprocessorReply, { kind: 'rows' }>;
type CoprocessorRunner = (request: CoprocessorRequest) => Promise<CoprocessorReply | LockedRead>;

export function tikvOnlyCoprocessor(kv: KvService, logger: Logger | undefined): TxnCommands['coprocessor'] {
  return commandWrapper(logger)(coprocessor.Response, (message: coprocessor.Request) =>
    handleCoprocessorRequest(kv, message),
  );
}

async function handleCoprocessorRequest(kv: KvService, message: coprocessor.Request): Promise<coprocessor.Response> {
  const sent = tipb.DAGRequest.decode(message.data);
  const request = decodeRequest(message, sent);
  if (typeof request === 'string') return coprocessor.Response.create({ otherError: request });
  const run: CoprocessorRunner = async (part) => kv.handle(contextFromProto(message.context), 'coprocessor', [part]);
  const page = await readResultPage(request, run);
  if (page instanceof LockedRead) return coprocessor.Response.create({ locked: lockInfoToProto(page.lock) });
  if (page.kind !== 'rows') return replyToProto(request, page);

  const warnings = page.warnings.filter(({ errno }) => errno !== DIVISION_BY_ZERO);
  const response = replyToProto(request, { ...page, batches: [], warnings });
  const select = tipb.SelectResponse.create({
    ...tipb.SelectResponse.decode(response.data),
    chunks: [{ rowsData: encodeRows(request, page), rowsMeta: [] }],
    executionSummaries: sent.collectExecutionSummaries === true ? sent.executors.map(() => ({})) : [],
  });
  const range = page.rest.length === 0 ? undefined : response.range;
  return { ...response, data: tipb.SelectResponse.encode(select).finish(), range };
}

function decodeRequest(message: coprocessor.Request, sent: tipb.DAGRequest): CoprocessorRequest | string {
  let data: Uint8Array;
  try {
    data = tipb.DAGRequest.encode(inShoalDialect(sent)).finish();
  } catch (error) {
    if (error instanceof WireError) return error.message;
    throw error;
  }
  const request = requestFromProto({ ...message, data }, bypassedLocksOf(message.context));
  if (typeof request === 'string') return request;
  if (request.ranges.some(({ start, end }) => end === undefined || start >= end)) return 'invalid range';
  const { tblScan, idxScan } = sent.executors[0] ?? {};
  // Without columns there are no rows to count.
  if ((tblScan ?? idxScan)?.columns.length === 0) return { ...request, ranges: [] };
  const readsPoints = idxScan === undefined ? tblScan?.primaryColumnIds.length === 0 : idxScan.unique === true;
  return readsPoints ? { ...request, ranges: request.ranges.map(asPointIfPrefix) } : request;
}

function asPointIfPrefix({ start, end }: KeyRange): KeyRange {
  const next = prefixNextKey(start)?.padEnd(start.length, '\0') as Key | undefined;
  return { start, end: end === next ? nextKey(start) : end };
}

function limitOf({ dag }: CoprocessorRequest): number {
  const limit = dag.executors.find((executor) => executor.kind === 'limit');
  return limit?.count.kind === 'constant' ? Number(limit.count.value) : Number.POSITIVE_INFINITY;
}

async function readResultPage(
  request: CoprocessorRequest,
  run: CoprocessorRunner,
): Promise<CoprocessorReply | LockedRead> {
  const { dag, pageRows } = request;
  const limit = limitOf(request);
  const isBlocking = dag.executors.some(
    (step) => step.kind === 'top-n' || (step.kind === 'aggregation' && step.groupBy.length === 0),
  );
  const hasGroups = !isBlocking && dag.executors.some(({ kind }) => kind === 'aggregation');
  const examined = { rows: 0, bytes: 0 };
  let page: RowsReply = { kind: 'rows', batches: [], warnings: [], rest: request.ranges, examined };
  let rows = 0;
  let batchRows = isBlocking ? Number.POSITIVE_INFINITY : hasGroups ? pageRows + TIKV_BATCH_ROWS - 1 : FIRST_BATCH_ROWS;
  while (page.rest.length > 0 && (isBlocking || rows < pageRows)) {
    const reply = await run({ ...request, ranges: page.rest, pageRows: batchRows });
    if (reply instanceof LockedRead || reply.kind !== 'rows') return reply;
    for (const batch of reply.batches) rows += batch.length;
    examined.rows += reply.examined?.rows ?? 0;
    examined.bytes += reply.examined?.bytes ?? 0;
    const batches = [...page.batches, ...reply.batches];
    page = { ...page, batches, warnings: [...page.warnings, ...reply.warnings], rest: rows >= limit ? [] : reply.rest };
    if (batchRows < TIKV_BATCH_ROWS) batchRows *= 2;
  }
  return page;
}

function encodeRows(request: CoprocessorRequest, { batches }: RowsReply): Uint8Array {
  const { scan, executors } = request.dag;
  const types = outputTypes(request.dag);
  const isAggregated = executors.some(({ kind }) => kind === 'aggregation');
  const rows = batches
    .flatMap(({ length, columns }) =>
      Array.from({ length }, (_, row) => columns.map(({ values }) => values[row] as Datum)),
    )
    .slice(0, limitOf(request));
  if (isAggregated) rows.reverse();
  const readsKeys = !isAggregated && (scan.index !== undefined || scan.table.isCommonHandle);
  const writer = new ByteWriter();
  for (const row of rows) {
    row.forEach((value, i) => {
      const type = types[i] as FieldType;
      if (type.class === 'int' || (type.class === 'bytes' && readsKeys))
        writer.binaryString(encodeKeyDatum(value, type));
      else writeDatum(writer, value, type);
    });
  }
  return writer.toBytes();
}
