/** The commands of the `shoal` executable. `assembly/presets.ts` says what each server command runs. */

import { readFileSync } from 'node:fs';
import { Command, Option } from 'commander';
import { ConfigError, decodeTextFile, loadConfig, messageOf, realEnv, version } from '../base/index.ts';
import { describeProcess } from './assembly/presets.ts';
import { addBackupCommands } from './backup-commands.ts';
import { addCertCommands } from './certificates/commands.ts';
import { type Config, type ConfigurableCommand, configSchema, type ServerCommand } from './config.ts';
import { flagValues, helpFor, parseCount, parseMegabytes, parsePort, withConfigFlags } from './config-flags.ts';
import { addCtlCommands } from './ctl/commands.ts';
import { newLayout, readLayout } from './data-directory/layout.ts';
import { addMigrateCommand } from './migrate/command.ts';
import type { RecoverFlags } from './node/recover-node.ts';
import { checkNodeSettings } from './node/settings.ts';
import type { ChildFlags } from './playground/children.ts';
import { DEFAULT_PLAYGROUND_DIRECTORY } from './playground/layout.ts';
import type { PlaygroundFlags } from './playground/playground.ts';
import { type RunOptions, runProcess } from './run-process.ts';
import { addShellCommand } from './shell/command.ts';
import { explainStartError } from './start-error.ts';
import { addExportCommand, addImportCommand } from './transfer/commands.ts';

/** The flags that this file reads itself. The others only set configuration keys. */
type CommonFlags = ChildFlags & RunOptions;

interface StartFlags extends CommonFlags {
  readonly binlog?: string | undefined;
  readonly memory?: boolean;
}

function readConfigFile(path: string): { path: string; text: string } {
  try {
    return { path, text: decodeTextFile(readFileSync(path)) };
  } catch (error) {
    throw new ConfigError(`${path}: ${messageOf(error)}`);
  }
}

function configOf(command: ConfigurableCommand, flags: CommonFlags): Config {
  const file = flags.config === undefined ? undefined : readConfigFile(flags.config);
  return loadConfig(configSchema, { file, environment: process.env, flags: flagValues(command, flags) });
}

/** A playground's own flags are not those of a server, apart from these. */
function playgroundConfig({ config, memoryBudgetMb, insecure }: PlaygroundFlags): Config {
  const flags = { memoryBudgetMb, insecure, ...(config !== undefined && { config }) };
  return configOf('start', flags);
}

/** If the action fails, prints the reason as one sentence and exits. */
async function withErrorReport(action: () => Promise<void>): Promise<void> {
  try {
    await action();
  } catch (error) {
    process.stderr.write(`shoal: ${explainStartError(error)}\n`);
    process.exit(1);
  }
}

const program = new Command('shoal')
  .description('A distributed SQL database that speaks MySQL')
  .version(version)
  .showHelpAfterError();

/** Adds a command that runs a server process. */
function addServerCommand(name: ServerCommand, description: string): Command {
  return withConfigFlags(program.command(name).description(description), name)
    .option('--json', 'print one JSON line for each listener, then {"ready":true}')
    .addOption(new Option('--end-with-input', 'exit when standard input is closed').hideHelp());
}

addServerCommand('start', 'run a complete database server, alone or as a node of a cluster').action(
  async (given: StartFlags) => {
    const flags = { ...given, binlog: given.binlog ?? (given.memory === true ? 'off' : undefined) };
    await withErrorReport(async () => {
      const config = configOf('start', flags);
      checkNodeSettings(config, flags);
      const { 'data-dir': directory, memory } = config.server;
      const layout = memory ? newLayout(directory) : await readLayout(realEnv.disk, directory);
      if (layout.localNodes === undefined) return runProcess(describeProcess('start', config, layout), flags);
      const { migrateLocalNodes } = await import('./former-local-nodes/migrate.ts');
      await runProcess(await migrateLocalNodes(config, layout, layout.localNodes, flags), flags);
    });
  },
);

withConfigFlags(program.command('recover'), 'start')
  .summary('recover a stopped node from the loss of a majority, or give it new addresses')
  .description(
    'Recover a stopped node from the permanent loss of a majority. It takes the flags of `shoal start`, and --addr may be new.',
  )
  .option('--yes', 'accept the possible data loss without asking')
  .option('--move <old=new,…>', 'only change the addresses of nodes, which loses nothing; run it on every node')
  .action((flags: CommonFlags & RecoverFlags) =>
    withErrorReport(async () => {
      await (await import('./node/recover-node.ts')).recoverNode(configOf('start', flags), flags);
      // Requests to the lost nodes would keep the process alive.
      process.stdout.write('', () => process.exit());
    }),
  );

const ROLE_COMMANDS = [
  ['pd', 'run a member of the placement driver (PD) of a cluster'],
  ['store', 'run a storage node of a cluster'],
  ['sql', 'run a MySQL gateway of a cluster'],
  ['binlog', 'run a node that writes the binary log of a cluster'],
  ['columnar', 'run a node that holds columnar replicas for a cluster'],
] as const;

for (const [name, description] of ROLE_COMMANDS) {
  addServerCommand(name, description).action((flags: CommonFlags) =>
    withErrorReport(async () => runProcess(describeProcess(name, configOf(name, flags)), flags)),
  );
}

const ctl = withConfigFlags(program.command('ctl'), 'ctl')
  .description('inspect and administer a cluster through PD')
  .option('--json', 'print the result as JSON');
addCtlCommands(ctl, async (question) => {
  const flags = ctl.opts<CommonFlags & { readonly dataDir?: string }>();
  await withErrorReport(async () => {
    const { runCtlRequest } = await import('./ctl/pd-request.ts');
    await runCtlRequest(configOf('ctl', flags), question, flags);
  });
});

program
  .command('playground')
  .description('run a test cluster on this machine, with a separate process for each node')
  .option('--nodes <count>', 'run this many equal nodes instead of separate roles', parseCount)
  .option('--pd <count>', 'the number of PD members (default: 3)', parseCount)
  .option('--stores, --store <count>', 'the number of stores (default: 3)', parseCount)
  .option('--gateways <count>', 'the number of MySQL gateways (default: 2)', parseCount)
  .option('--binlog <count>', 'the number of binlog nodes (default: 1)', parseCount)
  .option(
    '--columnar <count>',
    'the number of columnar nodes; with 0, each gateway keeps its own columnar replicas (default: 0)',
    parseCount,
  )
  .option('--labels <key=a/b/…>', 'store labels, assigned round-robin, such as region=us/eu/eu')
  .option('--tikv [folder]', "use TiKV's pd-server and tikv-server, from this folder or from the PATH")
  .option('--tls', 'use certificate files in the data directory, as on TiKV, instead of joining with a secret')
  .option('--insecure', helpFor('security.insecure'))
  .option('--data-dir <dir>', 'the parent of all data directories', DEFAULT_PLAYGROUND_DIRECTORY)
  .option('--base-port <port>', 'the MySQL port; the next 99 ports are used too', parsePort, 4000)
  .option(
    '--memory-budget-mb <size>',
    "the memory in MiB for all processes together (default: 80% of the machine's)",
    parseMegabytes,
  )
  .option('--config <file>', 'a TOML configuration file for all processes')
  .option('--log-level <level>', helpFor('log.level'))
  .option('--json', 'print one JSON line for each process, then {"ready":true}')
  .action(async (flags: PlaygroundFlags) => {
    const { runPlayground } = await import('./playground/playground.ts');
    await withErrorReport(() => runPlayground(flags, playgroundConfig(flags)));
  });

addCertCommands(program, withErrorReport);
addBackupCommands(program);
addImportCommand(program);
addExportCommand(program);
addMigrateCommand(program);
addShellCommand(program);

program.addHelpText(
  'after',
  `
Examples:
  shoal start                         run a server on 127.0.0.1:4000, with its data in shoal-data/
  shoal shell                         connect to it (any MySQL client works too)
  shoal start --memory --init a.sql   run an in-memory server for tests, initialized by a.sql
  shoal import items.csv              turn a file into a table
  shoal start --addr B --join A       run a node at B (HOST:PORT) in the cluster of the node at A
  shoal ctl token                     print the token that a new node needs in SHOAL_SECURITY_TOKEN
  shoal playground                    run a test cluster on this machine
  shoal migrate mysql://USER@HOST     move in from a running MySQL server
  shoal backup DIRECTORY --log        take a full backup, then back up the binlog continuously`,
);

export async function runCommand(): Promise<void> {
  await program.parseAsync().catch((error: unknown) => {
    if (!(error instanceof ConfigError)) throw error;
    process.stderr.write(`shoal: ${error.message}\n`);
    process.exitCode = 1;
  });
}
