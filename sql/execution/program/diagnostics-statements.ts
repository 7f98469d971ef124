/** SIGNAL, RESIGNAL and GET DIAGNOSTICS. */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import { Decimal, fieldTypes, type SqlWarning, sqlErrors, type TypedValue } from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import type { Diagnostics } from '../../statement/diagnostics.ts';
import type { Instruction, ProgramCallFrame } from './activation.ts';
import type { BodyCompiler } from './body-compiler.ts';
import {
  type Condition,
  conditionOf,
  conditionOfWarning,
  type HandledCondition,
  SignalledError,
} from './conditions.ts';

/* ------------------------------------------------------------------ SIGNAL */

/** The maximum length of MESSAGE_TEXT, and of the other items. */
const MAX_MESSAGE_LENGTH = 128;
const MAX_CONDITION_ITEM_LENGTH = 64;

/** Returns the default error number and message for a SQLSTATE. */
function defaultSignalCondition(sqlState: string): Omit<Condition, 'level' | 'sqlState'> {
  if (sqlState.startsWith('01')) return { errno: 1642, message: 'Unhandled user-defined warning condition' };
  return conditionOf(sqlState.startsWith('02') ? sqlErrors.signalNotFound() : sqlErrors.signalException());
}

/** Throws 1407, 1641 and 1646. */
export function compileSignal(compiler: BodyCompiler, node: ast.SignalStatement): void {
  const sqlState = signalSqlState(compiler, node);
  const items = node.items.map(({ name, value }) => ({ name, value: compiler.expression(value) }));
  items.forEach(({ name }, i) => {
    if (items.slice(0, i).some((other) => other.name === name)) throw sqlErrors.dupSignalSet(name.toUpperCase());
  });
  const after = compiler.nextStep;
  const step: Instruction = async (run) => {
    const active = run.handlers.at(-1)?.condition;
    if (node.kind === 'resignal' && active === undefined) throw sqlErrors.resignalWithoutActiveHandler();
    const from = sqlState === undefined ? active : { ...defaultSignalCondition(sqlState), sqlState };
    if (from === undefined) throw sqlErrors.resignalWithoutActiveHandler();
    const said: Record<string, string> = { ...from.items };
    let { message, errno } = from;
    for (const { name, value } of items) {
      const given = await value.evaluate(run);
      if (name === 'mysql_errno') errno = errnoOf(given);
      else if (name === 'message_text') message = checkedSignalItem(run, name, given, MAX_MESSAGE_LENGTH);
      else said[name] = checkedSignalItem(run, name, given, MAX_CONDITION_ITEM_LENGTH);
    }
    const condition = { errno, sqlState: from.sqlState, message, items: said };
    // RESIGNAL keeps the condition's level unless it sets a new SQLSTATE.
    const isWarning = sqlState === undefined ? active?.level !== 'Error' : sqlState.startsWith('01');
    if (!isWarning) throw new SignalledError(condition);
    run.host.warn({ level: 'Warning', ...condition });
    return after;
  };
  compiler.emit(step, node.kind === 'signal' ? 'expression' : 'silent');
}

function signalSqlState(compiler: BodyCompiler, { sqlState, condition }: ast.SignalStatement): string | undefined {
  if (sqlState !== undefined) {
    if (!/^[0-9A-Z]{5}$/.test(sqlState) || sqlState.startsWith('00')) throw sqlErrors.spBadSqlstate(sqlState);
    return sqlState;
  }
  if (condition === undefined) return undefined;
  const named: HandledCondition = compiler.names.scope.condition(condition.name);
  if (named.kind !== 'sqlstate') throw sqlErrors.signalBadConditionType();
  return named.sqlState;
}

/** Throws 1231. */
function signalItemText(name: string, { value }: TypedValue): string {
  if (value === null) throw sqlErrors.wrongValueForVariable(name.toUpperCase(), 'NULL');
  return value instanceof Uint8Array ? Buffer.from(value).toString('utf8') : String(value);
}

/** A value that is too long throws 1648 in strict mode, and is otherwise truncated with a warning. */
function checkedSignalItem(
  { host: { evaluation } }: ProgramCallFrame,
  name: string,
  given: TypedValue,
  limit: number,
): string {
  const text = signalItemText(name, given);
  if (text.length <= limit) return text;
  const tooLong = sqlErrors.condItemTooLong(name.toUpperCase());
  if (evaluation.sqlMode.strict) throw tooLong;
  evaluation.warnError(tooLong);
  return text.slice(0, limit);
}

function errnoOf(given: TypedValue): number {
  const { value } = given;
  const text = signalItemText('mysql_errno', given);
  // A hexadecimal literal such as x'12' is read as a number.
  const errno = value instanceof Uint8Array ? Number(`0x${Buffer.from(value).toString('hex')}`) : Number(text);
  if (!(errno >= 1 && errno <= 65_535)) throw sqlErrors.wrongValueForVariable('MYSQL_ERRNO', text);
  return Math.round(errno);
}

/* ------------------------------------------------------------------ GET DIAGNOSTICS */

const TEXT_ITEM_TYPE = fieldTypes.varchar(512);
const NUMBER_ITEM_TYPE = fieldTypes.bigint();

function conditionItem(name: string, condition: Condition): TypedValue {
  const { items = {}, sqlState, errno, message } = condition;
  switch (name) {
    case 'returned_sqlstate':
      return { type: TEXT_ITEM_TYPE, value: sqlState };
    case 'mysql_errno':
      return { type: NUMBER_ITEM_TYPE, value: errno };
    case 'message_text':
      return { type: TEXT_ITEM_TYPE, value: message };
    case 'class_origin':
    case 'subclass_origin':
      return { type: TEXT_ITEM_TYPE, value: items[name] ?? sqlStateOrigin(sqlState, name === 'class_origin') };
    default:
      return { type: TEXT_ITEM_TYPE, value: items[name] ?? '' };
  }
}

/** Returns whether a SQLSTATE is defined by the SQL standard or by MySQL. */
function sqlStateOrigin(sqlState: string, isClass: boolean): string {
  const isStandard = /^[0-4A-H]/.test(sqlState) && (isClass || /^..[0-4A-H]/.test(sqlState));
  return isStandard ? 'ISO 9075' : 'MySQL';
}

export function compileDiagnostics(compiler: BodyCompiler, node: ast.GetDiagnostics): void {
  const number = node.condition && compiler.expression(node.condition);
  const items = node.items.map(({ target, name }) => ({ name, take: compiler.setterOf(target) }));
  const after = compiler.nextStep;
  const step: Instruction = (run) => {
    const active = run.handlers.at(-1);
    if (node.area === 'stacked' && active === undefined) throw sqlErrors.getStackedDaWithoutActiveHandler();
    const area = node.area === 'stacked' && active !== undefined ? active.stacked : run.host.diagnostics;
    const rowCount = node.area === 'stacked' && active !== undefined ? active.rowCount : run.host.rowCount;
    if (number === undefined) {
      for (const { name, take } of items) {
        take(run, { type: NUMBER_ITEM_TYPE, value: name === 'number' ? area.warningCount : rowCount });
      }
      return after;
    }
    return chain(number.evaluate(run), (given): ValueOrPromise<number> => {
      const condition = conditionAt(area, given);
      if (condition === undefined) {
        const { errno, sqlState, message } = sqlErrors.daInvalidConditionNumber();
        run.host.warn({ level: 'Error', errno, sqlState, message });
        return after;
      }
      for (const { name, take } of items) take(run, conditionItem(name, condition));
      return after;
    });
  };
  compiler.emit(step, 'silent');
}

function conditionAt({ warnings }: Diagnostics, { value }: TypedValue): Condition | undefined {
  const number = value instanceof Decimal ? Number(value.toString()) : Number(value ?? 0);
  const warning: SqlWarning | undefined = warnings[Math.trunc(number) - 1];
  return warning === undefined ? undefined : conditionOfWarning(warning);
}
