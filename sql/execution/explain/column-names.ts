/** Prints the expressions of physical plans for EXPLAIN, with input positions replaced by table.column. */

import { type Expression, printExpression } from '../../../engine/index.ts';
import { positionOf } from '../../planning/plan/column-positions.ts';
import { rewrite } from '../../planning/plan/expressions.ts';
import { type PhysicalPlan, physicalChildren } from '../../planning/plan/physical-plan.ts';

export interface NamedColumn {
  readonly database: string;
  readonly table: string;
  readonly column: string;
}

/** Returns the table column at `position` of a plan's output, or undefined for a computed column. */
export function columnSource(plan: PhysicalPlan, position: number): NamedColumn | undefined {
  const column = plan.columns[position];
  return column === undefined ? undefined : findColumn(plan, column.uid);
}

function findColumn(plan: PhysicalPlan, uid: number): NamedColumn | undefined {
  const access = plan.kind === 'reader' ? plan.scan : plan;
  if (access.kind === 'scan' || access.kind === 'point-get') {
    const found = access.columns[positionOf(access.columns, uid)];
    return found && { database: access.database, table: access.alias, column: found.name };
  }
  for (const child of physicalChildren(plan)) {
    const found = findColumn(child, uid);
    if (found !== undefined) return found;
  }
  return undefined;
}

/** Marks a parameter number in printed text, until the whole plan is known and it can be named. */
const PARAMETER_SENTINEL = '\ue000';

/** Replaces each parameter with the name of the outer column that it carries, or else with a question mark. */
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

/** `inputs` are the plans whose concatenated columns the expression refers to. */
export function printWithColumnNames(expression: Expression, inputs: readonly PhysicalPlan[]): string {
  const named = rewrite(expression, (node) => {
    if (node.kind === 'parameter') {
      return { kind: 'column', index: -1, type: node.type, name: `${PARAMETER_SENTINEL}${node.index}` };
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
