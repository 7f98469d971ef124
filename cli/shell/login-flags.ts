/** The options of every command that logs in over the MySQL port. They are named as in the mysql client. */

import { type Command, InvalidArgumentError } from 'commander';

export const SSL_MODES = ['DISABLED', 'PREFERRED', 'REQUIRED', 'VERIFY_CA', 'VERIFY_IDENTITY'] as const;

export type SslMode = (typeof SSL_MODES)[number];

export interface LoginFlags {
  readonly host: string;
  readonly port: number;
  readonly user: string;
  readonly password?: string;
  readonly sslMode?: SslMode;
  readonly sslCa?: string;
  readonly sslCert?: string;
  readonly sslKey?: string;
}

function sslModeOf(text: string): SslMode {
  const mode = SSL_MODES.find((each) => each === text.toUpperCase());
  if (mode === undefined) throw new InvalidArgumentError(`Expected one of ${SSL_MODES.join(', ')}.`);
  return mode;
}

export function withLoginFlags(command: Command, portOf: (text: string) => number): Command {
  return command
    .option('--host <address>', 'the host of the server', '127.0.0.1')
    .option('--port <port>', 'the MySQL port of the server', portOf, 4000)
    .option('--user <name>', 'the account to log in as', 'root')
    .option('--password <password>', 'the password; prefer MYSQL_PWD, which does not appear in process lists')
    .option('--ssl-mode <mode>', `${SSL_MODES.join(', ')} (default: PREFERRED, or VERIFY_CA with --ssl-ca)`, sslModeOf)
    .option('--ssl-ca <file>', "the CA certificate that signed the server's certificate (PEM)")
    .option('--ssl-cert <file>', "the client's certificate (PEM)")
    .option('--ssl-key <file>', "the client's private key (PEM)");
}
