/** Removes items from the comma-separated lists of a statement. All other bytes of its text stay as they are. */

import { tokenize } from './lexer.ts';
import { sourceOf } from './source.ts';
import type { ParserMode } from './sql-mode.ts';
import type { Statement } from './statement.ts';
import { StatementParser } from './statement-parser.ts';
import type { TokenList } from './tokens.ts';

/** The index of an item's first token, and the index after its last. */
type TokenRange = readonly [from: number, to: number];

class ListRecordingParser extends StatementParser {
  readonly lists = new Map<readonly unknown[], readonly TokenRange[]>();

  protected override commaList<T>(item: () => T): T[] {
    const ranges: TokenRange[] = [];
    const items = super.commaList(() => {
      const from = this.index;
      const parsed = item();
      ranges.push([from, this.index]);
      return parsed;
    });
    this.lists.set(items, ranges);
    return items;
  }
}

/** What becomes of a list that loses all its items: `text` replaces it and the given number of keywords before it. */
export interface EmptyList {
  readonly keywords: number;
  readonly text: string;
}

export class SqlListEditor {
  /** The arrays of this tree are the lists for `retainItems`. */
  readonly statement: Statement;
  readonly #tokens: TokenList;
  readonly #lists: ListRecordingParser['lists'];
  /** The new text of tokens, by their index. */
  readonly #replacementByToken = new Map<number, string>();

  /** Throws the same errors as `parse`. */
  constructor(text: Uint8Array, mode: ParserMode) {
    this.#tokens = tokenize(sourceOf(text), 0, mode);
    const parser = new ListRecordingParser(this.#tokens, mode, undefined);
    this.statement = parser.wholeStatement();
    this.#lists = parser.lists;
  }

  get isEdited(): boolean {
    return this.#replacementByToken.size > 0;
  }

  /** Keeps only the wanted items of a list. Returns whether there are any. */
  retainItems<T>(
    list: readonly T[],
    isWanted: (item: T) => boolean,
    empty: EmptyList = { keywords: 0, text: ' ' },
  ): boolean {
    const wanted = list.map(isWanted);
    const first = wanted.indexOf(true);
    for (const [i, [from, to]] of (this.#lists.get(list) ?? []).entries()) {
      if (wanted[i] === false) this.#replace(from, to, ' ');
      if (i > 0 && (wanted[i] === false || i === first)) this.#replace(from - 1, from, ' ');
      if (i === 0 && first < 0) this.#replace(from - empty.keywords, to, empty.text);
    }
    return first >= 0;
  }

  toBuffer(): Buffer {
    const { source, starts, ends } = this.#tokens;
    let [text, from] = ['', 0];
    for (const [index, replacement] of [...this.#replacementByToken].sort(([a], [b]) => a - b)) {
      text += source.slice(from, starts[index]) + replacement;
      from = ends[index] ?? source.length;
    }
    return Buffer.from(text + source.slice(from), 'latin1');
  }

  #replace(from: number, to: number, text: string): void {
    for (let index = from; index < to; index++) this.#replacementByToken.set(index, index === from ? text : '');
  }
}
