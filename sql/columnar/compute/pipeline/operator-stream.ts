/** Selects the pipeline for each kind of operator. */

import type { Stream } from '../stream.ts';
import { aggregateStream } from './aggregate.ts';
import type { PipelineBuilder, StreamRequirements } from './builder.ts';
import type { FusedPlan } from './fusable.ts';
import { expandStream, groupingSetsStream, mergeableExpand } from './grouping-sets.ts';
import { hashJoinStream, loopJoinStream } from './join.ts';
import { filterStream, projectStream, scanStream } from './scan.ts';
import { distinctStream, setOperationStream } from './set-operation.ts';
import { sharedCteStream } from './shared-rows.ts';
import { limitStream, sortStream, topNStream } from './sort.ts';
import { windowStream } from './window.ts';

export function operatorStream(
  builder: PipelineBuilder,
  plan: FusedPlan,
  demand: StreamRequirements,
): Promise<Stream> | Stream {
  switch (plan.kind) {
    case 'scan':
      return scanStream(builder, plan, demand);
    case 'filter':
      return filterStream(builder, plan, demand);
    case 'project':
      return projectStream(builder, plan, demand);
    case 'hash-join':
      return hashJoinStream(builder, plan, demand);
    case 'loop-join':
      return loopJoinStream(builder, plan, demand);
    case 'aggregate': {
      const expand = mergeableExpand(plan);
      return expand === undefined
        ? aggregateStream(builder, plan, demand)
        : groupingSetsStream(builder, plan, expand, demand);
    }
    case 'expand':
      return expandStream(builder, plan, demand);
    case 'window':
      return windowStream(builder, plan, demand);
    case 'sort':
      return sortStream(builder, plan, demand);
    case 'top-n':
      return topNStream(builder, plan, demand);
    case 'limit':
      return limitStream(builder, plan, demand);
    case 'distinct':
      return distinctStream(builder, plan, demand);
    case 'set-operation':
      return setOperationStream(builder, plan, demand);
    case 'cte-scan':
      return sharedCteStream(builder, plan);
  }
}
