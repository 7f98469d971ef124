/** Deprecated global variables. Setting one sets its successor, whose value both then show. */

import type { Datum } from '../../../engine/index.ts';

const SECONDS_PER_DAY = 86_400;
const MAX_EXPIRY_DAYS = 99;

export const SUCCESSORS: ReadonlyMap<string, string> = new Map([
  ['expire_logs_days', 'binlog_expire_logs_seconds'],
  ['slave_max_allowed_packet', 'replica_max_allowed_packet'],
  ['slave_net_timeout', 'replica_net_timeout'],
  ['slave_transaction_retries', 'replica_transaction_retries'],
  ['slave_type_conversions', 'replica_type_conversions'],
]);

/** Converts a deprecated variable's value to the unit of its successor. */
export function successorValue(name: string, value: Datum): Datum {
  return name === 'expire_logs_days' ? Number(value) * SECONDS_PER_DAY : value;
}

/** Returns the deprecated variable that shows this assignment, with its value. */
export function predecessorsOf(name: string, value: Datum): readonly (readonly [string, Datum])[] {
  return [...SUCCESSORS].flatMap(([old, successor]) =>
    successor === name && old !== 'expire_logs_days' ? [[old, value] as const] : [],
  );
}

/** The value of expire_logs_days. It is 0, as in MySQL, where the expiry was not set or cannot be given in days. */
export function expiryDays(seconds = 0): number {
  const days = seconds / SECONDS_PER_DAY;
  return Number.isInteger(days) && days <= MAX_EXPIRY_DAYS ? days : 0;
}
