/** Explains commands of the mysql client and of psql that this shell lacks, instead of waiting for the rest of a statement. */

const EXPLANATIONS: readonly (readonly [RegExp, string])[] = [
  [/^(\\e|edit)$/i, 'edit the statement at the prompt, or run a file with source FILE'],
  [/^(\\!|system)$/i, 'press Ctrl-Z to suspend the shell and run other programs'],
  [/^(\\t|tee|notee)$/i, 'redirect the output of shoal shell instead'],
  [/^clear$/i, 'Ctrl-C clears the input, and Ctrl-L the screen'],
  [/^\\d[a-z]*$/, 'use SHOW TABLES; or DESCRIBE name;'],
  [/^\\l$/, 'use SHOW DATABASES;'],
  [/^\\x$/, 'end a statement with \\G to print its rows vertically'],
  [/^(\\[^gGc].*|prompt|print|go|ego|resetconnection)$/i, 'type help for the commands'],
];

/** Returns undefined if the text may start an SQL statement. */
export function explainForeignCommand(text: string): string | undefined {
  const [word = ''] = /^(\\[a-z]+|\\\S|[a-z]+(?![^\s;]))/i.exec(text) ?? [];
  const advice = EXPLANATIONS.find(([pattern]) => pattern.test(word))?.[1];
  return advice && `this shell has no command ${word}; ${advice}`;
}
