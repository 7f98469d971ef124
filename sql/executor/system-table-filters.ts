/**
 * Predicate pushdown into system tables. Conditions of the form `column = string`, `column LIKE string` and `column IN
 * (strings)` are tested on a value before its row is generated, and again on the finished row.
 */

import { compilePredicate, type EvaluationContext, type Expression } from '../../engine/index.ts';
import type { RowPrefilter } from '../catalog/virtual-schema.ts';
import type { PhysicalVirtualScan } from '../plan/physical-plan.ts';

interface SystemTableFilter {
  /** The column name in upper case. */
  readonly name: string;
  passes(value: string, context: EvaluationContext): boolean;
}

const COMPARISONS: ReadonlySet<string> = new Set(['=', 'in', 'like']);

export type SystemTableFilters = readonly SystemTableFilter[];

export function compileSystemTableFilters({ columns, conditions = [] }: PhysicalVirtualScan): SystemTableFilters {
  return conditions.flatMap(operandsOf).flatMap((condition): SystemTableFilter[] => {
    const index = columnOfTexts(condition);
    const name = index === undefined ? undefined : columns[index]?.name.toUpperCase();
    if (index === undefined || name === undefined) return [];
    const { test } = compilePredicate(condition);
    const row: string[] = [];
    const passes = (value: string, context: EvaluationContext): boolean => {
      row[index] = value;
      return test(row, context);
    };
    return [{ name, passes }];
  });
}

export function mayWant(tests: SystemTableFilters, context: EvaluationContext): RowPrefilter {
  return (name, value) => tests.every((test) => test.name !== name || test.passes(value, context));
}

function operandsOf(condition: Expression): readonly Expression[] {
  return condition.kind === 'call' && condition.name === 'and' ? condition.args.flatMap(operandsOf) : [condition];
}

/** Returns the index of the column, if the condition compares it only with constant strings. */
function columnOfTexts(condition: Expression): number | undefined {
  if (condition.kind !== 'call' || !COMPARISONS.has(condition.name)) return undefined;
  const [column, ...texts] = condition.args;
  return column?.kind === 'column' && column.type.class === 'string' && texts.every(isText) ? column.index : undefined;
}

/** Returns whether the node is a constant string, possibly cast to another character set. */
function isText(node: Expression): boolean {
  if (node.type.class !== 'string' || node.kind === 'column') return false;
  return node.kind !== 'call' || (node.name === 'cast' && node.args.every(isText));
}
