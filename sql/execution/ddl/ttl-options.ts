/** Validates and applies the options TTL, TTL_ENABLE and TTL_JOB_INTERVAL, and ALTER TABLE … REMOVE TTL. */

import { parseDuration } from '../../../base/index.ts';
import { sqlErrors, type TableInfo, valueFormatterOf } from '../../../engine/index.ts';
import type * as ddl from '../../../parser/index.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import { bindRowExpression } from '../../planning/binder/table-expression.ts';
import {
  isActive,
  isFractional,
  type TableTtl,
  ttlColumn,
  ttlOf,
  withTtl,
  withTtlDisabled,
} from '../../schema/catalog/table-ttl.ts';
import { findNamed } from '../../schema/find-named.ts';
import {
  type DdlContext,
  evaluateConstant,
  reportAsWarning,
  requirePrivilege,
  type TableChange,
} from './ddl-context.ts';

const DEFAULTS = { isEnabled: true, jobInterval: '24h', jobIntervalMs: 86_400_000 };
const MIN_JOB_INTERVAL_MS = 1000;
const SIMPLE_INTERVAL_PATTERN = /^\d{1,15}(\.\d{1,6})?$/;
const COMPOUND_INTERVAL_PATTERN = /^\d{1,9}([-:. ]\d{1,9}){0,4}$/;

export function isTtlOption(option: ddl.TableOption): boolean {
  if (option.kind !== 'other') return option.kind === 'ttl';
  return option.name === 'ttl_enable' || option.name === 'ttl_job_interval';
}

export function changesTtl(action: ddl.AlterTableAction): boolean {
  return action.kind === 'remove-ttl' || (action.kind === 'options' && action.options.some(isTtlOption));
}

/** Applies the options of CREATE TABLE. */
export function withTtlOptions(context: DdlContext, table: TableInfo, options: readonly ddl.TableOption[]): TableInfo {
  const given = options.filter(isTtlOption);
  if (given.length === 0) return table;
  if (isTemporaryTable(table)) throw sqlErrors.ttlOnTemporaryTable();
  let ttl = ttlOf(table);
  for (const option of given) {
    if (option.kind === 'ttl') ttl = { ...DEFAULTS, ...ttl, ...expiryOf(context, table, option) };
  }
  for (const option of given) {
    if (option.kind !== 'other') continue;
    if (ttl === undefined) throw sqlErrors.optionWithoutTtl(option.name.toUpperCase());
    const text = String(option.value ?? 'DEFAULT');
    ttl = { ...ttl, ...(option.name === 'ttl_enable' ? parseTtlEnable(text) : jobIntervalOf(text)) };
  }
  if (ttl !== undefined && isFractional(ttl)) reportAsWarning(context.statement, sqlErrors.fractionalTtl(ttl.interval));
  return validateTtl(withTtl(table, ttl));
}

/** Returns the table of CREATE TABLE … LIKE. It is often meant as an archive, so its TTL is switched off. */
export function withInheritedTtl(context: DdlContext, table: TableInfo): TableInfo {
  if (isTemporaryTable(table)) return withTtl(table, undefined);
  if (isActive(ttlOf(table))) reportAsWarning(context.statement, sqlErrors.inheritedTtl(table.name));
  return withTtlDisabled(table);
}

/** Applies the actions of ALTER TABLE, and verifies that the altered table can keep its setting. */
export function withAlteredTtl(
  context: DdlContext,
  before: TableInfo,
  after: TableInfo,
  actions: readonly ddl.AlterTableAction[],
): TableInfo {
  const removedAt = actions.findLastIndex(({ kind }) => kind === 'remove-ttl');
  const kept = removedAt < 0 ? after : withTtl(after, undefined);
  const options = actions.slice(removedAt + 1).flatMap((action) => (action.kind === 'options' ? action.options : []));
  const table = withTtlOptions(context, kept, options);
  const ttl = ttlOf(table);
  if (ttl !== undefined && ttlColumn(table, ttl) === undefined)
    throw sqlErrors.ttlColumnCannotDrop(ttlColumn(before, ttl)?.name ?? '');
  return validateTtl(table);
}

/** Expiry jobs delete with the server's privileges, so an ALTER TABLE that decides which rows expire needs DELETE. */
export function checkExpiryPrivilege(context: DdlContext, { database, before, after }: TableChange): void {
  const rule = expiryRule(after);
  if (rule !== undefined && rule !== expiryRule(before)) requirePrivilege(context, 'DELETE', database, before.name);
}

function expiryRule(table: TableInfo): string | undefined {
  const ttl = ttlOf(table);
  if (!isActive(ttl)) return undefined;
  const column = ttlColumn(table, ttl);
  // A generated column may depend on any other column.
  const inputs = table.columns.filter(
    (each) => each === column || (column?.generated !== undefined && each.isIndexExpression !== true),
  );
  return JSON.stringify([
    ttl.columnId,
    ttl.interval,
    inputs.map(({ id, type, generated }) => [id, type.name, generated?.text]),
  ]);
}

/** Throws 8148 or 8153. The rule about foreign keys is in `reference-check.ts`. */
function validateTtl(table: TableInfo): TableInfo {
  const ttl = ttlOf(table);
  const column = ttl && ttlColumn(table, ttl);
  if (column === undefined) return table;
  if (column.type.class !== 'datetime') throw sqlErrors.unsupportedColumnInTtl(column.name);
  // The name would end the comment that hides the option from MySQL.
  if (column.name.includes('*/')) throw sqlErrors.notSupportedYet('TTL on a column whose name contains */');
  const key = table.indexes.find(({ primary }) => primary)?.columns ?? [];
  if (key.some(({ columnOffset }) => table.columns[columnOffset]?.type.class === 'real'))
    throw sqlErrors.ttlWithFloatKey();
  return table;
}

function expiryOf(
  context: DdlContext,
  table: TableInfo,
  { expression: node, isInComment }: Extract<ddl.TableOption, { readonly kind: 'ttl' }>,
): Pick<TableTtl, 'columnId' | 'interval'> {
  if (node.kind !== 'date-arithmetic' || node.operator !== '+' || node.operand.kind !== 'column')
    throw sqlErrors.notSupportedYet('a TTL other than column + INTERVAL n unit');
  const { name } = node.operand.name;
  const column = findNamed(table.columns, name);
  if (column === undefined) throw sqlErrors.badField(name, 'TTL config');
  const amount = bindRowExpression(node.amount, '', [], context.environment);
  const value = evaluateConstant(context, amount);
  const text = value === null ? 'NULL' : valueFormatterOf(amount.type)(value);
  const isCompound = node.unit.includes('_');
  if (!(isCompound ? COMPOUND_INTERVAL_PATTERN : SIMPLE_INTERVAL_PATTERN).test(text))
    throw sqlErrors.wrongValue('TTL INTERVAL', text);
  const unit = node.unit.toUpperCase();
  const interval = `${isCompound ? `'${text}'` : text} ${unit}`;
  // In a compound unit, the point of a number would separate two parts: 0.5 DAY_HOUR is five hours.
  const isSplit = isCompound && typeof value !== 'string' && text.includes('.') && unit !== 'SECOND_MICROSECOND';
  // Dumps and binlogs have the option in a comment. Those of earlier versions may have a fraction, and must still load.
  if (isSplit || (isFractional({ interval }) && !isInComment)) throw sqlErrors.fractionalTtl(`${text} ${unit}`);
  return { columnId: column.id, interval };
}

function parseTtlEnable(text: string): Pick<TableTtl, 'isEnabled'> {
  if (!/^(on|off)$/i.test(text)) throw sqlErrors.wrongValue('TTL_ENABLE', text);
  return { isEnabled: text.toUpperCase() === 'ON' };
}

/** Parses a duration such as '1d12h', which may have days in front of the units of `parseDuration`. */
function jobIntervalOf(text: string): Pick<TableTtl, 'jobInterval' | 'jobIntervalMs'> {
  const ms = parseDuration(text.replace(/^(\d+(?:\.\d+)?)d/, (_, days: string) => `${Number(days) * 24}h`));
  if (ms === undefined || ms < MIN_JOB_INTERVAL_MS || ms > Number.MAX_SAFE_INTEGER)
    throw sqlErrors.wrongValue('TTL_JOB_INTERVAL', text);
  return { jobInterval: text, jobIntervalMs: ms };
}
