/** Expressions of physical plans as people write them: positions of the input become table.column. */

import { type Expression, printExpression } from '../../engine/index.ts';
import { rewrite } from '../plan/expressions.ts';
import { type PhysicalPlan, physicalChildren } from '../plan/physical-plan.ts';

export interface NamedColumn {
  readonly database: string;
  readonly table: string;
  readonly column: string;
}

/** Where the column at `position` of a plan's output comes from; undefined for computed ones. */
export function columnSource(plan: PhysicalPlan, position: number): NamedColumn | undefined {
  const column = plan.columns[position];
  return column === undefined ? undefined : findColumn(plan, column.uid);
}

function findColumn(plan: PhysicalPlan, uid: number): NamedColumn | undefined {
  const access = plan.kind === 'reader' ? plan.scan : plan;
  if (access.kind === 'scan' || access.kind === 'point-get') {
    const found = access.columns.find((column) => column.uid === uid);
    return found && { database: access.database, table: access.alias, column: found.name };
  }
  for (const child of physicalChildren(plan)) {
    const found = findColumn(child, uid);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Stands before the number of a parameter: what it is can be said when the whole plan is known. */
const PARAMETER = '\ue000';

/** Parameters that carry a column of another step bear its name, all others are question marks. */
export function nameParameters(text: string, plans: readonly PhysicalPlan[]): string {
  const names = new Map<number, string>();
  const visit = (plan: PhysicalPlan): void => {
    if (plan.kind === 'apply' || plan.kind === 'index-join') {
      for (const { column, slot } of plan.bindings) {
        const source = columnSource(plan.left, column);
        if (source !== undefined) names.set(slot, `${source.table}.${source.column}`);
      }
    }
    for (const child of physicalChildren(plan)) visit(child);
  };
  for (const plan of plans) visit(plan);
  return text.replace(/`\ue000(\d+)`/g, (_, slot) => names.get(Number(slot)) ?? '?');
}

/** `inputs`: the plans whose columns the expression is over, one behind the other. */
export function printOver(expression: Expression, inputs: readonly PhysicalPlan[]): string {
  const named = rewrite(expression, (node) => {
    if (node.kind === 'parameter') {
      return { kind: 'column', index: -1, type: node.type, name: `${PARAMETER}${node.index}` };
    }
    if (node.kind !== 'column') return undefined;
    let position = node.index;
    for (const input of inputs) {
      if (position < input.columns.length) {
        const source = columnSource(input, position);
        return source && { ...node, name: `${source.table}.${source.column}` };
      }
      position -= input.columns.length;
    }
    return undefined;
  });
  return printExpression(named).replace(/`(\w+)`/g, '$1');
}
