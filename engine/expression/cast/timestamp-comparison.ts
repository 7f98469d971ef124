/**
 * Comparisons of a TIMESTAMP in a zone whose clocks change, where the order of instants differs from that of local times.
 *
 * - Two TIMESTAMP values compare as instants, like their index keys.
 * - A TIMESTAMP and any other date compare as local times, so '02:30' equals both occurrences of that time. The
 *   TIMESTAMP is cast to DATETIME, which keeps the optimizer from assuming that an equality selects one value.
 * - An equality with a column of a unique key compares instants, so that a key never selects two rows.
 *
 * MySQL compares instants if it uses an index, and local times if it does not. These rules do not depend on the plan.
 */

import { instantOf, isInDstGap, laterAmbiguousTime, localTimeAt } from '../../encoding/time-zone-shift.ts';
import type { DateTime } from '../../types/date-time.ts';
import { fieldTypes } from '../../types/field-types.ts';
import type { TimeZone } from '../../types/time-zone.ts';
import type { FunctionDefinition } from '../definition.ts';
import { callOf, type Expression } from '../expression.ts';
import { DEPENDS_ON_SETTINGS } from '../function-traits.ts';
import { datetimeType } from '../result-types.ts';
import { castDefinition } from './cast.ts';
import { castNode } from './implicit-cast.ts';

function isTimestamp({ type }: Expression): boolean {
  return type.name === 'timestamp';
}

/** Casts the date operands of a comparison so that either all or none of them are of type TIMESTAMP. */
export function unifyTimestampOperands(args: Expression[], isEquality: boolean): Expression[] {
  if (args.every(isTimestamp) || !args.some(isTimestamp)) return args;
  if (isEquality && args.some((arg) => arg.kind === 'column' && arg.isUniqueTimestamp === true))
    return args.map((arg) => (isTimestamp(arg) ? arg : castNode(arg, fieldTypes.timestamp(6))));
  return args.map(asLocalTime);
}

/** Casts a TIMESTAMP to DATETIME, and leaves other expressions as they are. */
export function asLocalTime(node: Expression): Expression {
  return isTimestamp(node) ? castNode(node, datetimeType(node.type.scale)) : node;
}

/** If the expression is a TIMESTAMP that a comparison reads as a local time, returns that TIMESTAMP. */
export function localTimeOperand(node: Expression): Expression | undefined {
  const [operand] = node.kind === 'call' && node.name === 'cast' && node.type.name === 'datetime' ? node.args : [];
  return operand !== undefined && isTimestamp(operand) ? operand : undefined;
}

const TIMESTAMP_BOUND_KINDS = {
  /** No earlier instant has this or a later local time. */
  earliest: (local: DateTime, zone: TimeZone): DateTime | undefined =>
    isInDstGap(local, zone) ? localTimeAt(instantOf(local, zone) - 1, zone) : local.firstOccurrence(),
  /** No later instant has this or an earlier local time. */
  latest: (local: DateTime, zone: TimeZone): DateTime => laterAmbiguousTime(local, zone) ?? local,
  /** NULL unless the local time occurs twice. */
  repeated: laterAmbiguousTime,
};

/** Converts a local time to a TIMESTAMP that limits an index range. */
export function localTimeToTimestampBound(kind: keyof typeof TIMESTAMP_BOUND_KINDS, local: Expression): Expression {
  return callOf(`${kind} timestamp`, [local], fieldTypes.timestamp(6));
}

export const timestampBoundFunctions: readonly FunctionDefinition[] = Object.entries(TIMESTAMP_BOUND_KINDS).map(
  ([kind, bound]) => ({
    ...castDefinition(
      `${kind} timestamp`,
      () => (context, local) => bound(local as DateTime, context.timeZone) ?? null,
    ),
    traits: DEPENDS_ON_SETTINGS,
  }),
);
