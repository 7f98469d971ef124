/**
 * Parses function calls: functions with special syntax, aggregates, window functions and calls by name. Subclasses
 * provide `expression` and `query`.
 */

import { sqlErrors } from '../engine/index.ts';
import {
  type AggregateFunction,
  type AggregateName,
  type CharFunction,
  type ColumnReference,
  type Expression,
  type JsonOnEmptyOrError,
  type JsonValueFunction,
  type MatchAgainst,
  type OrderItem,
  type QueryExpression,
  WINDOW_FUNCTION_ARITY,
  type Window,
  type WindowFunction,
  type WindowSpecification,
} from './ast.ts';
import { AGGREGATES, IGNORE_SPACE_FUNCTIONS, NON_KEYWORD_AGGREGATES } from './function-names.ts';
import type { Keyword } from './keywords.ts';
import { MAX_IF_CHAIN, MAX_NESTED_IFS } from './limits.ts';
import { stringLiteral } from './literal-nodes.ts';
import { nestingTooDeep, syntaxError } from './syntax-error.ts';
import { TypeParser } from './type-parser.ts';

type WindowFunctionName = WindowFunction['name'];

/** One IF in a chain of nested IF calls. */
interface NestedIfCall {
  readonly start: number;
  readonly condition: Expression;
  readonly result: Expression;
}

/** The kinds of expression that are not allowed as the row count of NTILE, LAG and LEAD. */
const NON_INTEGER_LITERALS: ReadonlySet<string> = new Set(['null', 'string', 'decimal', 'float', 'unary', 'aggregate']);

const WINDOW_FUNCTIONS = new Map(
  Object.keys(WINDOW_FUNCTION_ARITY).map((name) => [name.toUpperCase(), name as WindowFunctionName]),
);

/** Reserved words that are ordinary functions when a parenthesis follows. */
const RESERVED_FUNCTIONS = new Set<string>([
  'DATABASE',
  'GROUPING',
  'IF',
  'INSERT',
  'LEFT',
  'REPEAT',
  'REPLACE',
  'RIGHT',
  'SCHEMA',
] satisfies Keyword[]);

/** Reserved words that begin functions with a syntax of their own. */
const SPECIAL_SYNTAX_FUNCTIONS = new Set<string>(['CHAR', 'CONVERT', 'DEFAULT', 'MOD', 'VALUES'] satisfies Keyword[]);

/** Functions that may be written without parentheses, under the name the tree uses. */
const OPTIONAL_PARENTHESES_FUNCTIONS = new Map<string, string>([
  ['CURRENT_DATE', 'curdate'],
  ['CURRENT_TIME', 'curtime'],
  ['CURRENT_TIMESTAMP', 'now'],
  ['CURRENT_USER', 'current_user'],
  ['LOCALTIME', 'now'],
  ['LOCALTIMESTAMP', 'now'],
  ['UTC_DATE', 'utc_date'],
  ['UTC_TIME', 'utc_time'],
  ['UTC_TIMESTAMP', 'utc_timestamp'],
]);

export abstract class FunctionParser extends TypeParser {
  protected abstract expression(): Expression;
  protected abstract bitExpression(): Expression;
  protected abstract query(): QueryExpression;
  protected abstract orderItems(): OrderItem[];

  /* ------------------------------------------------------------------ dispatch */

  /** Parses a function that starts with a reserved word. Returns undefined if there is none. */
  protected reservedFunction(start: number): Expression | undefined {
    const { symbol } = this;
    const bare = OPTIONAL_PARENTHESES_FUNCTIONS.get(symbol);
    if (bare !== undefined) return this.#parseCall(start, bare);
    if (!this.peekIs(1, '(')) {
      if (this.#isReservedFunctionName(symbol)) this.index++;
      return undefined;
    }
    const windowFunction = WINDOW_FUNCTIONS.get(symbol);
    if (windowFunction !== undefined) return this.#parseWindowFunction(start, windowFunction);
    switch (symbol) {
      case 'CHAR':
        return this.#parseChar(start);
      case 'CONVERT':
        return this.#parseConvert(start);
      case 'DEFAULT':
        this.index += 2;
        return { kind: 'default', column: this.columnReference(), start, end: this.closeParenthesis() };
      case 'VALUES':
        this.index += 2;
        return { kind: 'inserted-value', column: this.columnReference(), start, end: this.closeParenthesis() };
      case 'MOD':
        return this.#parseMod(start);
      case 'IF':
        return this.#parseIf(start);
      default:
        return RESERVED_FUNCTIONS.has(symbol) ? this.#parseCall(start, symbol.toLowerCase()) : undefined;
    }
  }

  /**
   * Returns whether a reserved word needs a parenthesis after it, so that a syntax error is reported at the next token.
   */
  #isReservedFunctionName(symbol: string): boolean {
    return WINDOW_FUNCTIONS.has(symbol) || RESERVED_FUNCTIONS.has(symbol) || SPECIAL_SYNTAX_FUNCTIONS.has(symbol);
  }

  /** Parses a call whose name is not reserved. The cursor is on the name, and `(` follows. */
  protected namedFunction(start: number): Expression {
    const name = this.source.slice(start, this.tokens.ends[this.index]!).toLowerCase();
    if (this.isAdjacentToNext || this.mode.ignoreSpace) {
      const aggregate = AGGREGATES.get(name);
      if (aggregate !== undefined) return this.#parseAggregate(start, aggregate);
      const special = IGNORE_SPACE_FUNCTIONS.has(name) ? this.#parseSpaceSensitiveFunction(start, name) : undefined;
      if (special !== undefined) return special;
    } else if (NON_KEYWORD_AGGREGATES.has(name)) return this.#parseAggregate(start, AGGREGATES.get(name)!);
    switch (this.symbol) {
      case 'TIMESTAMPADD':
      case 'TIMESTAMPDIFF':
        return this.#parseTimestampFunction(start, this.symbol === 'TIMESTAMPADD' ? 'timestampadd' : 'timestampdiff');
      case 'GET_FORMAT':
        return this.#parseGetFormat(start);
      case 'WEIGHT_STRING':
        return this.#parseWeightString(start);
      case 'JSON_VALUE':
        return this.#parseJsonValue(start);
      default:
        return this.#parseCall(start, name);
    }
  }

  #parseSpaceSensitiveFunction(start: number, name: string): Expression | undefined {
    switch (name) {
      case 'cast':
        return this.#parseCast(start);
      case 'extract':
        return this.#parseExtract(start);
      case 'trim':
        return this.#parseTrim(start);
      case 'position':
        return this.#parsePosition(start);
      case 'mid':
      case 'substr':
      case 'substring':
        return this.#parseSubstring(start);
      case 'adddate':
      case 'date_add':
        return this.#parseDateFunction(start, name, '+');
      case 'subdate':
      case 'date_sub':
        return this.#parseDateFunction(start, name, '-');
      default:
        return undefined;
    }
  }

  /* ------------------------------------------------------------------ calls by name */

  /** The parentheses are optional for some functions, such as CURRENT_TIMESTAMP. */
  #parseCall(start: number, name: string): Expression {
    this.index++;
    const args = this.is('(') ? this.#parseArguments(name) : [];
    return { kind: 'call', schema: undefined, name, args, start, end: this.end };
  }

  /**
   * Parses IF(a, b, IF(c, d, …)) iteratively, because generated statements nest hundreds of them. A long chain becomes
   * an equivalent flat CASE. A wrong number of arguments is error 1064.
   */
  #parseIf(start: number): Expression {
    const links: NestedIfCall[] = [];
    for (let at = start; ; at = this.start) {
      this.index += 2;
      const condition = this.expression();
      this.expect(',');
      links.push({ start: at, condition, result: this.expression() });
      if (links.length > MAX_IF_CHAIN) throw nestingTooDeep();
      this.expect(',');
      if (!this.is('IF') || !this.peekIs(1, '(')) break;
      const end = this.closingParenthesisOf(this.index + 1);
      if (end < 0 || this.tokens.symbols[end + 1] !== ')') break;
    }
    const otherwise = this.expression();
    const isLong = links.length > MAX_NESTED_IFS;
    if (!isLong) this.recordNodeHeight(this.height + links.length);
    const branches = links.map(({ condition, result }) => ({ when: condition, result }));
    let found = otherwise;
    for (const { start: first, condition, result } of links.toReversed()) {
      this.expect(')');
      if (isLong) continue;
      const args = [condition, result, found];
      found = { kind: 'call', schema: undefined, name: 'if', args, start: first, end: this.end };
    }
    return isLong ? { kind: 'case', operand: undefined, branches, otherwise, start, end: this.end } : found;
  }

  /** Parses a call whose name is quoted or qualified by a database, and so has no special syntax. */
  protected identifierCall(start: number): Expression {
    const first = this.identifier();
    const schema = this.accept('.') ? first : undefined;
    const { name } = schema === undefined ? first : this.identifier();
    const args = this.#parseArguments(name);
    return { kind: 'call', schema, name: name.toLowerCase(), args, start, end: this.end };
  }

  /**
   * Parses an argument list, which may be empty. Named arguments are error 1583, because only loadable functions accept
   * them.
   */
  #parseArguments(name: string): Expression[] {
    this.expect('(');
    const args: Expression[] = [];
    if (this.accept(')')) return args;
    let isNamed = false;
    do {
      args.push(this.expression());
      if (!this.is(')') && !this.is(',')) isNamed = this.selectAlias() !== undefined || isNamed;
    } while (this.accept(','));
    this.expect(')');
    if (isNamed) throw sqlErrors.wrongParametersToNativeFct(name);
    return args;
  }

  protected expressionList(): Expression[] {
    const list = [this.expression()];
    while (this.accept(',')) list.push(this.expression());
    return list;
  }

  /** Parses a, t.a or db.t.a. */
  protected columnReference(): ColumnReference {
    const start = this.start;
    const first = this.identifier();
    if (!this.accept('.')) {
      return { kind: 'column', schema: undefined, table: undefined, name: first, start, end: this.end };
    }
    const second = this.identifier();
    if (!this.accept('.')) {
      return { kind: 'column', schema: undefined, table: first, name: second, start, end: this.end };
    }
    const third = this.identifier();
    return { kind: 'column', schema: first, table: second, name: third, start, end: this.end };
  }

  /* ------------------------------------------------------------------ functions with their own syntax */

  #parseCast(start: number): Expression {
    this.index += 2;
    const operand = this.expression();
    let timeZone: string | undefined;
    if (this.acceptAll('AT', 'TIME', 'ZONE')) {
      this.accept('INTERVAL');
      timeZone = this.stringText();
    }
    this.expect('AS');
    const type = this.castType();
    return { kind: 'cast', operand, type, timeZone, start, end: this.closeParenthesis() };
  }

  #parseConvert(start: number): Expression {
    this.index += 2;
    const operand = this.expression();
    if (this.accept('USING')) {
      const charset = this.charsetName();
      return { kind: 'convert-using', operand, charset, start, end: this.closeParenthesis() };
    }
    this.expect(',');
    const type = this.castType();
    return { kind: 'cast', operand, type, timeZone: undefined, start, end: this.closeParenthesis() };
  }

  /** Parses MOD(a, b) as a % b. */
  #parseMod(start: number): Expression {
    this.index += 2;
    const left = this.expression();
    this.expect(',');
    const right = this.expression();
    return { kind: 'binary', operator: '%', left, right, start, end: this.closeParenthesis() };
  }

  #parseChar(start: number): CharFunction {
    this.index += 2;
    const args = this.expressionList();
    const charset = this.accept('USING') ? this.charsetName() : undefined;
    return { kind: 'char', args, charset, start, end: this.closeParenthesis() };
  }

  #parseExtract(start: number): Expression {
    this.index += 2;
    const unit = this.intervalUnit();
    this.expect('FROM');
    const operand = this.expression();
    return { kind: 'extract', unit, operand, start, end: this.closeParenthesis() };
  }

  #parseTrim(start: number): Expression {
    this.index += 2;
    const side = this.acceptKeyword('LEADING', 'TRAILING', 'BOTH');
    const first = side !== undefined && this.is('FROM') ? undefined : this.expression();
    if (side === undefined && first !== undefined && !this.is('FROM'))
      return { kind: 'trim', side: 'both', remove: undefined, operand: first, start, end: this.closeParenthesis() };
    this.expect('FROM');
    const operand = this.expression();
    return { kind: 'trim', side: side ?? 'both', remove: first, operand, start, end: this.closeParenthesis() };
  }

  #parsePosition(start: number): Expression {
    this.index += 2;
    const needle = this.bitExpression();
    this.expect('IN');
    const haystack = this.expression();
    this.expect(')');
    return { kind: 'call', schema: undefined, name: 'locate', args: [needle, haystack], start, end: this.end };
  }

  #parseSubstring(start: number): Expression {
    this.index += 2;
    const args = [this.expression()];
    const separator = this.expectOneOf('FROM', ',');
    args.push(this.expression());
    if (this.accept(separator === 'FROM' ? 'FOR' : ',')) args.push(this.expression());
    return { kind: 'call', schema: undefined, name: 'substring', args, start, end: this.closeParenthesis() };
  }

  /** Parses DATE_ADD(d, INTERVAL n unit) and its relatives. ADDDATE(d, n) adds days. */
  #parseDateFunction(start: number, name: string, operator: '+' | '-'): Expression {
    this.index += 2;
    const operand = this.expression();
    this.expect(',');
    const isInterval = !name.endsWith('date') || (this.is('INTERVAL') && !this.isIntervalFunction());
    if (isInterval) this.expect('INTERVAL');
    const amount = this.expression();
    const unit = isInterval ? this.intervalUnit() : 'day';
    return { kind: 'date-arithmetic', operator, operand, amount, unit, start, end: this.closeParenthesis() };
  }

  protected abstract isIntervalFunction(): boolean;
  protected abstract closingParenthesisOf(open: number): number;

  #parseTimestampFunction(start: number, name: 'timestampadd' | 'timestampdiff'): Expression {
    this.index += 2;
    const unit = this.intervalUnit();
    this.expect(',');
    const left = this.expression();
    this.expect(',');
    const right = this.expression();
    return { kind: 'timestamp-function', name, unit, left, right, start, end: this.closeParenthesis() };
  }

  /** Parses GET_FORMAT(DATE, 'USA'). The type keyword becomes an upper-case string argument. */
  #parseGetFormat(start: number): Expression {
    this.index += 2;
    const at = this.start;
    const type = this.expectOneOf('DATE', 'TIME', 'DATETIME', 'TIMESTAMP');
    const value = type === 'TIMESTAMP' ? 'DATETIME' : type;
    const word = stringLiteral(value, undefined, false, -1, at, this.end);
    this.expect(',');
    const locale = this.expression();
    this.expect(')');
    return { kind: 'call', schema: undefined, name: 'get_format', args: [word, locale], start, end: this.end };
  }

  #parseWeightString(start: number): Expression {
    this.index += 2;
    const operand = this.expression();
    const as = this.accept('AS') ? this.expectKeyword('CHAR', 'BINARY') : undefined;
    const length = as && this.optionalLength();
    return { kind: 'weight-string', operand, as, length, start, end: this.closeParenthesis() };
  }

  #parseJsonValue(start: number): Expression {
    this.index += 2;
    const document = this.expression();
    this.expect(',');
    const path = this.expression();
    const returning = this.accept('RETURNING') ? this.castType() : undefined;
    const { onEmpty, onError } = this.onEmptyAndOnError();
    return { kind: 'json-value', document, path, returning, onEmpty, onError, start, end: this.closeParenthesis() };
  }

  /** Parses the ON EMPTY and ON ERROR clauses of JSON_VALUE and of JSON_TABLE columns. */
  protected onEmptyAndOnError(): Pick<JsonValueFunction, 'onEmpty' | 'onError'> {
    let onEmpty: JsonOnEmptyOrError | undefined;
    let onError: JsonOnEmptyOrError | undefined;
    while (this.isAny('NULL', 'ERROR', 'DEFAULT')) {
      const kind = this.expectKeyword('NULL', 'ERROR', 'DEFAULT');
      const response = kind === 'default' ? { kind, value: this.bitExpression() } : { kind };
      this.expect('ON');
      if (this.expectOneOf('EMPTY', 'ERROR') === 'EMPTY') onEmpty = response;
      else onError = response;
    }
    return { onEmpty, onError };
  }

  /** Parses the rest of MATCH (a, b) AGAINST (expression mode), after MATCH. */
  protected match(start: number): MatchAgainst {
    const parenthesised = this.accept('(');
    const columns = this.commaList(() => this.columnReference());
    if (parenthesised) this.expect(')');
    this.expect('AGAINST', '(');
    const against = this.bitExpression();
    const mode = this.#parseMatchMode();
    return { kind: 'match', columns, against, mode, start, end: this.closeParenthesis() };
  }

  #parseMatchMode(): MatchAgainst['mode'] {
    if (this.acceptAll('IN', 'BOOLEAN', 'MODE')) return 'boolean';
    if (this.acceptAll('IN', 'NATURAL', 'LANGUAGE', 'MODE')) {
      return this.acceptAll('WITH', 'QUERY', 'EXPANSION') ? 'natural with query expansion' : 'natural';
    }
    return this.acceptAll('WITH', 'QUERY', 'EXPANSION') ? 'query expansion' : undefined;
  }

  /* ------------------------------------------------------------------ aggregates and windows */

  #parseAggregate(start: number, name: AggregateName): AggregateFunction {
    this.index += 2;
    const distinct = this.acceptOneOf('DISTINCT', 'DISTINCTROW') !== undefined;
    if (!distinct) this.accept('ALL');
    const args = name === 'count' && !distinct && this.accept('*') ? [] : this.expressionList();
    let orderBy: OrderItem[] = [];
    let separator: string | undefined;
    if (name === 'group_concat') {
      if (this.acceptAll('ORDER', 'BY')) orderBy = this.orderItems();
      if (this.accept('SEPARATOR')) separator = this.textOrBytes();
    } else if (args.length > 1 && !(distinct || name === 'json_objectagg' || name.startsWith('approx_'))) {
      throw this.unexpected();
    }
    this.expect(')');
    const over = this.is('OVER') ? this.#parseOverClause() : undefined;
    return { kind: 'aggregate', name, distinct, args, orderBy, separator, over, start, end: this.end };
  }

  #parseWindowFunction(start: number, name: WindowFunctionName): WindowFunction {
    this.index += 2;
    const [least, most] = WINDOW_FUNCTION_ARITY[name];
    const args = this.is(')') && least === 0 ? [] : this.expressionList();
    if (args.length < least || args.length > most) throw this.unexpected();
    const count = name === 'ntile' ? args[0] : name === 'lag' || name === 'lead' ? args[1] : undefined;
    if (count !== undefined && NON_INTEGER_LITERALS.has(count.kind)) throw syntaxError(this.source, count.start);
    this.expect(')');
    const fromLast = name === 'nth_value' && this.accept('FROM') && this.expectOneOf('FIRST', 'LAST') === 'LAST';
    const nulls = this.acceptKeyword('RESPECT', 'IGNORE');
    if (nulls !== undefined) this.expect('NULLS');
    const over = this.#parseOverClause();
    return { kind: 'window-function', name, args, nulls, fromLast, over, start, end: this.end };
  }

  #parseOverClause(): Window {
    this.expect('OVER');
    if (!this.is('(')) return { kind: 'window-name', name: this.identifier() };
    return { kind: 'window-specification', specification: this.windowSpecification() };
  }

  protected abstract windowSpecification(): WindowSpecification;
}
