/**
 * Parses expressions and their operators. Precedence follows MySQL's server rather than its manual, which lists IN,
 * BETWEEN, LIKE and REGEXP with the comparisons although they bind tighter. From loosest to tightest:
 *
 * OR || · XOR · AND && · NOT · comparisons and IS · predicates · | · & · shifts · + − · * / DIV % · ^ · || under
 * PIPES_AS_CONCAT · unary − ~ · ! BINARY COLLATE.
 *
 * All operators are left-associative except NOT and the unary ones.
 */

import type { Steps } from '../base/index.ts';
import type {
  BinaryOperator,
  ColumnReference,
  ComparisonOperator,
  Expression,
  IsExpression,
  JsonExtractOperator,
  QueryBody,
  QueryExpression,
} from './ast.ts';
import { FunctionParser } from './function-parser.ts';
import { MAX_NESTING } from './limits.ts';
import { misplacedInto, nestingTooDeep, syntaxError } from './syntax-error.ts';
import { TOKEN } from './tokens.ts';
import { plainCast } from './type-parser.ts';

const OR_PRECEDENCE = 1;
const XOR_PRECEDENCE = 2;
const AND_PRECEDENCE = 3;
const COMPARISON_PRECEDENCE = 4;

interface BitOperator {
  readonly level: number;
  readonly operator: BinaryOperator;
}

const BIT_OPERATORS = new Map<string, BitOperator>([
  ['|', { level: 1, operator: '|' }],
  ['&', { level: 2, operator: '&' }],
  ['<<', { level: 3, operator: '<<' }],
  ['>>', { level: 3, operator: '>>' }],
  ['+', { level: 4, operator: '+' }],
  ['-', { level: 4, operator: '-' }],
  ['*', { level: 5, operator: '*' }],
  ['/', { level: 5, operator: '/' }],
  ['DIV', { level: 5, operator: 'div' }],
  ['%', { level: 5, operator: '%' }],
  ['MOD', { level: 5, operator: '%' }],
  ['^', { level: 6, operator: '^' }],
]);

const COMPARISONS = new Map<string, ComparisonOperator>(
  (['=', '<=>', '<>', '<', '<=', '>', '>='] satisfies ComparisonOperator[]).map((operator) => [operator, operator]),
);

const PREDICATE_WORDS: ReadonlySet<string> = new Set(['IN', 'BETWEEN', 'LIKE', 'REGEXP', 'RLIKE', 'SOUNDS', 'MEMBER']);
const UNARY_OPERATORS: ReadonlySet<string> = new Set(['-', '+', '~', '!', 'BINARY']);
/** The symbols that may follow a parenthesised query inside a larger query. */
const QUERY_CONTINUATIONS = new Set([')', 'UNION', 'EXCEPT', 'INTERSECT', 'ORDER', 'LIMIT', 'FOR', 'INTO', 'LOCK']);

function endsWithInto(body: QueryBody): boolean {
  if (body.kind === 'query') return body.into !== undefined || endsWithInto(body.body);
  return body.kind === 'set-operation' && endsWithInto(body.right);
}

const PLAIN_LITERAL_TOKENS: ReadonlySet<number> = new Set([TOKEN.integer, TOKEN.decimal, TOKEN.float, TOKEN.string]);
const LIST_ITEMS_PER_STEP = 512;

/** The leading items of an IN list, and the token after the last one's comma. */
interface ParsedItems {
  readonly items: readonly Expression[];
  readonly nextIndex: number;
}

export abstract class ExpressionParser extends FunctionParser {
  #closingParenthesisIndexes: number[] | undefined;
  /** The results of `parseListsAhead`, by the index of the first token. */
  #parsedLists: Map<number, ParsedItems> | undefined;

  /**
   * Parses the literals and rows of literals at the start of each IN list, which make up most of a very long statement.
   * The recursive descent cannot yield, but these need no context and cannot have a syntax error.
   */
  *parseListsAhead(): Steps<void> {
    const { symbols } = this.tokens;
    this.#parsedLists = new Map();
    for (let at = symbols.indexOf('IN'); at >= 0; at = symbols.indexOf('IN', at + 1)) {
      if (symbols[at + 1] !== '(') continue;
      const items: Expression[] = [];
      for (this.index = at + 2; symbols[this.#endOfPlainItem(this.index)] === ','; this.index++)
        if (items.push(this.expression()) % LIST_ITEMS_PER_STEP === 0) yield;
      this.#parsedLists.set(at + 2, { items, nextIndex: this.index });
    }
    this.index = 0;
    this.height = 0;
  }

  /** Returns the index after the literal or the row of literals at `from`, or −1 if there is none. */
  #endOfPlainItem(from: number): number {
    const { symbols, types } = this.tokens;
    const isRow = symbols[from] === '(';
    for (let at = isRow ? from + 1 : from; ; at += 2) {
      if (symbols[at] === '-') at++;
      if (!PLAIN_LITERAL_TOKENS.has(types[at]!) && symbols[at] !== 'NULL') return -1;
      if (!isRow) return at + 1;
      if (symbols[at + 1] !== ',') return symbols[at + 1] === ')' ? at + 2 : -1;
    }
  }

  protected expression(): Expression {
    this.enterNesting();
    const outerHeight = this.height;
    this.height = 0;
    const expression = this.#parseLogical(OR_PRECEDENCE);
    this.recordNodeHeight(this.height);
    if (this.height < outerHeight) this.height = outerHeight;
    this.leaveNesting();
    return expression;
  }

  /* ------------------------------------------------------------------ logic */

  protected expressionInParentheses(): Expression {
    return this.inParentheses(() => this.expression());
  }

  #parseLogical(minimum: number): Expression {
    let left = this.#parseNegation();
    for (;;) {
      const level = this.#logicalOperatorPrecedence();
      if (level < minimum || level === 0) return left;
      left = level === XOR_PRECEDENCE ? this.#parseXor(left) : this.#parseAndOrChain(left, level);
    }
  }

  #parseXor(left: Expression): Expression {
    this.index++;
    const leftHeight = this.height;
    this.height = 0;
    const right = this.#parseLogical(AND_PRECEDENCE);
    this.recordNodeHeight(Math.max(leftHeight, this.height));
    return { kind: 'binary', operator: 'xor', left, right, start: left.start, end: right.end };
  }

  /** Parses a chain of ANDs or of ORs into one flat node, regardless of parentheses. */
  #parseAndOrChain(first: Expression, level: number): Expression {
    const operator = level === OR_PRECEDENCE ? 'or' : 'and';
    const operands: Expression[] = [];
    pushOperands(operands, first, operator);
    let height = this.height;
    do {
      this.index++;
      this.height = 0;
      pushOperands(operands, this.#parseLogical(level + 1), operator);
      height = Math.max(height, this.height);
    } while (this.#logicalOperatorPrecedence() === level);
    this.recordNodeHeight(height);
    return { kind: 'logical', operator, operands, start: first.start, end: this.end };
  }

  /** Returns the precedence level of the logical operator at the cursor, or 0 if there is none. */
  #logicalOperatorPrecedence(): number {
    switch (this.symbol) {
      case 'AND':
      case '&&':
        return AND_PRECEDENCE;
      case 'OR':
        return OR_PRECEDENCE;
      case '||':
        return this.mode.pipesAsConcat ? 0 : OR_PRECEDENCE;
      case 'XOR':
        return XOR_PRECEDENCE;
      default:
        return 0;
    }
  }

  #parseNegation(): Expression {
    if (!this.is('NOT') || this.mode.highNotPrecedence) return this.#parseComparison();
    const { start } = this;
    this.index++;
    this.enterNesting();
    const operand = this.#parseLogical(COMPARISON_PRECEDENCE);
    this.leaveNesting();
    this.recordNodeHeight(this.height);
    return { kind: 'unary', operator: 'not', operand, start, end: this.end };
  }

  /* ------------------------------------------------------------------ comparisons and IS */

  #parseComparison(): Expression {
    let left = this.#parsePredicate();
    for (;;) {
      if (this.is('IS')) {
        const test = this.#parseIsPredicate(left);
        this.recordNodeHeight(this.height);
        left = test;
        if (test.test !== 'null') return left;
        continue;
      }
      const operator = COMPARISONS.get(this.symbol);
      if (operator === undefined) return left;
      this.index++;
      const leftHeight = this.height;
      this.height = 0;
      left = this.#parseComparisonRight(left, operator);
      this.recordNodeHeight(Math.max(leftHeight, this.height));
    }
  }

  #parseComparisonRight(left: Expression, operator: ComparisonOperator): Expression {
    const quantifier = this.isAny('ANY', 'SOME', 'ALL') && this.peekIs(1, '(') ? this.symbol : undefined;
    if (quantifier !== undefined) {
      if (operator === '<=>') throw syntaxError(this.source, this.tokens.starts[this.index - 1]!);
      this.index++;
      if (!this.isQueryAt(this.index)) throw syntaxError(this.source, this.tokens.starts[this.index + 1]!);
      const query = this.queryInParentheses();
      const any = quantifier !== 'ALL';
      const { start } = left;
      return { kind: 'quantified', operator, quantifier: any ? 'any' : 'all', left, query, start, end: this.end };
    }
    const right = this.#parsePredicate();
    return { kind: 'binary', operator, left, right, start: left.start, end: right.end };
  }

  #parseIsPredicate(operand: Expression): IsExpression {
    this.index++;
    const negated = this.accept('NOT');
    const test = this.expectKeyword('NULL', 'TRUE', 'FALSE', 'UNKNOWN');
    return { kind: 'is', operand, test, negated, start: operand.start, end: this.end };
  }

  /* ------------------------------------------------------------------ predicates */

  #parsePredicate(): Expression {
    const operand = this.bitExpression();
    const isNegated = this.is('NOT') && PREDICATE_WORDS.has(this.tokens.symbols[this.index + 1]!);
    if (!isNegated && !PREDICATE_WORDS.has(this.symbol)) return operand;
    if (isNegated) this.index++;
    const operandHeight = this.height;
    this.height = 0;
    const predicate = this.#parsePredicateAfterOperand(operand, isNegated);
    this.recordNodeHeight(Math.max(operandHeight, this.height));
    return predicate;
  }

  #parsePredicateAfterOperand(operand: Expression, negated: boolean): Expression {
    const { start } = operand;
    if (this.accept('IN')) return this.#parseInPredicate(operand, negated);
    if (this.accept('BETWEEN')) {
      const low = this.bitExpression();
      this.expect('AND');
      const high = this.#parsePredicate();
      return { kind: 'between', operand, low, high, negated, start, end: this.end };
    }
    if (this.accept('LIKE')) {
      const pattern = this.#parseConcatenation();
      const escapeWith = this.accept('ESCAPE') ? this.#parseConcatenation() : undefined;
      return { kind: 'like', operand, pattern, escape: escapeWith, negated, start, end: this.end };
    }
    if (this.acceptOneOf('REGEXP', 'RLIKE'))
      return { kind: 'regexp', operand, pattern: this.bitExpression(), negated, start, end: this.end };
    if (negated) throw this.unexpected();
    if (this.acceptAll('SOUNDS', 'LIKE')) {
      const right = this.bitExpression();
      return { kind: 'binary', operator: 'sounds like', left: operand, right, start, end: right.end };
    }
    if (!this.accept('MEMBER')) return operand;
    this.accept('OF');
    const array = this.expressionInParentheses();
    return { kind: 'member-of', operand, array, start, end: this.end };
  }

  #parseInPredicate(operand: Expression, negated: boolean): Expression {
    const { start } = operand;
    if (this.isQueryAt(this.index)) {
      const query = this.queryInParentheses();
      return { kind: 'in-subquery', operand, query, negated, start, end: this.end };
    }
    this.expect('(');
    const ahead = this.#parsedLists?.get(this.index);
    if (ahead !== undefined) this.index = ahead.nextIndex;
    const list = ahead === undefined ? this.expressionList() : ahead.items.concat(this.expressionList());
    return { kind: 'in-list', operand, list, negated, start, end: this.closeParenthesis() };
  }

  /* ------------------------------------------------------------------ arithmetic */

  protected bitExpression(): Expression {
    return this.#parseArithmetic(1);
  }

  #parseArithmetic(minimum: number): Expression {
    let left =
      this.is('INTERVAL') && !this.isIntervalFunction() ? this.#parseLeadingInterval() : this.#parseConcatenation();
    for (;;) {
      const found = BIT_OPERATORS.get(this.symbol);
      if (found === undefined || found.level < minimum) return left;
      this.index++;
      const leftHeight = this.height;
      this.height = 0;
      left = this.#parseArithmeticRight(left, found);
      this.recordNodeHeight(Math.max(leftHeight, this.height));
    }
  }

  #parseArithmeticRight(left: Expression, { level, operator }: BitOperator): Expression {
    const { start } = left;
    if ((operator === '+' || operator === '-') && this.is('INTERVAL') && !this.isIntervalFunction()) {
      this.index++;
      const amount = this.expression();
      const unit = this.intervalUnit();
      return { kind: 'date-arithmetic', operator, operand: left, amount, unit, start, end: this.end };
    }
    const right = this.#parseArithmetic(level + 1);
    return { kind: 'binary', operator, left, right, start, end: right.end };
  }

  /** Parses INTERVAL n unit + date. */
  #parseLeadingInterval(): Expression {
    const { start } = this;
    this.expect('INTERVAL');
    const amount = this.expression();
    const unit = this.intervalUnit();
    this.expect('+');
    const operand = this.#parseConcatenation();
    return { kind: 'date-arithmetic', operator: '+', operand, amount, unit, start, end: this.end };
  }

  /** Returns whether the INTERVAL at the cursor is the function INTERVAL(a, b, …) rather than INTERVAL n unit. */
  protected isIntervalFunction(): boolean {
    if (!this.peekIs(1, '(')) return false;
    const close = this.closingParenthesisOf(this.index + 1);
    if (close < 0) return false;
    for (let i = this.index + 2; i < close; i++) {
      if (this.tokens.symbols[i] === ',') return true;
      if (this.tokens.symbols[i] === '(') i = this.closingParenthesisOf(i);
    }
    return false;
  }

  #parseConcatenation(): Expression {
    let left = this.#parseUnary();
    if (!this.mode.pipesAsConcat) return left;
    while (this.accept('||')) {
      const leftHeight = this.height;
      this.height = 0;
      const right = this.#parseUnary();
      this.recordNodeHeight(Math.max(leftHeight, this.height));
      left = { kind: 'binary', operator: '||', left, right, start: left.start, end: right.end };
    }
    return left;
  }

  #parseUnary(): Expression {
    const { start, symbol } = this;
    if (symbol === '' || !this.#isUnaryOperator(symbol)) return this.#parseCollated();
    this.index++;
    this.enterNesting();
    const operand = this.#parseUnary();
    this.leaveNesting();
    if (symbol === '+') return operand;
    this.recordNodeHeight(this.height);
    const { end } = this;
    if (symbol === 'BINARY')
      return { kind: 'cast', operand, type: plainCast('binary'), timeZone: undefined, start, end };
    return { kind: 'unary', operator: symbol === '-' || symbol === '~' ? symbol : 'not', operand, start, end };
  }

  #isUnaryOperator(symbol: string): boolean {
    return symbol === 'NOT' ? this.mode.highNotPrecedence : UNARY_OPERATORS.has(symbol);
  }

  #parseCollated(): Expression {
    let operand = this.#parsePrimary();
    while (this.accept('COLLATE')) {
      const collation = this.collationName();
      this.recordNodeHeight(this.height);
      operand = { kind: 'collate', operand, collation, start: operand.start, end: this.end };
    }
    return operand;
  }

  /* ------------------------------------------------------------------ primaries */

  #parsePrimary(): Expression {
    const { start, type } = this;
    if (this.height === 0) this.height = 1;
    if (type === TOKEN.word || type === TOKEN.quotedIdentifier) return this.#parseNamePrimary(start);
    if (type === TOKEN.operator) return this.#parseOperatorPrimary(start);
    if (type === TOKEN.userVariable) return this.#parseVariableOrAssignment(start);
    return this.literal() ?? this.#parseReservedPrimary(start);
  }

  #parseNamePrimary(start: number): Expression {
    if (this.peekIs(1, '(') && this.type === TOKEN.word) return this.namedFunction(start);
    const literal = this.literal();
    if (literal !== undefined) return literal;
    if (this.peekIs(1, '.') && this.peekIs(3, '(')) return this.identifierCall(start);
    if (this.type === TOKEN.quotedIdentifier && this.peekIs(1, '(')) return this.identifierCall(start);
    const column = this.columnReference();
    return this.isAny('->', '->>') ? this.#parseJsonExtract(column) : column;
  }

  #parseJsonExtract(column: ColumnReference): JsonExtractOperator {
    const unquote = this.is('->>');
    this.index++;
    if (this.type !== TOKEN.string) throw this.unexpected();
    const path = this.stringLiteral(undefined, this.start);
    return { kind: 'json-extract', column, path, unquote, start: column.start, end: this.end };
  }

  #parseVariableOrAssignment(start: number): Expression {
    const variable = this.userVariable();
    if (!this.accept(':=')) return variable;
    const value = this.expression();
    return { kind: 'variable-assignment', name: variable.name, value, start, end: this.end };
  }

  #parseOperatorPrimary(start: number): Expression {
    if (this.is('(')) return this.#parseParenthesised(start);
    return this.is('{') ? this.#parseOdbcEscape(start) : this.systemVariable();
  }

  /**
   * Parses a subquery, a row, or a parenthesised expression. The parentheses create no node but are included in its
   * span.
   */
  #parseParenthesised(start: number): Expression {
    if (this.isQueryAt(this.index)) {
      const query = this.queryInParentheses();
      return { kind: 'subquery', query, start, end: this.end };
    }
    this.index++;
    const first = this.expression();
    if (!this.is(',')) {
      return { ...first, start, end: this.closeParenthesis() };
    }
    const items = [first];
    while (this.accept(',')) items.push(this.expression());
    return { kind: 'row', items, start, end: this.closeParenthesis() };
  }

  #parseReservedPrimary(start: number): Expression {
    if (this.accept('CASE')) return this.#parseCase(start);
    if (this.accept('EXISTS')) {
      if (!this.isQueryAt(this.index)) throw this.unexpected();
      return { kind: 'exists', query: this.queryInParentheses(), start, end: this.end };
    }
    if (this.accept('ROW')) {
      this.expect('(');
      const items = this.expressionList();
      if (items.length === 1) throw this.unexpected();
      return { kind: 'row', items, start, end: this.closeParenthesis() };
    }
    if (this.accept('MATCH')) return this.match(start);
    if (this.is('INTERVAL') && this.isIntervalFunction()) {
      this.index += 2;
      const args = this.expressionList();
      return { kind: 'call', schema: undefined, name: 'interval', args, start, end: this.closeParenthesis() };
    }
    const call = this.reservedFunction(start);
    if (call === undefined) throw this.unexpected();
    return call;
  }

  #parseCase(start: number): Expression {
    const operand = this.is('WHEN') ? undefined : this.expression();
    const branches: { readonly when: Expression; readonly result: Expression }[] = [];
    do {
      this.expect('WHEN');
      const when = this.expression();
      this.expect('THEN');
      branches.push({ when, result: this.expression() });
    } while (this.is('WHEN'));
    const otherwise = this.accept('ELSE') ? this.expression() : undefined;
    this.expect('END');
    return { kind: 'case', operand, branches, otherwise, start, end: this.end };
  }

  /**
   * Parses the ODBC escapes { d '…' }, { t '…' } and { ts '…' }. As in MySQL, any other word is ignored, as in { fn
   * NOW() }.
   */
  #parseOdbcEscape(start: number): Expression {
    this.index++;
    const word = this.identifier().name.toLowerCase();
    const type = ({ d: 'date', t: 'time', ts: 'timestamp' } as const)[word];
    const isLiteral = type !== undefined && this.type === TOKEN.string;
    const expression = isLiteral ? this.temporalLiteral(start, type) : this.expression();
    this.expect('}');
    return isLiteral ? { ...expression, end: this.end } : expression;
  }

  /* ------------------------------------------------------------------ queries in parentheses */

  /** Parses a subquery, which must not have an INTO clause. */
  protected queryInParentheses(): QueryExpression {
    this.expect('(');
    const query = this.query();
    this.expect(')');
    if (endsWithInto(query)) throw misplacedInto();
    return query;
  }

  /** True when the parenthesis at token `open` encloses a query rather than an expression or a join. */
  protected isQueryAt(open: number): boolean {
    const { symbols } = this.tokens;
    if (symbols[open] !== '(') return false;
    let inner = open + 1;
    while (symbols[inner] === '(') if (++inner - open > MAX_NESTING + 1) throw nestingTooDeep();
    if (!this.#beginsQuery(inner)) return false;
    for (let i = inner - 1; i > open; i--) {
      const close = this.closingParenthesisOf(i);
      if (close < 0) return false;
      if (!QUERY_CONTINUATIONS.has(symbols[close + 1]!)) return false;
    }
    return true;
  }

  #beginsQuery(index: number): boolean {
    const symbol = this.tokens.symbols[index];
    if (symbol === 'VALUES') return this.tokens.symbols[index + 1] === 'ROW';
    return symbol === 'SELECT' || symbol === 'WITH' || symbol === 'TABLE';
  }

  /** Returns the token index of the parenthesis that closes the one at `open`, or −1. */
  protected closingParenthesisOf(open: number): number {
    this.#closingParenthesisIndexes ??= [];
    if (open >= this.#closingParenthesisIndexes.length) this.#matchParentheses(this.#closingParenthesisIndexes);
    return this.#closingParenthesisIndexes[open]!;
  }

  /** Extends `closing` to all tokens so far. The body of a stored program is tokenized one statement at a time. */
  #matchParentheses(closing: number[]): void {
    const { symbols } = this.tokens;
    const stack: number[] = [];
    for (let i = closing.length; i < symbols.length; i++) {
      closing.push(-1);
      if (symbols[i] === '(') stack.push(i);
      else if (symbols[i] === ')') {
        const open = stack.pop();
        if (open !== undefined) closing[open] = i;
      }
    }
  }
}

function pushOperands(operands: Expression[], operand: Expression, operator: 'and' | 'or'): void {
  if (operand.kind !== 'logical' || operand.operator !== operator) operands.push(operand);
  else for (const inner of operand.operands) operands.push(inner);
}
