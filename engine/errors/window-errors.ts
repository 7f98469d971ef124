/** MySQL's errors about window functions and recursive CTEs. They are part of `sqlErrors`. */

import { generalError } from './sql-error.ts';

export const windowErrors = {
  cteRecursiveRequiresUnion: (name: string) =>
    generalError(3573, `Recursive Common Table Expression '${name}' should contain a UNION`),
  cteRecursiveRequiresNonrecursiveFirst: (name: string) =>
    generalError(
      3574,
      `Recursive Common Table Expression '${name}' should have one or more non-recursive query blocks followed by one or more recursive ones`,
    ),
  cteRecursiveForbidsAggregation: (name: string) =>
    generalError(
      3575,
      `Recursive Common Table Expression '${name}' can contain neither aggregation nor window functions in recursive query block`,
    ),
  cteRecursiveForbiddenJoinOrder: (name: string) =>
    generalError(
      3576,
      `In recursive query block of Recursive Common Table Expression '${name}', the recursive table must neither be in the right argument of a LEFT JOIN, nor be forced to be non-first with join order hints`,
    ),
  cteRecursiveRequiresSingleReference: (name: string) =>
    generalError(
      3577,
      `In recursive query block of Recursive Common Table Expression '${name}', the recursive table must be referenced only once, and not in any subquery`,
    ),
  windowNoSuchWindow: (name: string) => generalError(3579, `Window name '${name}' is not defined.`),
  windowCircularityInWindowGraph: () => generalError(3580, 'There is a circularity in the window dependency graph.'),
  windowNoChildPartitioning: () => generalError(3581, 'A window which depends on another cannot define partitioning.'),
  windowNoInheritFrame: (name: string) =>
    generalError(3582, `Window '${name}' has a frame definition, so cannot be referenced by another window.`),
  windowNoRedefineOrderBy: (name: string, base: string) =>
    generalError(3583, `Window '${name}' cannot inherit '${base}' since both contain an ORDER BY clause.`),
  windowFrameStartIllegal: (name: string) =>
    generalError(3584, `Window '${name}': frame start cannot be UNBOUNDED FOLLOWING.`),
  windowFrameEndIllegal: (name: string) =>
    generalError(3585, `Window '${name}': frame end cannot be UNBOUNDED PRECEDING.`),
  windowRangeFrameOrderType: (name: string) =>
    generalError(
      3587,
      `Window '${name}' with RANGE N PRECEDING/FOLLOWING frame requires exactly one ORDER BY expression, of numeric or temporal type`,
    ),
  windowRangeFrameTemporalType: (name: string) =>
    generalError(
      3588,
      `Window '${name}' with RANGE frame has ORDER BY expression of datetime type. Only INTERVAL bound value allowed.`,
    ),
  windowRangeFrameNumericType: (name: string) =>
    generalError(
      3589,
      `Window '${name}' with RANGE frame has ORDER BY expression of numeric type, INTERVAL bound value not allowed.`,
    ),
  windowRangeBoundNotConstant: (name: string) => generalError(3590, `Window '${name}' has a non-constant frame bound.`),
  windowRowsIntervalUse: (name: string) =>
    generalError(3596, `Window '${name}': INTERVAL can only be used with RANGE frames.`),
  windowFrameIllegal: (name: string) =>
    generalError(3586, `Window '${name}': frame start or end is negative, NULL or of non-integral type`),
  windowDuplicateName: (name: string) => generalError(3591, `Window '${name}' is defined twice.`),
  windowNestedWindowFuncUse: (name: string) =>
    generalError(3595, `You cannot nest a window function in the specification of window '${name}'.`),
  windowLegacyPosition: () =>
    generalError(
      3592,
      "Window '<unnamed window>': ORDER BY or PARTITION BY uses legacy position indication which is not supported, use expression.",
    ),
  windowInvalidWindowFuncUse: (name: string) =>
    generalError(3593, `You cannot use the window function '${name}' in this context.'`),
  windowInvalidWindowFuncAliasUse: (name: string) =>
    generalError(
      3594,
      `You cannot use the alias '${name}' of an expression containing a window function in this context.'`,
    ),
};
