/** Selects the pipeline for each kind of operator. */

import { aggregateStream } from './aggregate.ts';
import type { OperatorStream } from './builder.ts';
import type { FusedPlan } from './fusable.ts';
import { expandStream, groupingSetsStream, mergeableExpand } from './grouping-sets.ts';
import { hashJoinStream, loopJoinStream } from './join.ts';
import { filterStream, projectStream, scanStream } from './scan.ts';
import { distinctStream, setOperationStream } from './set-operation.ts';
import { sharedCteStream } from './shared-rows.ts';
import { limitStream, sortStream, topNStream } from './sort.ts';
import { windowStream } from './window.ts';

const OPERATOR_STREAMS: { readonly [Kind in FusedPlan['kind']]: OperatorStream<Kind> } = {
  scan: scanStream,
  filter: filterStream,
  project: projectStream,
  'hash-join': hashJoinStream,
  'loop-join': loopJoinStream,
  aggregate: (builder, plan, demand) => {
    const expand = mergeableExpand(plan);
    return expand === undefined
      ? aggregateStream(builder, plan, demand)
      : groupingSetsStream(builder, plan, expand, demand);
  },
  expand: expandStream,
  window: windowStream,
  sort: sortStream,
  'top-n': topNStream,
  limit: limitStream,
  distinct: distinctStream,
  'set-operation': setOperationStream,
  'cte-scan': sharedCteStream,
};

export const operatorStream: OperatorStream = (builder, plan, demand) =>
  (OPERATOR_STREAMS[plan.kind] as OperatorStream)(builder, plan, demand);
