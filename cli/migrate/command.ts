/** Declares `shoal migrate`. The code that does the work is loaded only when the command runs. */

import { type Command, InvalidArgumentError, Option } from 'commander';
import { MAX_THREADS } from '../../migrate/options.ts';
import { integerParser } from '../config-flags.ts';
import { withLoginFlags } from '../shell/login-flags.ts';
import type { MigrateCommandFlags } from './run.ts';

function addNames(text: string, earlier: readonly string[] = []): readonly string[] {
  const names = text.split(',').map((name) => name.trim());
  if (names.includes('')) throw new InvalidArgumentError('Expected names separated by commas.');
  return [...earlier, ...names];
}

const threadCount = integerParser(/^[1-9]\d?$/, `a number from 1 to ${MAX_THREADS}`, MAX_THREADS);

const HELP = `
--host, --port, --user, --password and --ssl-* describe the connection to Shoal. The source's URL takes the same
TLS options as parameters, such as ?ssl-mode=VERIFY_CA&ssl-ca=ca.pem. The source's password may also be in
MYSQL_SOURCE_PWD. If the command is interrupted, run it again to resume.

Examples:
  shoal migrate mysql://mover@db1:3306 --check     report what would prevent the migration
  shoal migrate mysql://mover@db1:3306             copy, start replication and compare
  shoal migrate --cutover                          finish, after writes to the source have stopped`;

export function addMigrateCommand(program: Command): void {
  const command = program
    .command('migrate')
    .description('move the databases and accounts of a running MySQL or Shoal server into Shoal')
    .argument('[source]', 'mysql://USER@HOST:PORT; optional once the migration has begun')
    .option('--source-password-file <file>', "a file with the source's password")
    .option('--databases <names>', 'migrate only these databases (default: all)', addNames)
    .option('--exclude <names>', 'leave out each DATABASE, DATABASE.OBJECT or USER@HOST', addNames)
    .option('--no-accounts', 'leave out all accounts and roles')
    .option('--threads <count>', 'the number of tables that are copied or compared at once', threadCount, 4)
    .addOption(new Option('--check', 'run only the checks').conflicts(['resync', 'cutover', 'abandon']))
    .addOption(new Option('--resync', 'repair the copy from a new snapshot').conflicts(['cutover', 'abandon']))
    .addOption(new Option('--cutover', 'wait for zero lag, compare, and stop replication').conflicts('abandon'))
    .option('--allow-source-writes', 'with --cutover: databases that are not migrated are still being written')
    .option('--compare-all', 'with --cutover: compare all rows again, however long that takes')
    .option('--abandon', 'stop replication and forget the migration; the copied data stays');
  withLoginFlags(command)
    .addHelpText('after', HELP)
    .action(async (source: string | undefined, flags: MigrateCommandFlags) => {
      const { runMigrate } = await import('./run.ts');
      process.exitCode = await runMigrate(source, flags);
    });
}
