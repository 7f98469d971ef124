/** Divides unfinished SQL into tokens, for highlighting and completion. Unlike the parser's lexer, it keeps every character. */

import { NONRESERVED_WORDS, RESERVED_WORDS } from '../../../parser/index.ts';

const PATTERNS = {
  space: /\s+/,
  comment: /(?:#|--(?=\s|$))[^\n]*|\/\*[\s\S]*?(?:\*\/|$)/,
  string: /'(?:[^'\\]+|\\[\s\S]?)*'?|"(?:[^"\\]+|\\[\s\S]?)*"?/,
  quotedName: /`(?:[^`]+|``)*`?/,
  variable: /@@?[\w.$]*/,
  number: /(?:0x[\da-fA-F]+|\d+(?:\.\d*)?(?:[eE][-+]?\d+)?)(?![\w$])/,
  word: /[\w$\x80-\uffff]+/,
  symbol: /\\[gG]|[\s\S]/,
} as const;

export interface Token {
  readonly kind: keyof typeof PATTERNS;
  readonly text: string;
  readonly start: number;
}

const KINDS = Object.keys(PATTERNS) as readonly Token['kind'][];
const TOKEN = new RegExp(KINDS.map((kind) => `(${PATTERNS[kind].source})`).join('|'), 'g');

export const RESERVED: ReadonlySet<string> = new Set(RESERVED_WORDS);
export const KEYWORDS: ReadonlySet<string> = new Set([...RESERVED_WORDS, ...NONRESERVED_WORDS]);

export function tokensOf(sql: string): Token[] {
  return Array.from(sql.matchAll(TOKEN), (match) => ({
    kind: KINDS.find((_, i) => match[i + 1] !== undefined) ?? 'symbol',
    text: match[0],
    start: match.index,
  }));
}

export function isTerminator({ text }: Token): boolean {
  return text === ';' || text === '\\g' || text === '\\G';
}
