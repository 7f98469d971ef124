/**
 * Binds a table's partition function. The planner's binder is not used, because the result must not depend on any
 * session, variable or sql_mode, and only a few functions are allowed.
 */

import {
  canonicalInt,
  defaultCollation,
  type Expression,
  type FieldType,
  fieldTypes,
  type ResolveOptions,
  resolveFunction,
  sqlErrors,
  type TableInfo,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { parseExpression } from '../../../parser/index.ts';

const RESOLVE_OPTIONS: ResolveOptions = {
  collationConnection: defaultCollation,
  sqlMode: { noUnsignedSubtraction: false },
  divPrecisionIncrement: 4,
  database: null,
};

export type TemporalKind = 'date' | 'time' | 'datetime' | 'timestamp';

/** The argument types that each function allows. With any other type, the result would depend on the session. */
export const TEMPORAL_ARGUMENTS: Readonly<Record<string, readonly TemporalKind[]>> = {
  datediff: ['date', 'datetime'],
  day: ['date', 'datetime'],
  dayofmonth: ['date', 'datetime'],
  dayofweek: ['date', 'datetime'],
  dayofyear: ['date', 'datetime'],
  hour: ['time', 'datetime'],
  microsecond: ['time', 'datetime'],
  minute: ['time', 'datetime'],
  month: ['date', 'datetime'],
  quarter: ['date', 'datetime'],
  second: ['time', 'datetime'],
  time_to_sec: ['time', 'datetime'],
  to_days: ['date', 'datetime'],
  to_seconds: ['date', 'datetime'],
  unix_timestamp: ['timestamp'],
  weekday: ['date', 'datetime'],
  year: ['date', 'datetime'],
  yearweek: ['date', 'datetime'],
};

/** The deterministic functions that MySQL allows in a partition function. */
const ALLOWED_FUNCTIONS: ReadonlySet<string> = new Set([
  'abs',
  'ceil',
  'ceiling',
  'floor',
  'mod',
  ...Object.keys(TEMPORAL_ARGUMENTS),
]);

const ALLOWED_OPERATORS: ReadonlySet<string> = new Set(['+', '-', '*', 'div', '%']);

/** Throws 1054 for an unknown column, and 1564 for a construct that is not allowed. */
export function bindPartitionExpression(text: string, columns: TableInfo['columns']): Expression {
  return bind(parseExpression(text), columns);
}

function bind(node: ast.Expression, columns: TableInfo['columns']): Expression {
  const call = (name: string, args: readonly ast.Expression[]): Expression =>
    resolveFunction(
      name,
      args.map((arg) => bind(arg, columns)),
      RESOLVE_OPTIONS,
    );
  switch (node.kind) {
    case 'integer':
      return constant(node.value, fieldTypes.bigint({ unsigned: BigInt(node.value) > 2n ** 63n - 1n }));
    case 'null':
      return constant(null, fieldTypes.bigint());
    case 'column': {
      const { name } = node.name;
      const found = columns.find((column) => column.name.toLowerCase() === name.toLowerCase());
      if (found === undefined) throw sqlErrors.badField(name, 'partition function');
      return { kind: 'column', index: found.offset, type: found.type, name: found.name };
    }
    case 'unary':
      if (node.operator !== '-') break;
      if (node.operand.kind === 'integer') {
        return constant(canonicalInt(-BigInt(node.operand.value)), fieldTypes.bigint());
      }
      return call('unary -', [node.operand]);
    case 'binary':
      if (ALLOWED_OPERATORS.has(node.operator)) return call(node.operator, [node.left, node.right]);
      break;
    case 'call':
      if (ALLOWED_FUNCTIONS.has(node.name)) return call(node.name, node.args);
      break;
    case 'extract': {
      const unit = constant(node.unit, fieldTypes.varchar(node.unit.length, defaultCollation));
      return resolveFunction('extract', [unit, bind(node.operand, columns)], RESOLVE_OPTIONS);
    }
    default:
      break;
  }
  throw sqlErrors.partitionFunctionIsNotAllowed();
}

function constant(value: number | bigint | string | null, type: FieldType): Expression {
  return { kind: 'constant', value, type: { ...type, nullable: value === null } };
}
