/**
 * Parses an optimizer hint comment, such as `MAX_EXECUTION_TIME(1000) NO_MERGE(@qb t1, t2)`, into names and arguments.
 */

import type { Hint } from './ast.ts';

/**
 * Returns the hints. A word without parentheses is a hint without an argument. Malformed text is ignored, as in MySQL,
 * which also warns.
 */
export function parseHints(text: string): Hint[] {
  const hints: Hint[] = [];
  const hintStart = /([A-Za-z_]\w*)(\s*\()?/g;
  for (let found = hintStart.exec(text); found !== null; found = hintStart.exec(text)) {
    const [, name = '', parenthesis] = found;
    const start = hintStart.lastIndex;
    if (parenthesis !== undefined) hintStart.lastIndex = closingParenthesis(text, start);
    hints.push({ name: name.toUpperCase(), argument: text.slice(start, hintStart.lastIndex).trim() });
  }
  return hints;
}

/**
 * Returns the offset of the parenthesis that closes the one before `start`, skipping quoted text, or the end of the
 * text if there is none.
 */
function closingParenthesis(text: string, start: number): number {
  let depth = 1;
  let quote = '';
  for (let i = start; i < text.length; i++) {
    const char = text.charAt(i);
    if (quote !== '') {
      if (char === quote) quote = '';
    } else if (char === "'" || char === '"' || char === '`') quote = char;
    else if (char === '(') depth++;
    else if (char === ')' && --depth === 0) return i;
  }
  return text.length;
}
