/**
 * Runs a pushed-down plan (a coprocessor DAG) over key ranges. The stores execute it, unless the transaction has
 * uncommitted writes in those ranges. Then the same DAG runs here, on the transaction's view.
 */

import type { KeyRange } from '../../../base/index.ts';
import { type Datum, deriveEvaluation } from '../../../engine/index.ts';
import { type DagRequest, type DagSelect, type DagStream, LocalDagStream } from '../../../tikv-lite/index.ts';
import type { StatementContext } from '../../statement/statement-context.ts';
import type { ExecutionContext } from './execution-context.ts';

type DagContext = Pick<ExecutionContext, 'reader' | 'evaluation'> & {
  readonly statement: Pick<StatementContext, 'rowsExamined' | 'bytesExamined'>;
};

/** `parameters` holds the values of the DAG's parameters by index. */
export function openDagRows(
  context: DagContext,
  dag: DagRequest,
  ranges: readonly KeyRange[],
  parameters: readonly Datum[],
): DagStream {
  const request = buildDagRequest(context, dag, ranges, parameters);
  return context.reader.select?.(request) ?? new LocalDagStream(context.reader, request);
}

/** Runs a DAG here, over the statement's own parameters. It may have expressions that no store could evaluate. */
export function openLocalDagRows(context: DagContext, dag: DagRequest, ranges: readonly KeyRange[]): DagStream {
  return new LocalDagStream(context.reader, buildDagRequest(context, dag, ranges, context.evaluation.parameters));
}

function buildDagRequest(
  { evaluation, statement }: DagContext,
  dag: DagRequest,
  ranges: readonly KeyRange[],
  parameters: readonly Datum[],
): DagSelect {
  const { sqlMode, timeZone, statementKind, ignoreErrors, maxAllowedPacket } = evaluation;
  return {
    dag,
    ranges,
    parameters,
    settings: { sqlMode, timeZone, statementKind, ignoreErrors, maxAllowedPacket },
    evaluation: deriveEvaluation(evaluation, { parameters }),
    warn: (warning) => evaluation.warn(warning),
    examined: (rows, bytes) => {
      statement.rowsExamined += rows;
      statement.bytesExamined += bytes;
    },
  };
}
