/**
 * A parser that rewrites the text while it parses it, for a server with another grammar. It quotes the names that this
 * server reserves, and a subclass replaces further tokens. All other text stays as it was written, including comments.
 */

import { binaryToText } from '../engine/index.ts';
import type { Expression, Identifier, SelectItem } from './ast.ts';
import { tokenize } from './lexer.ts';
import { quoteIdentifier } from './quoting.ts';
import { sourceOf } from './source.ts';
import type { ParserMode } from './sql-mode.ts';
import { StatementParser } from './statement-parser.ts';
import { TOKEN } from './tokens.ts';

/** A view replaces a longer name of an expression by a generated one, and refuses such an alias. */
const MAX_COLUMN_NAME_LENGTH = 64;

export class RewritingParser extends StatementParser {
  readonly #isReserved: (word: string) => boolean;
  /** The new text of tokens by their index. Like the source, it is a binary string. */
  readonly #replacements = new Map<number, string>();
  #editCount = 0;

  /** `isReserved` is given words in upper case. */
  constructor(source: string, mode: ParserMode, isReserved: (word: string) => boolean) {
    super(tokenize(source, 0, mode), mode, undefined);
    this.#isReserved = isReserved;
  }

  /** The whole text with the changes so far. */
  get rewritten(): string {
    const { starts, ends } = this.tokens;
    const last = starts.length - 1;
    return this.source.slice(0, starts[0]) + this.rewrittenText(0, last + 1) + this.source.slice(ends[last]);
  }

  /** Returns the text of the tokens from `from` up to `to`, with the changes so far. */
  protected rewrittenText(from: number, to = this.index): string {
    const { starts, ends } = this.tokens;
    let [text, copied] = ['', starts[from]];
    for (let i = from; i < to; i++) {
      const replacement = this.#replacements.get(i);
      if (replacement === undefined) continue;
      text += this.source.slice(copied, starts[i]) + replacement;
      copied = ends[i];
    }
    return text + this.source.slice(copied, ends[to - 1]);
  }

  /** Replaces the tokens from `from` up to `to`, which is the cursor by default. */
  protected replaceTokens(from: number, text: string, to = this.index): void {
    for (let i = from; i < to; i++) this.#replacements.set(i, i === from ? text : '');
    this.#editCount++;
  }

  protected insertBefore(token: number, text: string): void {
    this.replaceTokens(token, text + this.rewrittenText(token, token + 1), token + 1);
  }

  protected insertAfter(token: number, text: string): void {
    this.replaceTokens(token, this.rewrittenText(token, token + 1) + text, token + 1);
  }

  /** Returns the token in upper case if it is an unquoted word, whether or not Shoal has such a keyword. */
  protected upperCaseWord(token: number): string {
    const { types, starts, ends } = this.tokens;
    const isWord = types[token] === TOKEN.word || types[token] === TOKEN.reserved;
    return isWord ? this.source.slice(starts[token], ends[token]).toUpperCase() : '';
  }

  #quoteIfReserved(): void {
    // No word after a dot is reserved.
    if (this.#isReserved(this.upperCaseWord(this.index)) && !this.peekIs(-1, '.'))
      this.replaceTokens(this.index, quoteIdentifier(this.tokenText), this.index + 1);
  }

  protected override takeIdentifier(): Identifier {
    this.#quoteIfReserved();
    return super.takeIdentifier();
  }

  protected override namedFunction(start: number): Expression {
    this.#quoteIfReserved();
    return super.namedFunction(start);
  }

  /** The text of an expression is the name of its result column, so a rewritten one gets its old text as an alias. */
  protected override selectItem(): SelectItem {
    const editsBefore = this.#editCount;
    const item = super.selectItem();
    if (this.#editCount === editsBefore || item.kind !== 'expression') return item;
    const { alias, expression, name } = item;
    const isUsable = name.length <= MAX_COLUMN_NAME_LENGTH && !name.includes('\ufffd');
    if (alias === undefined && expression.kind !== 'column' && isUsable)
      this.insertAfter(this.index - 1, sourceOf(` AS ${quoteIdentifier(name)}`));
    return item;
  }
}

/** The words that are names in MySQL 8.0 but not in MySQL 8.4 or 9, for which two dollar signs begin a string. */
const NEWLY_RESERVED =
  /(?<![\w$])(?:EXTERNAL|LIBRARY|MANUAL|PARALLEL|QUALIFY|SETS|TABLESAMPLE|\$\w*\$[\w$]*)(?![\w$])/i;

/** Quotes the names in a statement that MySQL 8.4 or 9 reserves. Throws the same errors as `parse`. */
export function withNewlyReservedNamesQuoted(text: string, mode: ParserMode): string {
  if (!NEWLY_RESERVED.test(text)) return text;
  const parser = new RewritingParser(sourceOf(text), mode, (word) => NEWLY_RESERVED.exec(word)?.[0] === word);
  parser.wholeStatement();
  return binaryToText(parser.rewritten);
}
