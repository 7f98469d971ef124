/** The entry points of the parser: parse one statement, a sequence of statements, or an expression. */

import type { Steps } from '../base/index.ts';
import { sqlErrors } from '../engine/index.ts';
import type { Expression } from './ast.ts';
import { tokenize, tokenizeInSteps, tokenizeWithLazyRows } from './lexer.ts';
import type { ParameterizedLiteralOffsets } from './literal-parser.ts';
import { sourceOf } from './source.ts';
import { DEFAULT_PARSER_MODE, type ParserMode } from './sql-mode.ts';
import type { Statement } from './statement.ts';
import { StatementParser } from './statement-parser.ts';
import { syntaxError } from './syntax-error.ts';
import { TOKEN, type TokenList } from './tokens.ts';

export interface ParseOptions {
  /** The session's sql_mode. By default, none of the flags that affect parsing is set. */
  readonly sqlMode?: ParserMode | undefined;
  /** Literal positions from `normalize` of the same text: literal nodes then carry their slot numbers. */
  readonly literalSlots?: ParameterizedLiteralOffsets | undefined;
  /** False for a statement that is executed directly, in which `?` is a syntax error. */
  readonly acceptsParameters?: boolean | undefined;
  /**
   * If true, long lists of literal rows in an INSERT are parsed lazily (`LiteralInsertRows`). It is only for directly executed
   * statements.
   */
  readonly passesPlainRows?: boolean | undefined;
  /** The limit on the estimated memory of the AST and the plan. Exceeding it is error 3170. */
  readonly maxMemoryBytes?: number | undefined;
}

export interface ParsedStatement {
  /** Undefined if the text has only white space and semicolons. */
  readonly statement: Statement | undefined;
  /** Byte offset of the terminating semicolon, or of the end of the text. */
  readonly end: number;
  /** Byte offset at which the next statement begins; the length of the text when there is none. */
  readonly next: number;
  /** The estimated memory of the AST and the plan. */
  readonly memoryBytes: number;
}

export interface MeasuredStatement extends Pick<ParsedStatement, 'memoryBytes'> {
  readonly statement: Statement;
}

/**
 * Parses the single statement in `text` (UTF-8), which may end with a semicolon. Throws SqlError 1064 with MySQL's
 * wording, 1065 for an empty statement, or 1436 for too deep nesting.
 */
export function parse(text: Uint8Array | string, options: ParseOptions = {}): Statement {
  return parseWithMemorySize(text, options).statement;
}

/** Like `parse`, but also returns the memory estimate, for callers that keep the AST. */
export function parseWithMemorySize(text: Uint8Array | string, options: ParseOptions): MeasuredStatement {
  const source = sourceOf(text);
  return onlyStatement(source, parseSource(source, 0, options), options);
}

function onlyStatement(
  source: string,
  { statement, next, memoryBytes }: ParsedStatement,
  options: ParseOptions,
): MeasuredStatement {
  if (statement === undefined) throw sqlErrors.emptyQuery();
  expectEndOfInput(source, next, options);
  return { statement, memoryBytes };
}

/** A text with several statements. It is converted to the parser's source form only once. */
export class StatementText {
  readonly #source: string;

  constructor(text: Uint8Array | string) {
    this.#source = sourceOf(text);
  }

  /** Parses the statement that starts at byte offset `from`. Throws like `parse`. */
  next(from: number, options: ParseOptions = {}): ParsedStatement {
    return parseSource(this.#source, from, options);
  }

  /** Like `next`, for a long text. It accepts parameters unless it `passesPlainRows`. */
  *nextInSteps(from: number, options: ParseOptions): Steps<ParsedStatement> {
    const mode = options.sqlMode ?? DEFAULT_PARSER_MODE;
    const tokens = yield* tokenizeInSteps(
      this.#source,
      from,
      mode,
      options.passesPlainRows !== true,
      options.maxMemoryBytes,
    );
    const parser = new StatementParser(tokens, mode, undefined);
    yield* parser.parseListsAhead();
    yield;
    return parseTokens(parser, tokens, from);
  }

  /** Returns the first statement. Throws like `parse` if the text has any other. */
  only(first: ParsedStatement, options: ParseOptions): MeasuredStatement {
    return onlyStatement(this.#source, first, options);
  }
}

/** Parses a standalone expression, such as a default, a check or a generated column from the catalog. */
export function parseExpression(text: Uint8Array | string, options: ParseOptions = {}): Expression {
  const source = sourceOf(text);
  const mode = options.sqlMode ?? DEFAULT_PARSER_MODE;
  return new StatementParser(tokenize(source, 0, mode), mode, options.literalSlots).wholeExpression();
}

let lastStored: { readonly text: string; readonly tree: WeakRef<Expression> } | undefined;

/** Parses an expression of a table's definition. Its checks come one after another, so they share the last tree. */
export function parseStoredExpression(text: string): Expression {
  const tree = (lastStored?.text === text ? lastStored.tree.deref() : undefined) ?? parseExpression(text);
  lastStored = { text, tree: new WeakRef(tree) };
  return tree;
}

function parseSource(source: string, from: number, options: ParseOptions): ParsedStatement {
  const mode = options.sqlMode ?? DEFAULT_PARSER_MODE;
  const tokens =
    options.passesPlainRows === true
      ? tokenizeWithLazyRows(source, from, mode, options.maxMemoryBytes)
      : tokenize(source, from, mode, options.acceptsParameters, options.maxMemoryBytes);
  return parseTokens(new StatementParser(tokens, mode, options.literalSlots), tokens, from);
}

function parseTokens(parser: StatementParser, tokens: TokenList, from: number): ParsedStatement {
  const { source } = tokens;
  if (tokens.types[0] === TOKEN.end) return parseEmptyStatement(source, from, tokens.statementEnd);
  const statement = parser.wholeStatement();
  const { statementEnd: end, nextStatement: next, memoryBytes } = tokens;
  return { statement, end, next: onlySeparatorsRemain(source, next) ? source.length : next, memoryBytes };
}

/** Handles a statement of only white space and comments. Extra semicolons are allowed only at the end of the text. */
function parseEmptyStatement(source: string, from: number, end: number): ParsedStatement {
  if (!onlySeparatorsRemain(source, end)) throw syntaxError(source, end);
  const hasComment = /\S/.test(source.slice(from, end));
  const statement: Statement | undefined = hasComment ? { kind: 'comment', start: from, end } : undefined;
  return { statement, end, next: source.length, memoryBytes: 0 };
}

function onlySeparatorsRemain(source: string, from: number): boolean {
  for (let at = from; at < source.length; at++) {
    const char = source.charCodeAt(at);
    if (char !== 0x3b && char !== 0x20 && (char < 0x09 || char > 0x0d)) return false;
  }
  return true;
}

/** Checks that only comments, white space and trailing semicolons follow a statement, as MySQL does. */
function expectEndOfInput(source: string, from: number, options: ParseOptions): void {
  if (onlySeparatorsRemain(source, from)) return;
  const tokens = tokenize(source, from, options.sqlMode ?? DEFAULT_PARSER_MODE, true, options.maxMemoryBytes);
  if (tokens.types[0] !== TOKEN.end) throw syntaxError(source, tokens.starts[0]!);
  parseEmptyStatement(source, from, tokens.statementEnd);
}

/** Returns the tokens of the first statement in the UTF-8 text. */
export function tokensOf(text: Uint8Array | string): TokenList {
  return tokenize(sourceOf(text), 0, DEFAULT_PARSER_MODE);
}
