/**
 * Evaluates simple expressions without the planner: literals, signed numbers and variables. Most SET statements contain
 * nothing else.
 */

import { canonicalInt, Decimal, fieldTypes, type TypedValue } from '../../../engine/index.ts';
import type { Expression } from '../../../parser/index.ts';
import type { Session } from '../state/session.ts';

const NULL_VALUE: TypedValue = { value: null, type: fieldTypes.null() };
const MAX_SIGNED = 2n ** 63n - 1n;
const BIGINT = fieldTypes.bigint();
const UNSIGNED = fieldTypes.bigint({ unsigned: true });

function decimalValue(text: string, negative: boolean): TypedValue {
  const parsed = Decimal.parseLiteral(text);
  const value = negative ? parsed.negate() : parsed;
  return { value, type: fieldTypes.decimal(Math.max(parsed.integerDigits + parsed.scale, 1), parsed.scale) };
}

/**
 * Returns undefined if the expression needs the planner. A bare word evaluates to its own text, as in `SET sql_mode =
 * ansi`.
 */
export function literalValue(session: Session, expression: Expression): TypedValue | undefined {
  switch (expression.kind) {
    case 'string':
      if (expression.charset !== undefined || expression.bytes !== undefined) return undefined;
      return {
        value: expression.value,
        type: fieldTypes.varchar(expression.value.length, session.state.collationConnection),
      };
    case 'integer':
      return { value: expression.value, type: expression.value > MAX_SIGNED ? UNSIGNED : BIGINT };
    case 'decimal':
      return decimalValue(expression.text, false);
    case 'float':
      return { value: expression.value, type: fieldTypes.double() };
    case 'boolean':
      return { value: expression.value ? 1 : 0, type: BIGINT };
    case 'null':
      return NULL_VALUE;
    case 'unary':
      return signedLiteralValue(expression.operator, expression.operand);
    case 'user-variable':
      return session.functions.userVariable(expression.name);
    case 'system-variable': {
      const scope = expression.scope === 'global' || expression.scope === 'session' ? expression.scope : undefined;
      return session.functions.systemVariable(scope, expression.name);
    }
    case 'column':
      if (expression.table !== undefined) return undefined;
      return { value: expression.name.name, type: fieldTypes.varchar(expression.name.name.length) };
    default:
      return undefined;
  }
}

function signedLiteralValue(operator: string, operand: Expression): TypedValue | undefined {
  if (operator !== '-') return undefined;
  // A number below the range of BIGINT is a DECIMAL.
  if (operand.kind === 'integer' && operand.value > MAX_SIGNED + 1n) return decimalValue(operand.text, true);
  if (operand.kind === 'integer') return { value: canonicalInt(-BigInt(operand.value)), type: BIGINT };
  if (operand.kind === 'decimal') return decimalValue(operand.text, true);
  return operand.kind === 'float' ? { value: -operand.value, type: fieldTypes.double() } : undefined;
}
