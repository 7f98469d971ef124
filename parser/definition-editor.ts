/**
 * Edits the text of a DDL statement clause by clause. Everything that is not edited stays as it was written, including
 * comments. Syntax that MySQL 8.0 does not have (TiDB's and MariaDB's extensions) is taken out by default.
 */

import { groupBy } from '../base/index.ts';
import { binaryToText, sqlErrors } from '../engine/index.ts';
import { type Clause, type ClauseKey, isInTidbComment } from './definition-parser.ts';
import { tokenize } from './lexer.ts';
import { sourceOf } from './source.ts';
import type { ParserMode } from './sql-mode.ts';
import type { Statement } from './statement.ts';
import { StatementParser } from './statement-parser.ts';
import { sourceText, type TokenList } from './tokens.ts';

export class DdlTextEditor {
  /** The nodes of this tree are the keys for `replace` and `append`. */
  readonly statement: Statement;
  /** The first piece of syntax at which MySQL 8.0 would stop with a syntax error, if there is any. */
  readonly firstExtension: string | undefined;
  readonly #tokens: TokenList;
  readonly #clauses: ReadonlyMap<ClauseKey, readonly Clause[]>;
  /** 1 for each token that is left out. */
  readonly #omittedTokens: Uint8Array;
  /** Text to write after a token, by the token's index. */
  readonly #insertedTextByToken = new Map<number, string>();

  /** Throws the same errors as `parse`. */
  constructor(text: string, mode: ParserMode, { keepsExtensions = false } = {}) {
    this.#tokens = tokenize(sourceOf(text), 0, mode);
    const parser = new StatementParser(this.#tokens, mode, undefined);
    const clauses: Clause[] = [];
    parser.recordClauses(clauses);
    this.statement = parser.wholeStatement();
    // The parser extends the tokens when a stored program continues after a semicolon.
    this.#omittedTokens = new Uint8Array(this.#tokens.symbols.length);
    this.#clauses = groupBy(clauses, ({ key }) => key);
    const { source, starts, ends } = this.#tokens;
    const first = this.#find('extension').find(({ from }) => !isInTidbComment(source, starts[from] ?? 0));
    this.firstExtension = first && sourceText(this.#tokens, starts[first.from] ?? 0, ends[first.to - 1] ?? 0);
    if (!keepsExtensions) this.omit('extension');
  }

  get isEdited(): boolean {
    return this.#omittedTokens.includes(1) || this.#insertedTextByToken.size > 0;
  }

  omit(key: ClauseKey): void {
    for (const { from, to } of this.#find(key)) this.#omittedTokens.fill(1, from, to);
  }

  replace(key: ClauseKey, text: string): void {
    this.omit(key);
    this.append(key, text);
  }

  append(key: ClauseKey, text: string): void {
    for (const { to } of this.#find(key)) this.#insertedTextByToken.set(to - 1, sourceOf(` ${text} `));
  }

  /** Gives MySQL a binary string for each VECTOR type, which follows in a comment that only Shoal executes. */
  commentOutVectorTypes(): void {
    const { source, starts, ends } = this.#tokens;
    for (const [key, replacement] of [
      ['vector-type', 'LONGBLOB'],
      ['vector-cast', 'BINARY'],
    ] as const) {
      for (const { from, to } of this.#find(key)) {
        if (this.#omittedTokens[from] === 1) continue;
        const words = starts.slice(from, to).map((start, i) => source.slice(start, ends[from + i]));
        this.#insertedTextByToken.set(to - 1, ` ${replacement} /*T![vector] ${words.join('')} */ `);
      }
      this.omit(key);
    }
  }

  /** Moves clauses into comments that Shoal executes and MySQL skips. Throws 1235 if one would end its comment. */
  hideFromMysql(key: ClauseKey): void {
    const { source, starts, ends } = this.#tokens;
    for (const { from, to } of this.#find(key)) {
      let words = '';
      for (let i = from; i < to; i++) {
        this.#omittedTokens[i] = 1;
        words += (i > from && starts[i] !== ends[i - 1] ? ' ' : '') + source.slice(starts[i], ends[i]);
      }
      if (words.includes('*/'))
        throw sqlErrors.notSupportedYet(`*/ in the ${String(key).toUpperCase()} clause of a stored program`);
      // Executable comments do not nest, and mysqldump puts the body of an event into one.
      const open = this.#commentOpenAt(starts[to - 1] ?? 0);
      const hidden = open === 'shoal' ? words : `/*T! ${words} */`;
      this.#insertedTextByToken.set(to - 1, open === 'mysql' ? `*/ ${hidden} /*! ` : hidden);
    }
  }

  /** Returns the kind of the innermost executable comment at an offset. Strings may only look like such comments. */
  #commentOpenAt(at: number): 'mysql' | 'shoal' | undefined {
    const { source, removed } = this.#tokens;
    let open: ('mysql' | 'shoal')[] = [];
    for (let i = 0; (removed[i] ?? at) < at; i += 2) {
      const marker = source.slice(removed[i], removed[i + 1]);
      if (marker === '*/') open.pop();
      else if (marker.startsWith('/*T!')) open = [...open.slice(-1), 'shoal'];
      else if (!marker.endsWith('*/')) open = ['mysql'];
    }
    return open.at(-1);
  }

  /** Inserts actions before the remaining ones of an ALTER TABLE. Call it after all other edits. */
  prependActions(actions: readonly string[]): void {
    const [table] = this.#find('altered-table');
    if (table === undefined || actions.length === 0) return;
    this.#omitDanglingSyntax();
    const { symbols } = this.#tokens;
    const next = symbols.findIndex(
      (_, i) => i >= table.to && (this.#omittedTokens[i] === 0 || this.#insertedTextByToken.has(i)),
    );
    const endsList = next === symbols.length - 1 || /^(;|PARTITION|REMOVE)$/.test(symbols[next] ?? '');
    const earlier = this.#insertedTextByToken.get(table.to - 1) ?? ' ';
    this.#insertedTextByToken.set(table.to - 1, earlier + sourceOf(`${actions.join(', ')}${endsList ? '' : ','} `));
  }

  toString(): string {
    const { source, starts, ends } = this.#tokens;
    this.#omitDanglingSyntax();
    const parts: string[] = [];
    let from = 0;
    const write = (part: string): void => {
      const kept = parts.at(-1)?.endsWith(' ') === true ? part.replace(/^ +/, '') : part;
      if (kept !== '') parts.push(kept);
    };
    for (const [i, end] of ends.entries()) {
      if (this.#omittedTokens[i] === 0 && !this.#insertedTextByToken.has(i)) continue;
      write(source.slice(from, this.#omittedTokens[i] === 1 ? starts[i] : end));
      write(this.#insertedTextByToken.get(i) ?? ' ');
      from = end;
    }
    write(source.slice(from));
    return binaryToText(parts.join('')).trim();
  }

  #find(key: ClauseKey): readonly Clause[] {
    return this.#clauses.get(key) ?? [];
  }

  /** Omits the commas that no longer separate anything, and `ADD [COLUMN] ( )`. */
  #omitDanglingSyntax(): void {
    const { symbols } = this.#tokens;
    const first = this.#find('altered-table')[0]?.to ?? 0;
    const kept: number[] = [];
    const last = (): string | undefined =>
      this.#insertedTextByToken.has(kept.at(-1) ?? -1) ? '' : symbols[kept.at(-1) ?? -1];
    const dropLast = (): void => {
      this.#omittedTokens[kept.pop() ?? -1] = 1;
    };
    for (let i = first; i < symbols.length; i++) {
      const symbol = symbols[i];
      if (this.#omittedTokens[i] === 1) {
        if (this.#insertedTextByToken.has(i)) kept.push(i);
        continue;
      }
      const endsList =
        i === symbols.length - 1 || symbol === ')' || symbols[i + 1] === 'PARTITIONING' || symbols[i + 1] === 'BY';
      if (endsList && last() === ',' && symbol !== 'ORDER') dropLast();
      const isEmptyAdd = symbol === ')' && last() === '(' && /^(ADD|COLUMN)$/.test(symbols[kept.at(-2) ?? -1] ?? '');
      if (isEmptyAdd) {
        while (last() !== 'ADD') dropLast();
        dropLast();
      }
      const isStrayComma = symbol === ',' && (kept.length === 0 || last() === ',' || last() === '(');
      if (isEmptyAdd || isStrayComma) this.#omittedTokens[i] = 1;
      else kept.push(i);
    }
  }
}
