/** Quotes identifiers and strings as MySQL does in stored definitions. */

export function quoteIdentifier(name: string): string {
  return `\`${name.replaceAll('`', '``')}\``;
}

const ESCAPES: Readonly<Record<string, string>> = {
  '\0': '\\0',
  '\n': '\\n',
  '\r': '\\r',
  '\x1a': '\\Z',
  "'": "\\'",
  '\\': '\\\\',
};

/** Quotes a string literal in an expression. */
export function quoteText(text: string): string {
  return `'${text.replace(/[\0\n\r\x1a'\\]/g, (char) => ESCAPES[char] ?? char)}'`;
}
