/**
 * Runs a pushed-down plan (a coprocessor DAG) over key ranges. The stores execute it, unless the transaction has
 * uncommitted writes in those ranges. Then the same DAG runs here, on the transaction's view.
 */

import type { KeyRange } from '../../../base/index.ts';
import { type Datum, deriveEvaluation } from '../../../engine/index.ts';
import { type DagRequest, type DagSelect, type DagStream, LocalDagStream } from '../../../tikv-lite/index.ts';
import type { ReadSource } from '../../statement/usage.ts';
import { countExamined, type ExaminedCounters } from './examined-rows.ts';
import type { ExecutionContext } from './execution-context.ts';

type DagContext = Pick<ExecutionContext, 'reader' | 'evaluation'> & {
  readonly statement: ExaminedCounters;
};

/** A helper process passes `source` on to the server, which runs the request and counts its rows. */
export interface CountedDagSelect extends DagSelect {
  readonly source?: ReadSource | undefined;
}

/** `parameters` holds the values of the DAG's parameters by index. */
export function openDagRows(
  context: DagContext,
  dag: DagRequest,
  ranges: readonly KeyRange[],
  parameters: readonly Datum[],
  source?: ReadSource,
): DagStream {
  const request = buildDagRequest(context, dag, ranges, parameters, source);
  return context.reader.select?.(request) ?? new LocalDagStream(context.reader, request);
}

/** Runs a DAG here, over the statement's own parameters. It may have expressions that no store could evaluate. */
export function openLocalDagRows(
  context: DagContext,
  dag: DagRequest,
  ranges: readonly KeyRange[],
  source?: ReadSource,
): DagStream {
  return new LocalDagStream(
    context.reader,
    buildDagRequest(context, dag, ranges, context.evaluation.parameters, source),
  );
}

function buildDagRequest(
  { evaluation, statement }: DagContext,
  dag: DagRequest,
  ranges: readonly KeyRange[],
  parameters: readonly Datum[],
  source: ReadSource | undefined,
): CountedDagSelect {
  const { sqlMode, timeZone, statementKind, ignoreErrors, maxAllowedPacket } = evaluation;
  return {
    dag,
    ranges,
    parameters,
    settings: { sqlMode, timeZone, statementKind, ignoreErrors, maxAllowedPacket },
    evaluation: deriveEvaluation(evaluation, { parameters }),
    warn: (warning) => evaluation.warn(warning),
    source,
    examined: (rows, bytes) => countExamined(statement, rows, bytes, source),
    holds: (bytes) => evaluation.memory.holdInTransit?.(source ?? dag, bytes),
  };
}
