/** The pipelines of UNION, INTERSECT, EXCEPT and DISTINCT. Duplicates are removed by grouping on all columns. */

import { bigintType, withNullable } from '../../../../engine/index.ts';
import { typesOf } from '../../../planning/plan/plan-walk.ts';
import { type Stream, streamOf, withStep } from '../stream.ts';
import type { CompiledTerm } from '../term.ts';
import { allColumnPositions } from '../wanted-columns.ts';
import type { OperatorStream, PipelineBuilder } from './builder.ts';
import { columnExpression, groupRows } from './grouping.ts';
import { applyKeyFilters } from './key-filter.ts';
import { unionOf } from './union-source.ts';

const BRANCH_COLUMN_TYPE = withNullable(bigintType(), false);

export const distinctStream: OperatorStream<'distinct'> = async (builder, plan, { filters = [] }) => {
  const input = async (inner: PipelineBuilder): Promise<Stream> =>
    applyKeyFilters(await inner.stream(plan.child, { filters }), filters);
  const groupBy = typesOf(plan).map(columnExpression);
  return streamOf(await groupRows(builder, { groupBy, aggregates: [], input: plan.child }, input));
};

export const setOperationStream: OperatorStream<'set-operation'> = async (builder, plan, demand) => {
  const { filters = [] } = demand;
  const { children, operator } = plan;
  const union = async (inner: PipelineBuilder, wanted: ReadonlySet<number>): Promise<Stream> => {
    const branches: Stream[] = [];
    for (const child of children) branches.push(await inner.stream(child, { wanted, filters }));
    return unionOf(branches, wanted);
  };
  const all = allColumnPositions(plan.columns);
  if (plan.all) return union(builder, demand.wanted ?? all);
  const groupBy = typesOf(plan).map(columnExpression);
  if (operator === 'union') {
    return streamOf(await groupRows(builder, { groupBy, aggregates: [], input: plan }, (inner) => union(inner, all)));
  }
  // Each row gets one flag for each branch, and each group the maximum of every flag.
  const width = groupBy.length;
  const aggregates = children.map((_, b) => ({
    ...{ name: 'max', distinct: false, separator: '', orderBy: [], type: BRANCH_COLUMN_TYPE },
    args: [columnExpression(BRANCH_COLUMN_TYPE, width + b)],
  }));
  const flagged = async (inner: PipelineBuilder): Promise<Stream> => {
    const branches: Stream[] = [];
    for (const [b, child] of children.entries()) {
      const flags = children.map((_, other) => () => flagTerm(other === b));
      branches.push(withStep(await inner.stream(child, { filters }), (_, columns) => [...columns, ...flags]));
    }
    return unionOf(branches, allColumnPositions([...groupBy, ...aggregates]));
  };
  const groups = await groupRows(builder, { groupBy, aggregates, input: plan }, flagged);
  return withStep(streamOf(groups), (writer, columns) => {
    const flags = columns
      .slice(width)
      .map((flag, b) => `${flag().code} === ${b === 0 || operator === 'intersect' ? 1 : 0}`);
    writer.line(`if (!(${flags.join(' && ')})) continue;`);
    return columns.slice(0, width);
  });
};

function flagTerm(isSet: boolean): CompiledTerm {
  return { code: isSet ? '1' : '0', form: { kind: 'int' }, nullable: false, least: 0, greatest: 1 };
}
