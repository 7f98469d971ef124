/** MySQL's errors about window functions and recursive CTEs. They are part of `sqlErrors`. */

import { error } from './sql-error.ts';

export const windowErrors = {
  cteRecursiveRequiresUnion: (name: string) =>
    error(3573, 'HY000', `Recursive Common Table Expression '${name}' should contain a UNION`),
  cteRecursiveRequiresNonrecursiveFirst: (name: string) =>
    error(
      3574,
      'HY000',
      `Recursive Common Table Expression '${name}' should have one or more non-recursive query blocks followed by one or more recursive ones`,
    ),
  cteRecursiveForbidsAggregation: (name: string) =>
    error(
      3575,
      'HY000',
      `Recursive Common Table Expression '${name}' can contain neither aggregation nor window functions in recursive query block`,
    ),
  cteRecursiveForbiddenJoinOrder: (name: string) =>
    error(
      3576,
      'HY000',
      `In recursive query block of Recursive Common Table Expression '${name}', the recursive table must neither be in the right argument of a LEFT JOIN, nor be forced to be non-first with join order hints`,
    ),
  cteRecursiveRequiresSingleReference: (name: string) =>
    error(
      3577,
      'HY000',
      `In recursive query block of Recursive Common Table Expression '${name}', the recursive table must be referenced only once, and not in any subquery`,
    ),
  windowNoSuchWindow: (name: string) => error(3579, 'HY000', `Window name '${name}' is not defined.`),
  windowCircularityInWindowGraph: () => error(3580, 'HY000', 'There is a circularity in the window dependency graph.'),
  windowNoChildPartitioning: () =>
    error(3581, 'HY000', 'A window which depends on another cannot define partitioning.'),
  windowNoInheritFrame: (name: string) =>
    error(3582, 'HY000', `Window '${name}' has a frame definition, so cannot be referenced by another window.`),
  windowNoRedefineOrderBy: (name: string, base: string) =>
    error(3583, 'HY000', `Window '${name}' cannot inherit '${base}' since both contain an ORDER BY clause.`),
  windowFrameStartIllegal: (name: string) =>
    error(3584, 'HY000', `Window '${name}': frame start cannot be UNBOUNDED FOLLOWING.`),
  windowFrameEndIllegal: (name: string) =>
    error(3585, 'HY000', `Window '${name}': frame end cannot be UNBOUNDED PRECEDING.`),
  windowRangeFrameOrderType: (name: string) =>
    error(
      3587,
      'HY000',
      `Window '${name}' with RANGE N PRECEDING/FOLLOWING frame requires exactly one ORDER BY expression, of numeric or temporal type`,
    ),
  windowRangeFrameTemporalType: (name: string) =>
    error(
      3588,
      'HY000',
      `Window '${name}' with RANGE frame has ORDER BY expression of datetime type. Only INTERVAL bound value allowed.`,
    ),
  windowRangeFrameNumericType: (name: string) =>
    error(
      3589,
      'HY000',
      `Window '${name}' with RANGE frame has ORDER BY expression of numeric type, INTERVAL bound value not allowed.`,
    ),
  windowRangeBoundNotConstant: (name: string) =>
    error(3590, 'HY000', `Window '${name}' has a non-constant frame bound.`),
  windowRowsIntervalUse: (name: string) =>
    error(3596, 'HY000', `Window '${name}': INTERVAL can only be used with RANGE frames.`),
  windowFrameIllegal: (name: string) =>
    error(3586, 'HY000', `Window '${name}': frame start or end is negative, NULL or of non-integral type`),
  windowDuplicateName: (name: string) => error(3591, 'HY000', `Window '${name}' is defined twice.`),
  windowNestedWindowFuncUse: (name: string) =>
    error(3595, 'HY000', `You cannot nest a window function in the specification of window '${name}'.`),
  windowLegacyPosition: () =>
    error(
      3592,
      'HY000',
      "Window '<unnamed window>': ORDER BY or PARTITION BY uses legacy position indication which is not supported, use expression.",
    ),
  windowInvalidWindowFuncUse: (name: string) =>
    error(3593, 'HY000', `You cannot use the window function '${name}' in this context.'`),
  windowInvalidWindowFuncAliasUse: (name: string) =>
    error(
      3594,
      'HY000',
      `You cannot use the alias '${name}' of an expression containing a window function in this context.'`,
    ),
};
