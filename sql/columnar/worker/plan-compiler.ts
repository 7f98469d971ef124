/** Compiles the parts of a plan that read columnar replicas, and leaves the others to the ordinary operators. */

import { compilePlan, compileWith, currentProfiler, type PlanCompiler } from '../../execution/executor/compile-plan.ts';
import type { OperatorFactory } from '../../execution/executor/execution-context.ts';
import type { PhysicalExchange } from '../../planning/plan/physical-plan.ts';
import { compileFused, isWorthFusing } from '../compute/fused-query.ts';
import type { ParallelExecutor } from '../compute/pipeline/attempt.ts';
import { whyNotFused } from '../compute/pipeline/fusable.ts';
import { localScansOf } from '../plan-properties.ts';
import { compileColumnScan } from './column-scan.ts';
import type { ScanViewLookup } from './scanned-tables.ts';

/** Smaller sizes give the same results, more slowly. */
export interface ExecutionBatchSizes {
  /** The number of rows in an output batch. */
  readonly batchRows?: number | undefined;
  /** A memory limit for a query's generated loops, below its quota. */
  readonly loopBytes?: number | undefined;
}

export interface CompilerOptions extends ExecutionBatchSizes {
  readonly viewOf: ScanViewLookup;
  readonly parallelism?: ParallelExecutor | undefined;
  /** Compiles the operator whose rows come from other nodes or threads. */
  exchange(plan: PhysicalExchange): OperatorFactory | undefined;
}

const BATCH_ROWS = 4096;

export function columnarCompiler(options: CompilerOptions): PlanCompiler {
  const { viewOf, parallelism, batchRows = BATCH_ROWS, loopBytes = Number.POSITIVE_INFINITY } = options;
  const compiler: PlanCompiler = (plan, compileOperators) => {
    if (plan.kind === 'exchange') return options.exchange(plan);
    const isScan = plan.kind === 'scan' && plan.isColumnar === true;
    const statistics = currentProfiler()?.ensureStatistics(plan);
    if (statistics !== undefined && isScan) statistics.isColumnar = true;
    else if (statistics !== undefined && !isWorthFusing(plan) && localScansOf(plan).length > 0)
      statistics.fallback = whyNotFused(plan) ?? 'its input comes from the row engine';
    const whole = isScan ? () => compileColumnScan(plan, viewOf, batchRows) : compileOperators;
    if (!isWorthFusing(plan)) return isScan ? whole() : undefined;
    return compileFused(plan, {
      ...{ viewOf, parallelism, batchRows, loopBytes },
      factoryOf: (part) => compileWith(compiler, () => compilePlan(part)),
      whole: () => compileWith(compiler, whole),
    });
  };
  return compiler;
}
