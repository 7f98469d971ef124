/**
 * The file format of binlog test cases: statements with the events that MySQL 9.7 writes for them. Records are
 * separated by empty lines. Each has one statement per line, then `----` and the lines of `event-lines.ts`. Lines that
 * start with `#` are comments. A statement may fail; its error is not recorded.
 */

export interface StatementCase {
  readonly comments: readonly string[];
  readonly statements: readonly string[];
  readonly expected: readonly string[];
}

export function parseCases(text: string): StatementCase[] {
  return text
    .split(/\n\s*\n/)
    .map((block) => block.split('\n').filter((line) => line !== ''))
    .map((lines) => {
      const rest = lines.filter((line) => !line.startsWith('#'));
      const at = rest.indexOf('----');
      return {
        comments: lines.filter((line) => line.startsWith('#')),
        statements: at < 0 ? rest : rest.slice(0, at),
        expected: at < 0 ? [] : rest.slice(at + 1),
      };
    })
    .filter(({ statements }) => statements.length > 0);
}

export function printCases(cases: readonly StatementCase[]): string {
  return `${cases
    .map(({ comments, statements, expected }) => [...comments, ...statements, '----', ...expected].join('\n'))
    .join('\n\n')}\n`;
}
