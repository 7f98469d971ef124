/**
 * Prints expressions in the canonical form that MySQL stores and shows for defaults, checks, generated columns and
 * views. Names are quoted, operators are parenthesized, synonyms are unified, NOT is pushed into its operand, and a
 * number used as a condition is compared with 0. The text is parsed back with the default sql_mode.
 */

import { findCharset } from '../../../engine/index.ts';
import {
  type BinaryExpression,
  type ColumnReference,
  type Expression,
  type FrameBound,
  printExpression,
  printQuery,
  printTypeLength,
  type QueryExpression,
  quoteIdentifier,
  quoteQualified,
  quoteString,
  type Window,
  type WindowSpecification,
} from '../../../parser/index.ts';
import { findNamed } from '../../schema/find-named.ts';
import { COMPARISON_OPERATORS, NEGATED_OPERATORS } from '../plan/expressions.ts';
import { isStoredCall } from './stored-calls.ts';

export interface ExpressionContext {
  column(node: ColumnReference): string;
  query(node: QueryExpression): string;
  /** Whether string literals get a character set introducer. View definitions have none. */
  readonly introducers: boolean;
  /** The database that qualifies unqualified stored function names. */
  readonly database?: string | undefined;
}

/** Prints an expression over one table row. Column names are spelled as defined in `columns`. */
export function expressionText(expression: Expression, columns: readonly { readonly name: string }[] = []): string {
  const context: ExpressionContext = {
    column: ({ name: { name } }) => {
      const column = findNamed(columns, name);
      return quoteIdentifier(column?.name ?? name);
    },
    query: printQuery,
    introducers: true,
  };
  return new ExpressionText(context).print(expression);
}

/** The canonical names that MySQL prints for function synonyms. */
const FUNCTION_NAMES: Readonly<Record<string, string>> = {
  lcase: 'lower',
  ucase: 'upper',
  substring: 'substr',
  mid: 'substr',
  character_length: 'char_length',
  octet_length: 'length',
  day: 'dayofmonth',
  ceil: 'ceiling',
  power: 'pow',
  schema: 'database',
  session_user: 'user',
  system_user: 'user',
  sha1: 'sha',
};

const BOOLEAN_FUNCTIONS: ReadonlySet<string> = new Set([
  'regexp_like',
  'isnull',
  'strcmp',
  'json_contains',
  'json_contains_path',
  'json_overlaps',
  'json_schema_valid',
  'json_valid',
]);

/**
 * Returns whether MySQL treats the expression as a boolean. Any other expression is compared with 0 when used as a
 * condition.
 */
export function isCondition(node: Expression): boolean {
  switch (node.kind) {
    case 'logical':
    case 'quantified':
    case 'in-list':
    case 'in-subquery':
    case 'between':
    case 'like':
    case 'regexp':
    case 'is':
    case 'member-of':
    case 'exists':
    case 'boolean':
    case 'match':
      return true;
    case 'unary':
      return node.operator === 'not';
    case 'binary':
      return [...COMPARISON_OPERATORS, 'xor', 'sounds like'].includes(node.operator);
    case 'call':
      return node.schema === undefined && BOOLEAN_FUNCTIONS.has(node.name);
    default:
      return false;
  }
}

function notKeyword(negated: boolean): string {
  return negated ? ' not' : '';
}

function printBytes(node: Extract<Expression, { kind: 'bytes' }>): string {
  const charset = node.charset === undefined ? '' : `_${node.charset} `;
  const digits = Buffer.from(node.bytes).toString('hex');
  if (digits === '') return `${charset}X''`;
  return `${charset}0x${charset === '' ? digits : digits.toUpperCase()}`;
}

export class ExpressionText {
  readonly #context: ExpressionContext;

  constructor(context: ExpressionContext) {
    this.#context = context;
  }

  print(node: Expression): string {
    switch (node.kind) {
      case 'column':
        return this.#context.column(node);
      case 'string':
        return this.#printString(node);
      case 'bytes':
        return printBytes(node);
      case 'integer':
        return String(node.value);
      case 'null':
        return 'NULL';
      case 'temporal':
        return `${node.type.toUpperCase()}${quoteString(node.value)}`;
      case 'logical':
        return `(${node.operands.map((operand) => this.condition(operand)).join(` ${node.operator} `)})`;
      case 'unary':
        return node.operator === 'not'
          ? this.#printNegated(node.operand)
          : `${node.operator}(${this.print(node.operand)})`;
      case 'binary':
        return this.#printBinary(node);
      case 'quantified':
        // = ANY is printed as IN, and <> ALL as NOT IN.
        if (node.operator === '=' && node.quantifier === 'any') return this.#inQuery(node.left, node.query, false);
        if (node.operator === '<>' && node.quantifier === 'all') return this.#inQuery(node.left, node.query, true);
        return `${this.print(node.left)} ${node.operator} ${node.quantifier} (${this.#context.query(node.query)})`;
      case 'in-list':
        return this.#printInList(node, node.negated);
      case 'in-subquery':
        return this.#inQuery(node.operand, node.query, node.negated);
      case 'between':
        return `(${this.print(node.operand)}${notKeyword(node.negated)} between ${this.print(node.low)} and ${this.print(node.high)})`;
      case 'like': {
        const suffix = node.escape === undefined ? '' : ` escape ${this.#printOperand(node.escape)}`;
        const text = `(${this.#printOperand(node.operand)} like ${this.#printOperand(node.pattern)}${suffix})`;
        return node.negated ? `(not(${text}))` : text;
      }
      case 'regexp': {
        const text = `regexp_like(${this.list([node.operand, node.pattern])})`;
        return node.negated ? `(not(${text}))` : text;
      }
      case 'is':
        return this.#printIsTest(node, node.negated);
      case 'exists':
        return `exists(${this.#context.query(node.query)})`;
      case 'subquery':
        return `(${this.#context.query(node.query)})`;
      default:
        return this.#printCall(node);
    }
  }

  /** Prints an operand of AND or OR, or the condition of a clause. */
  condition(node: Expression): string {
    return isCondition(node) ? this.print(node) : `(0 <> ${this.print(node)})`;
  }

  list(nodes: readonly Expression[]): string {
    return nodes.map((node) => this.print(node)).join(',');
  }

  #printString(node: Extract<Expression, { kind: 'string' }>): string {
    const isPlain = node.charset === undefined && node.bytes === undefined;
    if (isPlain && !this.#context.introducers) return quoteString(node.value);
    if (isPlain) return `_${node.national ? 'utf8mb3' : 'utf8mb4'}${quoteString(node.value)}`;
    const charset = findCharset(node.charset ?? 'binary');
    const name = charset?.name ?? node.charset;
    const bytes = node.bytes ?? Buffer.from(node.value, 'utf8');
    const isShown = bytes.every((byte) => byte >= 0x20 && byte < 0x80) || name?.startsWith('utf8') === true;
    const text = isShown ? charset?.decode(bytes) : undefined;
    return text === undefined
      ? `_${name} 0x${Buffer.from(bytes).toString('hex').toUpperCase()}`
      : `_${name}${quoteString(text)}`;
  }

  #printBinary(node: BinaryExpression): string {
    const { operator, left, right } = node;
    if (operator === '||') return `concat(${this.list([left, right])})`;
    if (operator === 'xor') return `(${this.condition(left)} xor ${this.condition(right)})`;
    if (operator === 'sounds like') return `(soundex(${this.print(left)}) = soundex(${this.print(right)}))`;
    if (operator === '=' && left.kind === 'row' && right.kind === 'row') {
      const pairs = left.items.map((item, i) => `(${this.print(item)} = ${this.print(right.items[i] ?? item)})`);
      return `(${pairs.join(' and ')})`;
    }
    if (!COMPARISON_OPERATORS.includes(operator))
      return `(${this.#printOperand(left)} ${operator.toUpperCase()} ${this.#printOperand(right)})`;
    return `(${this.print(left)} ${operator} ${this.print(right)})`;
  }

  #printInList(node: Extract<Expression, { kind: 'in-list' }>, negated: boolean): string {
    const [only] = node.list;
    if (node.list.length === 1 && only !== undefined && only.kind !== 'row') {
      return `(${this.print(node.operand)} ${negated ? '<>' : '='} ${this.print(only)})`;
    }
    return `(${this.print(node.operand)}${notKeyword(negated)} in (${this.list(node.list)}))`;
  }

  #inQuery(operand: Expression, query: QueryExpression, negated: boolean): string {
    return `${this.#printOperand(operand)}${notKeyword(negated)} in (${this.#context.query(query)})`;
  }

  /**
   * Prints an operand of an operator that binds tighter than IN. MySQL omits these parentheses, which changes the
   * meaning.
   */
  #printOperand(node: Expression): string {
    return node.kind === 'in-subquery' || node.kind === 'quantified' ? `(${this.print(node)})` : this.print(node);
  }

  #printIsTest(node: Extract<Expression, { kind: 'is' }>, negated: boolean): string {
    const isNull = node.test === 'null' || node.test === 'unknown';
    const operand = isNull ? this.print(node.operand) : this.condition(node.operand);
    return `(${operand} is${notKeyword(negated)} ${isNull ? 'null' : node.test})`;
  }

  /** Prints NOT `node`, pushing the negation into the operand where possible. */
  #printNegated(node: Expression): string {
    if (node.kind === 'logical') {
      const operator = node.operator === 'and' ? ' or ' : ' and ';
      return `(${node.operands.map((operand) => this.#printNegated(operand)).join(operator)})`;
    }
    if (node.kind === 'unary' && node.operator === 'not') return this.condition(node.operand);
    if (node.kind === 'binary') {
      const operator = NEGATED_OPERATORS[node.operator];
      if (operator !== undefined) return this.#printBinary({ ...node, operator });
    }
    if (node.kind === 'in-list' || node.kind === 'between' || node.kind === 'in-subquery' || node.kind === 'is')
      return this.print({ ...node, negated: !node.negated });
    return isCondition(node) ? `(not(${this.print(node)}))` : `(0 = ${this.print(node)})`;
  }

  #printCall(node: Expression): string {
    switch (node.kind) {
      case 'call':
        return this.#printFunction(node);
      case 'row':
        return `(${this.list(node.items)})`;
      case 'case': {
        const operand = node.operand === undefined ? '' : ` ${this.print(node.operand)}`;
        const branches = node.branches.map(
          ({ when, result }) => ` when ${this.print(when)} then ${this.print(result)}`,
        );
        const otherwise = node.otherwise === undefined ? '' : ` else ${this.print(node.otherwise)}`;
        return `(case${operand}${branches.join('')}${otherwise} end)`;
      }
      case 'cast':
        return this.#printCast(node);
      case 'convert-using':
        return `convert(${this.print(node.operand)} using ${node.charset})`;
      case 'collate':
        return `(${this.print(node.operand)} collate ${node.collation})`;
      case 'trim': {
        if (node.remove === undefined && node.side === 'both') return `trim(${this.print(node.operand)})`;
        const remove = node.remove === undefined ? '' : `${this.print(node.remove)} `;
        return `trim(${node.side} ${remove}from ${this.print(node.operand)})`;
      }
      case 'match': {
        const expansion = node.mode?.endsWith('expansion') ? ' with query expansion' : '';
        const mode = node.mode === 'boolean' ? ' in boolean mode' : expansion;
        return `(match ${this.list(node.columns)} against (${this.print(node.against)}${mode}))`;
      }
      case 'extract':
        return `extract(${node.unit} from ${this.print(node.operand)})`;
      case 'timestamp-function':
        return node.name === 'timestampadd'
          ? `(${this.print(node.right)} + interval ${this.print(node.left)} ${node.unit})`
          : `timestampdiff(${node.unit.toUpperCase()},${this.list([node.left, node.right])})`;
      case 'date-arithmetic':
        return `(${this.print(node.operand)} ${node.operator} interval ${this.print(node.amount)} ${node.unit})`;
      case 'char':
        return `char(${this.list(node.args)}${node.charset === undefined ? '' : ` using ${node.charset}`})`;
      case 'member-of':
        return `${this.print(node.operand)} member of (${this.print(node.array)})`;
      case 'json-extract': {
        const extracted = `json_extract(${this.list([node.column, node.path])})`;
        return node.unquote ? `json_unquote(${extracted})` : extracted;
      }
      case 'json-value':
        return this.#printJsonValue(node);
      case 'default':
        return node.column === undefined ? 'default' : `default(${this.print(node.column)})`;
      case 'aggregate':
        return this.#printAggregate(node);
      case 'window-function': {
        const last = node.fromLast ? ' from last' : '';
        const nulls = node.nulls === undefined ? '' : ` ${node.nulls} nulls`;
        return `${node.name}(${this.list(node.args)})${last}${nulls} OVER ${this.#printWindow(node.over)}`;
      }
      default:
        return printExpression(node);
    }
  }

  #printFunction(node: Extract<Expression, { kind: 'call' }>): string {
    const { schema, name, args } = node;
    const [first, second] = args;
    if (isStoredCall(node))
      return `${quoteQualified(schema?.name ?? this.#context.database, name)}(${this.list(args)})`;
    if (name === 'instr') return `locate(${this.list(args.toReversed())})`;
    if (name === 'datediff' && first !== undefined && second !== undefined)
      return `(to_days(${this.print(first)}) - to_days(${this.print(second)}))`;
    if (name === 'date' || name === 'time') return `cast(${this.list(args)} as ${name})`;
    if (name === 'timestamp' && args.length === 1) return `cast(${this.list(args)} as datetime)`;
    if (name === 'isnull') return `(${this.list(args)} is null)`;
    if ((name === 'round' || name === 'week') && args.length === 1) return `${name}(${this.list(args)},0)`;
    if (name === 'get_format') return printExpression(node);
    return `${FUNCTION_NAMES[name] ?? name}(${this.list(args)})`;
  }

  #printCast(node: Extract<Expression, { kind: 'cast' }>): string {
    const { type, timeZone } = node;
    const length = printTypeLength(type);
    const zone = timeZone === undefined ? '' : ` AT TIME ZONE ${quoteString(timeZone)}`;
    const head = `cast(${this.print(node.operand)}${zone} as `;
    const array = type.array ? ' array' : '';
    if (type.array && (type.name === 'char' || type.name === 'binary'))
      return `${head}${type.charset === 'binary' ? 'binary' : type.name}${length} array)`;
    switch (type.name) {
      case 'binary':
        return `${head}char${length} charset binary)`;
      case 'char':
        return `${head}char${length} charset ${type.charset ?? 'utf8mb4'}${type.binaryCollation ? ' binary' : ''})`;
      case 'decimal':
        return `${head}decimal(${type.length ?? 10},${type.array ? ' ' : ''}${type.scale ?? 0})${array})`;
      default:
        return `${head}${type.name}${length}${array})`;
    }
  }

  #printJsonValue(node: Extract<Expression, { kind: 'json-value' }>): string {
    const type = node.returning;
    const charset = type?.charset === undefined ? '' : ` charset ${type.charset}`;
    const returning = type === undefined ? 'char(512)' : `${type.name}${printTypeLength(type)}${charset}`;
    const response = (given: typeof node.onEmpty, when: string): string => {
      if (given === undefined) return '';
      return ` ${given.kind === 'default' ? `default ${this.print(given.value)}` : given.kind} on ${when}`;
    };
    const responses = response(node.onEmpty, 'empty') + response(node.onError, 'error');
    return `json_value(${this.print(node.document)}, ${this.print(node.path)} returning ${returning}${responses})`;
  }

  #printAggregate(node: Extract<Expression, { kind: 'aggregate' }>): string {
    const args = node.args.length === 0 ? '0' : this.list(node.args);
    const order = node.orderBy.map(
      ({ expression, descending }) => `${this.print(expression)} ${descending ? 'DESC' : 'ASC'}`,
    );
    const orderBy = order.length === 0 ? '' : ` order by ${order.join(',')}`;
    const separator = node.name === 'group_concat' ? ` separator ${quoteString(node.separator ?? ',')}` : '';
    const call = `${node.name}(${node.distinct ? 'distinct ' : ''}${args}${orderBy}${separator})`;
    return node.over === undefined ? call : `${call} OVER ${this.#printWindow(node.over)}`;
  }

  #printWindow(window: Window): string {
    return window.kind === 'window-name'
      ? quoteIdentifier(window.name.name)
      : `${this.windowSpecification(window.specification)} `;
  }

  windowSpecification({ name, partitionBy, orderBy, frame }: WindowSpecification): string {
    const parts: string[] = [];
    if (name !== undefined) parts.push(`${quoteIdentifier(name.name)} `);
    if (partitionBy.length > 0) parts.push(`PARTITION BY ${this.list(partitionBy)} `);
    if (orderBy.length > 0) {
      const items = orderBy.map(
        ({ expression, descending }) => `${this.print(expression)}${descending ? ' desc' : ''}`,
      );
      parts.push(`ORDER BY ${items.join(',')} `);
    }
    if (frame !== undefined) {
      const start = this.#printFrameBound(frame.start);
      const end = frame.end === undefined ? 'CURRENT ROW' : this.#printFrameBound(frame.end);
      parts.push(`${frame.unit.toUpperCase()} BETWEEN ${start} AND ${end}`);
    }
    return `(${parts.join('')})`;
  }

  #printFrameBound(bound: FrameBound): string {
    if (bound.kind !== 'preceding' && bound.kind !== 'following') return bound.kind.replace('-', ' ').toUpperCase();
    const value = this.print(bound.value);
    return `${bound.unit === undefined ? value : `INTERVAL ${value} ${bound.unit}`} ${bound.kind.toUpperCase()}`;
  }
}
