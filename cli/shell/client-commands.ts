/** The commands that the shell runs itself: their names, their help, and how they are told from SQL. */

import { explainForeignCommand } from './foreign-commands.ts';
import { FORMATS } from './format-names.ts';

interface CommandSyntax {
  /** Other names. A short form begins with a backslash. */
  readonly aliases: readonly string[];
  /** The argument as the help shows it. Brackets make it optional. */
  readonly argument: string;
  readonly help: string;
}

const COMMANDS = {
  use: { aliases: ['\\u'], argument: 'DATABASE', help: 'Change the default database.' },
  source: { aliases: ['\\.'], argument: 'FILE', help: 'Run a script.' },
  status: { aliases: ['\\s'], argument: '', help: 'Describe the connection and the server.' },
  format: { aliases: ['\\T'], argument: '[NAME]', help: `Print results as ${FORMATS.join(', ')}.` },
  warnings: { aliases: ['\\W'], argument: '', help: 'Print the warnings of every statement.' },
  nowarning: { aliases: ['\\w'], argument: '', help: 'Only count warnings.' },
  pager: { aliases: ['\\P'], argument: '[COMMAND]', help: 'Send every result to COMMAND, or long results to $PAGER.' },
  nopager: { aliases: ['\\n'], argument: '', help: 'Print results directly.' },
  charset: { aliases: ['\\C'], argument: 'NAME', help: 'Change the character set, as SET NAMES does.' },
  connect: { aliases: ['\\r'], argument: '', help: 'Start a new session.' },
  rehash: { aliases: ['\\#'], argument: '', help: 'Read the names for completion again.' },
  help: { aliases: ['\\h', '\\?', '?'], argument: '', help: 'Print this text.' },
  exit: { aliases: ['\\q', 'quit'], argument: '', help: 'Leave the shell. Ctrl-D does the same.' },
} as const satisfies Record<string, CommandSyntax>;

export type CommandName = keyof typeof COMMANDS;

export interface ClientCommand {
  readonly name: CommandName;
  readonly argument: string;
}

export const COMMAND_NAMES = Object.keys(COMMANDS) as readonly CommandName[];

const BY_NAME: ReadonlyMap<string, CommandName> = new Map(
  COMMAND_NAMES.flatMap((name) => [name, ...COMMANDS[name].aliases].map((alias) => [alias, name] as const)),
);

/** mysqlbinlog writes the command `\C` inside a versioned comment. */
const CHARSET_IN_COMMENT = /^\/\*!\\C (\w+) \*\//;

function nameAtStart(text: string): { readonly name: CommandName | undefined; readonly length: number } {
  const [word = ''] = /^(\\.|\?|[a-z]{1,10}(?![\w$\x80-\uffff]))/i.exec(text) ?? [];
  return { name: BY_NAME.get(word.startsWith('\\') ? word : word.toLowerCase()), length: word.length };
}

/** Returns undefined for text that is not a command, such as `HELP 'topic'` or a USE whose name is on the next line. */
export function parseCommand(text: string): ClientCommand | undefined {
  const charset = CHARSET_IN_COMMENT.exec(text)?.[1];
  if (charset !== undefined) return { name: 'charset', argument: charset };
  const { name, length } = nameAtStart(text);
  if (name === undefined) return undefined;
  const argument = text
    .slice(length)
    .replace(/(^|\s)--\s.*/s, '')
    .trim();
  const expected: string = COMMANDS[name].argument;
  const fits = expected.startsWith('[') || (expected === '') === (argument === '');
  return fits ? { name, argument } : undefined;
}

/** For `SplitOptions.leadingCommandLength`. A command ends at the delimiter or at the end of its line. */
export function leadingCommandLength(rest: string, delimiter: string): number {
  const charset = CHARSET_IN_COMMENT.exec(rest);
  if (charset !== null) return charset[0].length;
  const { name } = nameAtStart(rest);
  const end = rest.indexOf(delimiter);
  if (name === undefined) return explainForeignCommand(rest) === undefined ? 0 : end < 0 ? rest.length : end;
  // The server understands a terminated USE, and it knows best how to read quotes, comments and the character set.
  if (end >= 0 && /^use\b.*(`|\/\*|[\x80-\xff])/i.test(rest.slice(0, end))) return 0;
  const text = end < 0 ? rest : rest.slice(0, end);
  const mayBeSql = /^(use|help\s*['"])/i.test(text) || (/^help/i.test(text) && end >= 0);
  return mayBeSql && parseCommand(text) === undefined ? 0 : text.length;
}

/** Returns the error message for a command that `leadingCommandLength` accepts and `parseCommand` does not. */
export function explainInvalidCommand(text: string): string {
  const { name } = nameAtStart(text);
  if (name === undefined) return explainForeignCommand(text) ?? 'the command is unknown; type help for help';
  if (name === 'help') return "help takes no topic; for SQL syntax, see MySQL's reference manual";
  return `${name} takes ${COMMANDS[name].argument === '' ? 'no' : 'an'} argument; type help for help`;
}

/** Removes the quotes around an argument. */
export function unquoted(argument: string): string {
  const [, quote, content] = /^(['"`])(.*)\1$/s.exec(argument) ?? [];
  return quote === undefined ? argument : content!.replaceAll(quote + quote, quote);
}

export function helpText(): string {
  const lines = COMMAND_NAMES.map((name) => {
    const { aliases, argument, help } = COMMANDS[name];
    return `  ${`${name} ${argument}`.padEnd(17)}${aliases[0]}  ${help}\n`;
  });
  return `Statements may span several lines. End them with ; or with \\G, which prints rows vertically.
To explore: SHOW DATABASES;  USE name;  SHOW TABLES;  DESCRIBE name;

Commands need no semicolon:
${lines.join('')}  delimiter TEXT   \\d  End statements with TEXT.

Tab completes names and keywords. Up and Down recall earlier statements, and Ctrl-R searches them.
Ctrl-C cancels the running statement, or clears the input.

`;
}
