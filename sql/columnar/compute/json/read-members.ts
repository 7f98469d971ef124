/** Finds the members of a JSON column that an expression reads, from the constant paths in its calls. */

import {
  type CallExpression,
  type Datum,
  type EvaluationContext,
  type Expression,
  evaluateIfWarningFree,
  parseJsonPath,
  SqlError,
} from '../../../../engine/index.ts';
import { isExecutionConstant } from '../../../planning/plan/expressions.ts';
import type { MemberPath } from './documents.ts';

/** The functions that read their first argument only at certain paths, and the range of the arguments with those paths. */
const PATH_ARGUMENTS: Readonly<Record<string, readonly [from: number, to?: number]>> = {
  json_extract: [1],
  json_value: [1, 2],
  json_length: [1],
  json_keys: [1],
  json_contains: [2],
  json_contains_path: [2],
};
/** An expression with more paths decodes whole documents. */
const MAX_TRACKED_JSON_PATHS = 32;

/** Returns at least one path. None is a prefix of another. */
export function accessedMemberPaths(
  expression: Expression,
  column: number,
  evaluation: EvaluationContext,
): readonly MemberPath[] {
  const isColumn = (node: Expression | undefined): boolean => node?.kind === 'column' && node.index === column;
  const pathsIn = (node: Expression): readonly MemberPath[] => {
    if (node.kind !== 'call') return isColumn(node) ? [[]] : [];
    const own = isColumn(node.args[0]) ? membersReadBy(node, evaluation) : undefined;
    return own === undefined ? node.args.flatMap(pathsIn) : [...own, ...node.args.slice(1).flatMap(pathsIn)];
  };
  const kept: MemberPath[] = [];
  for (const path of pathsIn(expression).toSorted((one, other) => one.length - other.length)) {
    if (!kept.some((prefix) => prefix.every((key, depth) => key === path[depth]))) kept.push(path);
    if (kept.length > MAX_TRACKED_JSON_PATHS) return [[]];
  }
  return kept;
}

/** Returns what a call reads of its first argument, or undefined unless it has paths that are all constant and valid. */
export function membersReadBy(
  { name, args }: CallExpression,
  evaluation: EvaluationContext,
): readonly MemberPath[] | undefined {
  const range = PATH_ARGUMENTS[name];
  const given = range === undefined ? [] : args.slice(...range);
  const paths = given.map((path) =>
    isExecutionConstant(path) ? memberPathOf(evaluateIfWarningFree(path, evaluation))?.keys : undefined,
  );
  return paths.length > 0 && paths.every((path) => path !== undefined) ? paths : undefined;
}

/** Returns the keys before the path's first array index or wildcard, and whether they are the whole path. */
export function memberPathOf(
  path: Datum | undefined,
): { readonly keys: MemberPath; readonly isWhole: boolean } | undefined {
  if (typeof path !== 'string') return undefined;
  try {
    const keys: string[] = [];
    for (const leg of parseJsonPath(path).legs) {
      if (leg.kind !== 'member') return { keys, isWhole: false };
      keys.push(leg.key);
    }
    return { keys, isWhole: true };
  } catch (error) {
    if (error instanceof SqlError) return undefined;
    throw error;
  }
}
