/** Chooses the colors of SQL at the prompt. They are among the basic eight, which every theme keeps readable. */

import { isTerminator, KEYWORDS, RESERVED, type Token, tokensOf } from './sql-tokens.ts';

export interface Span {
  readonly text: string;
  /** The parameters of an SGR escape sequence, or '' for plain text. */
  readonly style: string;
}

const KEYWORD_STYLE = '1;34';
const STYLES: Partial<Record<Token['kind'], string>> = { comment: '2', string: '32', number: '35', variable: '36' };

/** Words such as `name` and `status` are keywords too, so those count only in capitals or at the start of a statement. */
export function highlight(sql: string): Span[] {
  let previous: Token | undefined;
  return tokensOf(sql).map((token) => {
    const { kind, text } = token;
    const isFirst = previous === undefined || isTerminator(previous);
    const word = kind === 'word' && previous?.text !== '.' ? text.toUpperCase() : '';
    const isKeyword = RESERVED.has(word) || (KEYWORDS.has(word) && (isFirst || word === text));
    if (kind !== 'space' && kind !== 'comment') previous = token;
    return { text, style: isKeyword ? KEYWORD_STYLE : (STYLES[kind] ?? '') };
  });
}
