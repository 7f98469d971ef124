/** Prints expressions as MySQL does in messages, such as "BIGINT value is out of range in '(`t`.`a` + 1)'". */

import type { Datum } from '../types/datum.ts';
import { Decimal } from '../types/decimal.ts';
import type { FieldType } from '../types/field-type.ts';
import { COMPARISONS } from './compare.ts';
import type { EvaluationContext } from './evaluation-context.ts';
import type { CallExpression, Expression } from './expression.ts';

const INFIX_OPERATORS = new Set([
  '+',
  '-',
  '*',
  '/',
  '%',
  'div',
  ...COMPARISONS,
  'and',
  'or',
  'xor',
  '&',
  '|',
  '^',
  '<<',
  '>>',
  'like',
  'regexp',
]);

/** Prints an expression for an error or a warning, with the literals that the plan cache has made parameters. */
export function printInMessage({ parameters }: Pick<EvaluationContext, 'parameters'>, expression: Expression): string {
  return printExpression(expression, true, parameters);
}

/** With `isWhole`, columns are fully qualified, as in error messages. */
export function printExpression(expression: Expression, isWhole = false, parameters?: readonly Datum[]): string {
  switch (expression.kind) {
    case 'column':
      if (isWhole && expression.source !== undefined) return expression.source;
      return expression.name
        .split('.')
        .map((part) => `\`${part}\``)
        .join('.');
    case 'parameter': {
      const literal = expression.origin === undefined ? parameters?.[expression.index] : undefined;
      return literal === undefined ? '?' : printValue(literal);
    }
    case 'constant':
      return printValue(expression.value);
    case 'call':
      return printCall(expression, isWhole, parameters);
  }
}

function printCall({ name, args, type }: CallExpression, isWhole: boolean, parameters?: readonly Datum[]): string {
  const printed = args.map((arg) => printExpression(arg, isWhole, parameters));
  if (name === 'cast' || name === 'to decimal' || name === 'to charset') return printed[0]!;
  if (name === 'earliest timestamp' || name === 'latest timestamp') return printed[0]!;
  if (name === 'unary -') return `-(${printed[0]})`;
  if (args.length === 2 && INFIX_OPERATORS.has(name)) {
    return `(${printed[0]} ${name === 'div' ? 'DIV' : name} ${printed[1]})`;
  }
  if (name === 'cast as' || name === 'cast to length') return `cast(${printed[0]} as ${castName(type)})`;
  return `${name}(${printed.join(',')})`;
}

function castName({ name, class: typeClass, unsigned, length, scale }: FieldType): string {
  switch (typeClass) {
    case 'int':
      return name === 'year' ? name : unsigned ? 'unsigned' : 'signed';
    case 'decimal':
      return `decimal(${length},${scale})`;
    case 'string':
      return 'char';
    case 'bytes':
      return 'binary';
    default:
      return name;
  }
}

function printValue(value: Datum): string {
  if (value === null) return 'NULL';
  if (typeof value === 'string') return `'${value}'`;
  if (value instanceof Uint8Array) return `0x${Buffer.from(value).toString('hex')}`;
  const text = String(value);
  // MySQL parses a negative literal as the negation of a positive one.
  return isNumeric(value) && text.startsWith('-') ? `-(${text.slice(1)})` : text;
}

function isNumeric(value: Datum): boolean {
  return typeof value === 'number' || typeof value === 'bigint' || value instanceof Decimal;
}
