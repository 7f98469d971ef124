/**
 * Turns the conditions of a locking scan into a `ScanFilter`, with which a commit on TiKV decides whether another
 * transaction's change matters. The filter runs after its statement has ended. It therefore keeps its own copy of the
 * parameters and settings, and leaves out conditions that depend on anything else. If in doubt, it lets a row pass.
 */

import type { KvPair } from '../../../base/index.ts';
import {
  batchOf,
  callsFunction,
  compileConjunction,
  compileExpression,
  deriveEvaluation,
  type EvaluationContext,
  type Expression,
  emptyVectors,
  functionTraits,
  indexAppender,
  isRecordKey,
  mayTakeLong,
  NO_ROW,
  recordAppender,
} from '../../../engine/index.ts';
import type { DagRequest, ScanFilter } from '../../../tikv-lite/index.ts';
import {
  callsWithSideEffects,
  isExecutionConstant,
  readsFallibleParameter,
  rewrite,
} from '../../planning/plan/expressions.ts';
import type { PhysicalReader, PhysicalScan } from '../../planning/plan/physical-plan.ts';
import { typesOf } from '../../planning/plan/plan-walk.ts';
import { LockingReader } from '../../schema/table/locking-reader.ts';
import { tableCodec } from '../../schema/table/table-codec.ts';
import { withExpressions } from './dag-parameters.ts';
import { ExecutionContext } from './execution-context.ts';
import { tryEvaluate } from './prediction.ts';

type PairTest = (pair: KvPair) => boolean;

/** Returns undefined if the statement has no use for a filter, or none of the conditions can be part of one. */
export function scanFilterOf(plan: PhysicalScan | PhysicalReader, context: ExecutionContext): ScanFilter | undefined {
  if (context.locks?.usesScanFilters !== true) return undefined;
  const { evaluation } = context;
  if (plan.kind === 'reader') {
    const testOf = (dag: DagRequest): PairTest | undefined => {
      const [first] = withExpressions(dag, plan.computed).executors;
      return first?.kind === 'selection' ? pairTest(dag.scan, first.conditions, evaluation) : undefined;
    };
    return plan.lookup ? lookupFilter(plan.scan, testOf(plan.dag), testOf(plan.lookup.dag)) : testOf(plan.dag);
  }
  // Such a scan also relies on rows that it discards, to find its next range.
  if (plan.paddedOrder !== undefined) return undefined;
  const index = plan.covering ? plan.index : undefined;
  const test = pairTest({ ...plan, index, types: typesOf(plan) }, plan.conditions, evaluation);
  return index === plan.index ? test : lookupFilter(plan, test, undefined);
}

/** Returns the context for a scan that takes its shared locks through the statement's reader. */
export function withScanFilter(plan: PhysicalScan | PhysicalReader, context: ExecutionContext): ExecutionContext {
  const { statement, evaluation, locks } = context;
  if (locks?.locksReads !== true) return context;
  const filter = scanFilterOf(plan, context);
  if (filter === undefined) return context;
  return new ExecutionContext(
    statement,
    evaluation,
    new LockingReader(locks, { mode: 'shared', filter }),
    locks,
    context,
  );
}

function lookupFilter(
  { table, index }: PhysicalScan,
  ofRecord: PairTest | undefined,
  ofEntry: PairTest | undefined,
): ScanFilter | undefined {
  if (ofRecord === undefined && ofEntry === undefined) return undefined;
  const codec = tableCodec(table);
  return (pair) => {
    if (isRecordKey(pair.key)) return ofRecord?.(pair) !== false;
    if (ofEntry?.(pair) === false) return false;
    return ofRecord === undefined || codec.recordKey(codec.indexCodec(index!).decodeHandle(pair.key, pair.value));
  };
}

function pairTest(
  { table, index, offsets, types }: DagRequest['scan'],
  conditions: readonly Expression[],
  evaluation: EvaluationContext,
): PairTest | undefined {
  if (conditions.some(callsWithSideEffects)) return undefined;
  const kept = conditions.flatMap((condition) => lastingForm(condition, evaluation) ?? []);
  if (kept.length === 0) return undefined;
  const { sqlMode, timeZone } = evaluation;
  const frozen = deriveEvaluation(evaluation, { sqlMode, timeZone, parameters: evaluation.parameters.slice() });
  const compile = (): PairTest => {
    const append = index === undefined ? recordAppender(table, offsets) : indexAppender(table, index, offsets);
    const predicate = compileConjunction(kept);
    return ({ key, value }) =>
      tryEvaluate(frozen, (silent) => {
        const vectors = emptyVectors(types.length);
        append(vectors, key, value, timeZone);
        return predicate.select(batchOf(vectors, types, 1), silent).length;
      }) !== 0;
  };
  // Most filters never meet a changed row.
  let test: PairTest | undefined;
  return (pair) => (test ??= compile())(pair);
}

/** Replaces calls such as NOW() by their values. Returns undefined if the result could still change with time. */
function lastingForm(condition: Expression, evaluation: EvaluationContext): Expression | undefined {
  if (mayTakeLong(condition) || readsFallibleParameter(condition)) return undefined;
  const lasting = tryEvaluate(evaluation, (silent) =>
    rewrite(condition, (node) => {
      if (node.kind !== 'call' || functionTraits(node.name).volatility !== 'stable' || !isExecutionConstant(node))
        return undefined;
      return { kind: 'constant', type: node.type, value: compileExpression(node).evaluateRow(NO_ROW, silent) };
    }),
  );
  return lasting && !callsFunction(lasting, ({ volatility }) => volatility !== 'immutable') ? lasting : undefined;
}
