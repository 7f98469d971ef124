/** Declares `shoal shell`, with the flags of the mysql client. The code that does the work is loaded only when it runs. */

import { type Command, Option } from 'commander';
import { FORMATS } from './format-names.ts';
import { withLoginFlags } from './login-flags.ts';
import { LoginUrlError, parseLoginUrl } from './login-url.ts';
import type { ShellOptions } from './shell.ts';

const HELP = `
Examples:
  shoal shell                                  connect to the server on this machine
  shoal shell -h db1 -u app -p shop            ask for the password, and use the database shop
  shoal shell mysql://app@db1:4000/shop        the same as a URL
  shoal shell shop < dump.sql                  run a script
  shoal shell --format csv -e 'TABLE shop.t'   print one result`;

/** Flags that stand for a value of --format. */
const FORMAT_FLAGS = [
  ['-t, --table', 'table'],
  ['-E, --vertical', 'vertical'],
  ['-B, --batch', 'tsv'],
] as const;

/** Flags of the mysql client that describe what the shell always does. */
const IMPLIED_FLAGS = ['-A, --no-auto-rehash', '--local-infile', '--binary-as-hex', '-c, --comments', '-q, --quick'];

/** The argument is a database or a URL. A flag that was given overrides its part of the URL. */
function optionsOf(target: string | undefined, command: Command): ShellOptions {
  const flags = command.opts<ShellOptions>();
  if (target === undefined || !target.includes('://')) return { ...flags, database: target ?? flags.database };
  try {
    const { login, database } = parseLoginUrl(target, 'the server');
    const unset = Object.entries(login).filter(([name]) => command.getOptionValueSource(name) !== 'cli');
    return { ...flags, ...Object.fromEntries(unset), database: flags.database ?? database };
  } catch (error) {
    if (error instanceof LoginUrlError) command.error(`error: ${error.message}`);
    throw error;
  }
}

export function addShellCommand(program: Command): void {
  const command = withLoginFlags(program.command('shell'))
    .description('run SQL statements on a server, interactively or from standard input')
    .argument('[database]', 'the default database, or a URL such as mysql://USER@HOST:PORT/DATABASE')
    .option('-S, --socket <path>', 'connect through this Unix socket')
    .option('-D, --database <name>', 'the default database')
    .option('-e, --execute <statements>', 'run these statements and exit')
    .addOption(
      new Option('--format <name>', 'the output format; by default table on a terminal, and otherwise tsv').choices(
        FORMATS,
      ),
    );
  for (const [flag, format] of FORMAT_FLAGS)
    command.addOption(new Option(flag, `the same as --format ${format}`).implies({ format }));
  for (const flag of IMPLIED_FLAGS) command.addOption(new Option(flag).hideHelp());
  command
    .option('-N, --skip-column-names', 'leave out the header of results')
    .option('-r, --raw', 'do not escape values in the format tsv')
    .option('-s, --silent', 'print only results, by default as tsv')
    .option('-f, --force', 'continue a script after an error')
    .option('--show-warnings', 'print the warnings of every statement')
    .option('--default-character-set <name>', 'the character set of the input, such as latin1 (default: utf8mb4)')
    .option('--pager <command>', 'send every result to this command; by default, long results go to $PAGER or less')
    .option('--no-pager', 'print results directly')
    .addHelpText('after', HELP)
    .action(async (target: string | undefined) => {
      const options = optionsOf(target, command);
      const { runShell } = await import('./shell.ts');
      process.exitCode = await runShell(options);
    });
}
