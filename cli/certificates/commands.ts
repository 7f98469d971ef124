/** The `shoal cert` commands, which create the certificates for mutual TLS in a cluster. */

import type { Command } from 'commander';
import { integerParser } from '../config-flags.ts';
import type { IssueOptions } from './certificate-directory.ts';

interface CertFlags {
  readonly dir: string;
  readonly days?: number;
  readonly renew?: boolean;
}

const MAX_DAYS = 36_500;

const parseDays = integerParser(/^[1-9]\d*$/, `a number from 1 to ${MAX_DAYS}`, MAX_DAYS);

async function issue(subject: IssueOptions, { dir, days, renew }: CertFlags): Promise<void> {
  const { authorityExpiryWarning, issueCertificate, tlsFlags } = await import('./certificate-directory.ts');
  const { certificate, key } = await issueCertificate(dir, { ...subject, days, renew });
  const warning = authorityExpiryWarning(dir, subject.name);
  if (warning !== undefined) process.stderr.write(`shoal: warning: ${warning}\n`);
  const advice =
    subject.kind === 'ca'
      ? `Keep ${key} secret. Only \`shoal cert\` needs it.`
      : `Use it with: ${tlsFlags(dir, subject.name).join(' ')}`;
  process.stdout.write(
    renew === true ? `Renewed ${certificate}.\n` : `Created ${certificate} and ${key}.\n${advice}\n`,
  );
}

/** `run` reports the failure of an action. */
export function addCertCommands(program: Command, run: (action: () => Promise<void>) => Promise<void>): void {
  const cert = program.command('cert').description('create certificates for mutual TLS in a cluster');
  const command = (usage: string, description: string): Command =>
    cert
      .command(usage)
      .description(description)
      .option('--dir <dir>', 'the directory of the CA and the certificates', 'shoal-certs')
      .option('--days <days>', 'the validity period (default: 3650 for a CA, otherwise 365)', parseDays)
      .option('--renew', 'replace an existing certificate, keeping its private key');

  command('ca', 'create the certificate authority (CA) of a cluster').action((flags: CertFlags) =>
    run(() => issue({ kind: 'ca', name: 'ca' }, flags)),
  );
  command(
    'node <name> [hosts...]',
    'create a certificate for the processes at these host names or IP addresses',
  ).action((name: string, hosts: string[], flags: CertFlags) => run(() => issue({ kind: 'node', name, hosts }, flags)));
  command('client <name>', 'create a certificate that can only connect, for `shoal ctl` or a gateway').action(
    (name: string, flags: CertFlags) => run(() => issue({ kind: 'client', name }, flags)),
  );
}
