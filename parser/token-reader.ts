/**
 * The base class of the recursive-descent parser: a cursor over a statement's tokens, identifiers, and the nesting
 * limits. Each subclass adds one part of the grammar. A failed expectation throws MySQL's error 1064 at the offending
 * token.
 */

import { binaryToText, type SqlError, sqlErrors } from '../engine/index.ts';
import type { Identifier, SourceSpan, TableName } from './ast.ts';
import type { Keyword } from './keywords.ts';
import { MAX_NESTING, MAX_TREE_HEIGHT } from './limits.ts';
import { unquoteIdentifier, unquoteString } from './literal-text.ts';
import type { ParserMode } from './sql-mode.ts';
import { decodeWithHexLiterals } from './statement-source.ts';
import { nestingTooDeep, syntaxError } from './syntax-error.ts';
import { sourceText, TOKEN, type TokenList } from './tokens.ts';

export type Operator =
  | '('
  | ')'
  | '+'
  | '-'
  | '*'
  | '/'
  | '%'
  | '^'
  | '&'
  | '|'
  | '~'
  | '!'
  | '='
  | '<'
  | '>'
  | ','
  | '.'
  | ':'
  | '{'
  | '}'
  | '@@'
  | '<='
  | '>='
  | '<>'
  | '<<'
  | '>>'
  | '||'
  | '&&'
  | ':='
  | '->'
  | '->>'
  | '<=>';

export type TokenSymbol = Keyword | Operator;

/** An AST node while the parser is still filling it in. */
export type Mutable<T> = { -readonly [K in keyof T]: T[K] };

export class TokenReader {
  protected readonly source: string;
  protected readonly mode: ParserMode;
  protected readonly tokens: TokenList;
  /** Index of the next token. */
  protected index = 0;
  /** The height of the most recently parsed expression tree; see `MAX_TREE_HEIGHT`. */
  protected height = 0;
  #nestingDepth = 0;
  /** The index of the farthest token at which `acceptAll` failed to match. */
  #furthestMismatchIndex = 0;

  constructor(tokens: TokenList, mode: ParserMode) {
    this.source = tokens.source;
    this.mode = mode;
    this.tokens = tokens;
  }

  /* ------------------------------------------------------------------ the cursor */

  /** The next token's keyword or operator; '' for names, literals and the end. */
  protected get symbol(): string {
    return this.tokens.symbols[this.index]!;
  }

  protected get type(): number {
    return this.tokens.types[this.index]!;
  }

  /** Byte offset of the next token. */
  protected get start(): number {
    return this.tokens.starts[this.index]!;
  }

  /** The byte offset after the last token read. */
  protected get end(): number {
    return this.index === 0 ? this.start : this.tokens.ends[this.index - 1]!;
  }

  /** The current token as it was written, not decoded. */
  protected get tokenText(): string {
    return this.source.slice(this.start, this.tokens.ends[this.index]!);
  }

  protected is(symbol: TokenSymbol): boolean {
    return this.tokens.symbols[this.index] === symbol;
  }

  protected isAny(...symbols: readonly TokenSymbol[]): boolean {
    return (symbols as readonly string[]).includes(this.symbol);
  }

  protected peekIs(offset: number, symbol: TokenSymbol): boolean {
    return this.tokens.symbols[this.index + offset] === symbol;
  }

  protected peekType(offset: number): number {
    return this.tokens.types[this.index + offset] ?? TOKEN.end;
  }

  protected accept(symbol: TokenSymbol): boolean {
    if (this.tokens.symbols[this.index] !== symbol) return false;
    this.index++;
    return true;
  }

  /** Consumes all the symbols in this order, or none of them. */
  protected acceptAll(...symbols: readonly TokenSymbol[]): boolean {
    for (let i = 0; i < symbols.length; i++) {
      if (this.peekIs(i, symbols[i]!)) continue;
      if (this.index + i > this.#furthestMismatchIndex) this.#furthestMismatchIndex = this.index + i;
      return false;
    }
    this.index += symbols.length;
    return true;
  }

  /** Consumes and returns the first of `symbols` that matches. */
  protected acceptOneOf<S extends TokenSymbol>(...symbols: readonly S[]): S | undefined {
    const symbol = this.symbol;
    for (const candidate of symbols) {
      if (candidate !== symbol) continue;
      this.index++;
      return candidate;
    }
    return undefined;
  }

  protected expect(...symbols: readonly TokenSymbol[]): void {
    for (const symbol of symbols) if (!this.accept(symbol)) throw this.unexpected();
  }

  protected expectOneOf<S extends TokenSymbol>(...symbols: readonly S[]): S {
    const symbol = this.acceptOneOf(...symbols);
    if (symbol === undefined) throw this.unexpected();
    return symbol;
  }

  /** Like `acceptOneOf`, but returns the keyword in lower case, as the AST spells it. */
  protected acceptKeyword<K extends Keyword>(...keywords: readonly K[]): Lowercase<K> | undefined {
    return this.acceptOneOf(...keywords)?.toLowerCase() as Lowercase<K> | undefined;
  }

  protected expectKeyword<K extends Keyword>(...keywords: readonly K[]): Lowercase<K> {
    return this.expectOneOf(...keywords).toLowerCase() as Lowercase<K>;
  }

  /** Consumes the name of an option and the optional `=` after it. */
  protected acceptOption(name: Keyword): boolean {
    if (!this.accept(name)) return false;
    this.accept('=');
    return true;
  }

  /** Consumes the `)` that ends a node, and returns the node's end offset. */
  protected closeParenthesis(): number {
    this.expect(')');
    return this.end;
  }

  protected get atEnd(): boolean {
    return this.type === TOKEN.end;
  }

  /** Returns the syntax error for the next token, or for the farthest one that `acceptAll` reached. */
  protected unexpected(): SqlError {
    return syntaxError(this.source, this.tokens.starts[Math.max(this.index, this.#furthestMismatchIndex)]!);
  }

  /** True if there is no gap between the next two tokens. */
  protected get isAdjacentToNext(): boolean {
    return this.tokens.ends[this.index] === this.tokens.starts[this.index + 1];
  }

  /* ------------------------------------------------------------------ nesting */

  /** Enters a nested construct; every call is paired with `leaveNesting`. */
  protected enterNesting(): void {
    if (++this.#nestingDepth > MAX_NESTING) throw nestingTooDeep();
  }

  protected leaveNesting(): void {
    this.#nestingDepth--;
  }

  /** Parses a construct one nesting level deeper. */
  protected nested<T>(parse: () => T): T {
    this.enterNesting();
    const parsed = parse();
    this.leaveNesting();
    return parsed;
  }

  /** Records a node above subtrees of the given height. */
  protected recordNodeHeight(height: number): void {
    if (height >= MAX_TREE_HEIGHT) throw nestingTooDeep();
    this.height = height + 1;
  }

  /* ------------------------------------------------------------------ text and names */

  /** Returns the source between two offsets, without the markers of versioned comments. */
  protected text(start: number, end: number): string {
    return sourceText(this.tokens, start, end, (source) => decodeWithHexLiterals(source, this.mode));
  }

  /** Returns the parts of a span that `text` leaves out. */
  protected commentMarkersIn({ start, end }: SourceSpan): readonly SourceSpan[] {
    const { removed } = this.tokens;
    return removed.flatMap((at, i) =>
      i % 2 === 0 && at >= start && at < end ? { start: at, end: removed[i + 1]! } : [],
    );
  }

  /** Returns the tokens from `first` up to the cursor, in lower case and separated by single spaces. */
  protected lowerCaseTextFrom(first: number): string {
    const { starts, ends } = this.tokens;
    const words = starts.slice(first, this.index).map((start, i) => this.source.slice(start, ends[first + i]));
    return binaryToText(words.join(' ')).toLowerCase();
  }

  protected skipToEnd(): void {
    while (!this.atEnd) {
      if (this.type === TOKEN.invalid) throw this.unexpected();
      this.index++;
    }
  }

  protected isIdentifier(offset = 0): boolean {
    const type = this.peekType(offset);
    return type === TOKEN.word || type === TOKEN.quotedIdentifier;
  }

  protected identifier(): Identifier {
    if (!this.isIdentifier()) throw this.unexpected();
    return this.takeIdentifier();
  }

  protected takeIdentifier(): Identifier {
    const { types, starts, ends } = this.tokens;
    const quoted = types[this.index] === TOKEN.quotedIdentifier;
    const start = starts[this.index]!;
    const end = ends[this.index]!;
    this.index++;
    const raw = quoted ? unquoteIdentifier(this.source, start, end) : this.source.slice(start, end);
    return { name: binaryToText(raw), quoted };
  }

  protected identifierList(): Identifier[] {
    return this.commaList(() => this.identifier());
  }

  /** Parses (a, b). */
  protected identifiersInParentheses(): Identifier[] {
    return this.listInParentheses(() => this.identifier());
  }

  protected optionalIdentifiersInParentheses(): Identifier[] {
    return this.is('(') ? this.identifiersInParentheses() : [];
  }

  protected tableName(): TableName {
    const first = this.identifier();
    const schema = this.accept('.') ? first : undefined;
    const name = schema === undefined ? first : this.identifier();
    if (name.name === '') throw sqlErrors.wrongTableName('');
    return { schema, name };
  }

  protected tableNames(): TableName[] {
    return this.commaList(() => this.tableName());
  }

  protected commaList<T>(item: () => T): T[] {
    const items = [item()];
    while (this.accept(',')) items.push(item());
    return items;
  }

  protected listInParentheses<T>(item: () => T, size?: 'may be empty'): T[] {
    this.expect('(');
    const items = size === 'may be empty' && this.is(')') ? [] : this.commaList(item);
    this.expect(')');
    return items;
  }

  protected inParentheses<T>(parse: () => T): T {
    this.expect('(');
    const parsed = parse();
    this.expect(')');
    return parsed;
  }

  /** Parses items that have no separator, until `item` returns undefined. */
  protected zeroOrMore<T>(item: () => T | undefined): T[] {
    const items: T[] = [];
    for (let next = item(); next !== undefined; next = item()) items.push(next);
    return items;
  }

  /** Parses `old TO new`. */
  protected parseRenamePair<T>(name: () => T): { readonly from: T; readonly to: T } {
    const from = name();
    this.expect('TO');
    return { from, to: name() };
  }

  /** Parses one quoted string. Adjacent strings are not joined. */
  protected stringText(): string {
    if (this.type !== TOKEN.string) throw this.unexpected();
    const text = unquoteString(this.source, this.start, this.tokens.ends[this.index]!, this.mode);
    this.index++;
    return binaryToText(text);
  }

  /** Parses an optional [AS] name. */
  protected selectAlias(): Identifier | undefined {
    const hasAs = this.accept('AS');
    if (this.type === TOKEN.string) return { name: this.stringText(), quoted: true };
    if (hasAs || this.isIdentifier()) return this.identifier();
    return undefined;
  }

  /** Parses a name or a quoted string, as allowed for character sets, engines, user names and aliases. */
  protected identifierOrText(): string {
    return this.type === TOKEN.string ? this.stringText() : this.identifier().name;
  }

  /** Parses an unsigned integer. */
  protected integer(): number {
    if (this.type !== TOKEN.integer) throw this.unexpected();
    const text = this.tokenText;
    this.index++;
    return Number(text);
  }

  /** Parses an integer that may be negative or above 2^53, as in sequence options and AUTO_INCREMENT. */
  protected wideInteger(): number | bigint {
    const negative = this.accept('-');
    if (!negative) this.accept('+');
    if (this.type !== TOKEN.integer) throw this.unexpected();
    const value = BigInt(this.tokenText) * (negative ? -1n : 1n);
    this.index++;
    return Number.isSafeInteger(Number(value)) ? Number(value) : value;
  }

  protected ifNotExists(): boolean {
    return this.acceptAll('IF', 'NOT', 'EXISTS');
  }

  protected ifExists(): boolean {
    return this.acceptAll('IF', 'EXISTS');
  }
}
