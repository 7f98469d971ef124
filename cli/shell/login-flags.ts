/** The options of every command that logs in over the MySQL port. They are named as in the mysql client. */

import { type Command, InvalidArgumentError, Option } from 'commander';
import type { Login } from '../../migrate/options.ts';
import { parsePort, splitHostAndPort } from '../config-flags.ts';

export const SSL_MODES = ['DISABLED', 'PREFERRED', 'REQUIRED', 'VERIFY_CA', 'VERIFY_IDENTITY'] as const;

export type SslMode = (typeof SSL_MODES)[number];

export interface LoginFlags extends Login {
  /** The path of a Unix socket, which replaces the host and the port. */
  readonly socket?: string;
  /** The server's data directory, which may have a generated password for root. */
  readonly dataDir?: string;
}

function sslModeOf(text: string): SslMode {
  const mode = SSL_MODES.find((each) => each === text.toUpperCase());
  if (mode === undefined) throw new InvalidArgumentError(`Expected one of ${SSL_MODES.join(', ')}.`);
  return mode;
}

/**
 * Rewrites the two forms that commander cannot express. `-h` without a host asks for help. `-p` takes a password only
 * if it is attached, and otherwise asks for it.
 */
function normalizeMysqlStyleFlags(args: readonly string[], command: Command): string[] {
  const takesValue = (flag: string | undefined): boolean =>
    flag !== undefined &&
    flag !== '-p' &&
    command.options.some(({ required, short, long }) => required && [short, long].includes(flag));
  return args.map((arg, i) => {
    if (arg === '-h' && !takesValue(args[i - 1]) && (args[i + 1]?.startsWith('-') ?? true)) return '--help';
    return arg === '-p' && !takesValue(args[i - 1]) ? '--ask-password' : arg;
  });
}

async function completeLogin(command: Command): Promise<void> {
  const flags = command.opts<LoginFlags & { readonly askPassword?: boolean }>();
  const address = splitHostAndPort(flags.host);
  if (address !== undefined) {
    if (command.getOptionValueSource('port') === 'cli' && flags.port !== address.port)
      command.error('error: --host and --port name different ports');
    command.setOptionValueWithSource('host', address.host, 'cli').setOptionValueWithSource('port', address.port, 'cli');
  }
  if (flags.askPassword !== true) return;
  const password = await (await import('./ask-password.ts')).askPassword();
  if (password === undefined)
    command.error('error: there is no terminal to ask for the password; set MYSQL_PWD instead');
  command.setOptionValueWithSource('password', password, 'cli');
}

export function withLoginFlags(command: Command): Command {
  const parseOptions = command.parseOptions.bind(command);
  command.parseOptions = (args) => parseOptions(normalizeMysqlStyleFlags(args, command));
  return command
    .helpOption('--help', 'display help for command; so does -h without a host')
    .hook('preAction', completeLogin)
    .option('-h, --host <address>', 'the host of the server', '127.0.0.1')
    .option('-P, --port <port>', 'the MySQL port of the server', parsePort, 4000)
    .option('-u, --user <name>', 'the account to log in as', 'root')
    .option('-p, --password <password>', 'the password, as -pPASSWORD; -p alone asks for it. MYSQL_PWD also works')
    .addOption(new Option('--ask-password').hideHelp())
    .addOption(
      new Option('--data-dir <dir>', "the data directory of a local server that has generated root's password")
        .env('SHOAL_SERVER_DATA_DIR')
        .default('shoal-data'),
    )
    .option('--ssl-mode <mode>', `${SSL_MODES.join(', ')} (default: PREFERRED, or VERIFY_CA with --ssl-ca)`, sslModeOf)
    .option('--ssl-ca <file>', "the CA certificate that signed the server's certificate (PEM)")
    .option('--ssl-cert <file>', "the client's certificate (PEM)")
    .option('--ssl-key <file>', "the client's private key (PEM)");
}
