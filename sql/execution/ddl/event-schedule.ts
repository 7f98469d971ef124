/** Computes the schedule of an event from its definition. */

import {
  DateTime,
  type Datum,
  type Expression,
  fieldTypes,
  MICROS_PER_SECOND,
  resolveCast,
  sqlErrors,
  valueFormatterOf,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { bindRowExpression } from '../../planning/binder/table-expression.ts';
import type { EventInfo } from '../../statement/program-info.ts';
import { type DdlContext, evaluateConstant, reportAsWarning } from './ddl-context.ts';

/** The exclusive upper bound for event times: 3001-01-19. */
const UNIX_SECONDS_LIMIT = 32_536_771_200;

function bindScheduleExpression(context: DdlContext, node: ast.Expression): Expression {
  return bindRowExpression(node, '', [], context.environment);
}

/** Evaluates a time to Unix seconds. Throws 1525 or 1543. */
function evaluateUnixSeconds(context: DdlContext, node: ast.Expression, part: string): number {
  const expression = bindScheduleExpression(context, node);
  const value: Datum = evaluateConstant(context, resolveCast(expression, fieldTypes.datetime(0)));
  if (value instanceof DateTime) {
    const seconds = context.statement.evaluation.timeZone.toUtcMicros(value.toEpochMicros()) / MICROS_PER_SECOND;
    if (seconds > 0 && seconds < UNIX_SECONDS_LIMIT) return Math.floor(seconds);
  }
  if (part === 'ENDS') throw sqlErrors.eventEndsBeforeStarts();
  const given = evaluateConstant(context, expression);
  throw sqlErrors.wrongValue(part, given === null ? 'NULL' : valueFormatterOf(expression.type)(given));
}

/** Throws 1542. */
function intervalValueText(context: DdlContext, node: ast.Expression, unit: ast.IntervalUnit): string {
  const expression = bindScheduleExpression(context, node);
  const value = evaluateConstant(context, expression);
  const text = value === null ? '' : String(valueFormatterOf(expression.type)(value));
  const isCompound = unit.includes('_');
  const number = Number(isCompound ? text.replace(/[^1-9]/g, '') : text);
  if (text === '' || !(number > 0) || text.startsWith('-') || (!isCompound && number > 999_999_999)) {
    throw sqlErrors.eventIntervalNotPositiveOrTooBig();
  }
  return isCompound ? text : String(Math.round(number));
}

/**
 * Builds an event's schedule. For ALTER EVENT, `before` supplies what the statement omits. Returns undefined if a new
 * event has already expired. Altering an existing event in that way throws 1589.
 */
export function eventInfo(context: DdlContext, node: ast.EventDefinition, before?: EventInfo): EventInfo | undefined {
  const { schedule, preserve, status } = node;
  const { evaluation, replicatedStep } = context.statement;
  const nowSeconds = Math.floor(evaluation.statementMicros / MICROS_PER_SECOND);
  const statuses = {
    enabled: 'ENABLED',
    disabled: 'DISABLED',
    'disabled on replica': 'REPLICA_SIDE_DISABLED',
  } as const;
  const ownStatus = status === undefined ? (before?.status ?? 'ENABLED') : statuses[status];
  const common = {
    isPreserved: preserve ?? before?.isPreserved ?? false,
    // The source runs a replicated event, and its changes arrive as rows.
    status:
      replicatedStep === undefined || replicatedStep.isRestore === true ? ownStatus : statuses['disabled on replica'],
    timeZone: String(context.statement.variable('time_zone').value),
    originator: replicatedStep?.serverId ?? Number(context.statement.variable('server_id').value ?? 0),
    lastExecuted: before?.lastExecuted,
  };
  if (schedule === undefined) return { ...before, ...common, timeZone: before?.timeZone ?? common.timeZone };
  if (schedule.kind === 'at') {
    const at = evaluateUnixSeconds(context, schedule.at, 'AT');
    return at >= nowSeconds ? { ...common, at } : handleExpiredEvent(context, { ...common, at }, before !== undefined);
  }
  const { unit, amount } = schedule;
  const every = { amount: intervalValueText(context, amount, unit), unit: unit.toUpperCase() };
  const starts = schedule.starts === undefined ? nowSeconds : evaluateUnixSeconds(context, schedule.starts, 'STARTS');
  const ends = schedule.ends === undefined ? undefined : evaluateUnixSeconds(context, schedule.ends, 'ENDS');
  if (ends !== undefined && ends < starts) throw sqlErrors.eventEndsBeforeStarts();
  const event = { ...common, every, starts, ends };
  return (ends ?? nowSeconds) >= nowSeconds ? event : handleExpiredEvent(context, event, before !== undefined);
}

function handleExpiredEvent({ statement }: DdlContext, event: EventInfo, exists: boolean): EventInfo | undefined {
  if (!event.isPreserved && exists) throw sqlErrors.eventCannotAlterInThePast();
  if (event.isPreserved && event.status !== 'ENABLED') return event;
  const note = event.isPreserved ? sqlErrors.eventExecTimeInThePast() : sqlErrors.eventCannotCreateInThePast();
  reportAsWarning(statement, note, 'Note');
  return event.isPreserved ? { ...event, status: 'DISABLED' } : undefined;
}
