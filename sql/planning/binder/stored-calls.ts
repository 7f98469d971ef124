/** Distinguishes calls of stored functions from calls of built-in functions. */

import { findFunction, functionTraits, isMetricName } from '../../../engine/index.ts';
import type { FunctionCall } from '../../../parser/index.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import type { ProgramInfo } from '../../statement/program-info.ts';
import { containsNode } from './ast-walk.ts';
import { parsedProgram } from './parsed-program.ts';

/** Functions that the binder implements itself. */
const BINDER_HANDLED_FUNCTIONS: ReadonlySet<string> = new Set(['any_value', 'grouping']);

/**
 * A built-in function takes precedence over a stored function of the same name. Many schemas for MySQL 8.0 have a function
 * `distance`, so that name is built in only if a metric follows two arguments.
 */
export function isStoredCall({ schema, name, args }: FunctionCall): boolean {
  if (schema === undefined && name === 'distance')
    return !(args.length === 3 && args[2]?.kind === 'string' && isMetricName(args[2].value));
  return schema !== undefined || (findFunction(name) === undefined && !BINDER_HANDLED_FUNCTIONS.has(name));
}

export function containsStoredCall(tree: unknown): boolean {
  return containsNode(
    tree,
    (node) => node.kind === 'call' && ('procedure' in node || isStoredCall(node as FunctionCall)),
  );
}

/* ------------------------------------------------------------------ effects */

// Finds out from the body of a stored function, and of the routines that it calls, what a call can do.

export interface FunctionEffects {
  /** It may write rows, use session state or generate values, so the number and the order of its calls matter. */
  hasEffects: boolean;
  readsTables: boolean;
  /** It may raise any error with SIGNAL or RESIGNAL. */
  signals: boolean;
}

const SIDE_EFFECT_NODE_KINDS: ReadonlySet<unknown> = new Set([
  'insert',
  'update',
  'delete',
  'create-table',
  'drop-table',
  'user-variable',
  'variable-assignment',
  'system-variable',
]);

export function functionEffects(program: ProgramInfo, catalog: CatalogSnapshot): FunctionEffects {
  const effects: FunctionEffects = { hasEffects: false, readsTables: false, signals: false };
  // The loop also visits the functions that are added while it runs.
  const reached = new Set([program]);
  for (const one of reached) {
    containsNode(parsedProgram(one).statement.definition, (node) => {
      if (node.kind === 'table') effects.readsTables = true;
      else if (node.kind === 'signal' || node.kind === 'resignal') effects.signals = true;
      else if (SIDE_EFFECT_NODE_KINDS.has(node.kind) || 'procedure' in node) effects.hasEffects = true;
      else if (node.kind === 'call') {
        const call = node as FunctionCall;
        const callee = isStoredCall(call)
          ? catalog.program('function', call.schema?.name ?? one.database, call.name)
          : undefined;
        if (callee !== undefined) reached.add(callee);
        else if (functionTraits(call.name).volatility === 'volatile') effects.hasEffects = true;
      }
      return effects.hasEffects;
    });
  }
  return effects;
}
