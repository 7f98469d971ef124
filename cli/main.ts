/** The commands of `shoal`. A role's code is loaded when the role is run. */

import { readFileSync } from 'node:fs';
import { Command, InvalidArgumentError, Option } from 'commander';
import { ConfigError, loadConfig, version } from '../base/index.ts';
import { addBackupCommands } from './backup-commands.ts';
import { type Config, configSchema } from './config.ts';
import { addCtlCommands } from './ctl/commands.ts';
import type { PlaygroundFlags } from './playground/playground.ts';
import type { Compiler } from './quick-compiling.ts';
import { type OpenRole, runRole } from './run-role.ts';
import { type LoginFlags, withLoginFlags } from './shell/login-flags.ts';
import { explainStartError } from './start-error.ts';

interface CommonFlags {
  readonly config?: string;
  readonly dataDir?: string;
  readonly statusPort?: number;
  readonly logLevel?: string;
  readonly json?: boolean;
  readonly endWithInput?: boolean;
}

interface LabelFlags {
  readonly labels?: string;
}

interface SqlFlags extends CommonFlags, LabelFlags {
  readonly host?: string;
  readonly sqlPort?: number;
  readonly helper?: string;
  readonly binlog?: string;
  readonly memory?: boolean;
  readonly init?: string;
  readonly secureFilePriv?: string;
  readonly strictCompatibility?: boolean;
  readonly stores?: number;
  readonly gateways?: number;
}

interface ClusterFlags extends CommonFlags, LabelFlags {
  readonly addr?: string;
  readonly advertiseAddr?: string;
  readonly pd?: string;
  readonly name?: string;
  readonly initialCluster?: string;
  readonly join?: string;
  readonly recoverFrom?: string;
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
}

type Tables = Readonly<Record<string, Readonly<Record<string, unknown>>>>;

function parsePort(text: string): number {
  const port = Number(text);
  if (!/^\d+$/.test(text) || port > 65_535) throw new InvalidArgumentError('a port is a number from 0 to 65535.');
  return port;
}

function parseCount(text: string): number {
  if (!/^\d{1,3}$/.test(text)) throw new InvalidArgumentError('how many is written as a number.');
  return Number(text);
}

function given(entries: Readonly<Record<string, unknown>>): Record<string, unknown> {
  return Object.fromEntries(Object.entries(entries).filter(([, value]) => value !== undefined));
}

function readConfigFile(path: string): { path: string; text: string } {
  try {
    return { path, text: readFileSync(path, 'utf8') };
  } catch (error) {
    throw new ConfigError(`${path}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

function configOf(flags: CommonFlags, tables: Tables): Config {
  const file = flags.config === undefined ? undefined : readConfigFile(flags.config);
  const flagTables = Object.fromEntries(Object.entries(tables).map(([name, table]) => [name, given(table)]));
  return loadConfig(configSchema, {
    file,
    environment: process.env,
    flags: { ...flagTables, log: given({ level: flags.logLevel }) },
  });
}

function securityOf({ ca, cert, key }: ClusterFlags): Readonly<Record<string, unknown>> {
  return { 'ca-path': ca, 'cert-path': cert, 'key-path': key };
}

function sqlTable(flags: SqlFlags): Readonly<Record<string, unknown>> {
  const { host, sqlPort, statusPort, dataDir, labels, memory, init, secureFilePriv, stores, gateways } = flags;
  return {
    host,
    'sql-port': sqlPort,
    'status-port': statusPort,
    'data-dir': dataDir,
    labels,
    memory,
    init,
    'secure-file-priv': secureFilePriv,
    'strict-compatibility': flags.strictCompatibility,
    stores,
    gateways,
  };
}

function listenerTable({ addr, advertiseAddr, statusPort, dataDir }: ClusterFlags): Readonly<Record<string, unknown>> {
  return { addr, 'advertise-addr': advertiseAddr, 'status-port': statusPort, 'data-dir': dataDir };
}

/** Of the executable. */
let compiler: Compiler | undefined;

async function run(load: () => Promise<OpenRole>, flags: CommonFlags, tables: Tables): Promise<void> {
  await orExplain(async () => {
    const config = configOf(flags, tables);
    const endsWithInput = flags.endWithInput === true;
    await runRole(await load(), config, { json: flags.json === true, endsWithInput, compiler });
  });
}

/** What fails is told in a sentence, and ends the process. */
async function orExplain(action: () => Promise<void>): Promise<void> {
  try {
    await action();
  } catch (error) {
    process.stderr.write(`shoal: ${explainStartError(error)}\n`);
    process.exit(1);
  }
}

const HELPER_HELP = 'heavy queries in a process of their own: auto or off (default: auto)';

const STRICT_HELP = 'refuse statements that have no effect or that a MySQL replica cannot follow (default: warn)';

const FILES_FLAG = '--secure-file-priv <dir>';
const FILES_HELP =
  'files of INTO OUTFILE, LOAD DATA and LOAD_FILE(): a folder, "" for any, NULL for none (default: NULL)';

const program = new Command('shoal')
  .description('A distributed SQL database that speaks MySQL')
  .version(version)
  .showHelpAfterError();

/** A command with the options that all roles have. */
function role(name: string, description: string, defaults: { readonly dataDir: string; readonly statusPort: number }) {
  return program
    .command(name)
    .description(description)
    .option('--data-dir <dir>', `where its files live (default: ${defaults.dataDir})`)
    .option(
      '--status-port <port>',
      `metrics and health over HTTP, 0 for a free port (default: ${defaults.statusPort})`,
      parsePort,
    )
    .option('--config <file>', 'TOML file with all settings')
    .option('--log-level <level>', 'trace, debug, info, warn, error, fatal or silent (default: warn)')
    .option('--json', 'print one JSON line per listening role and {"ready":true}')
    .addOption(new Option('--end-with-input', 'end when standard input does').hideHelp());
}

function withSecurity(command: Command): Command {
  return command
    .option('--ca <file>', 'mutual TLS in the cluster: the authority, PEM')
    .option('--cert <file>', 'mutual TLS in the cluster: the certificate of this process, PEM')
    .option('--key <file>', 'mutual TLS in the cluster: its private key, PEM');
}

role('start', 'run an embedded durable cluster in this process', { dataDir: 'shoal-data', statusPort: 10_080 })
  .option('--sql-port <port>', 'MySQL protocol, 0 for a free port (default: 4000)', parsePort)
  .option('--host <address>', 'address to listen on (default: 127.0.0.1)')
  .option('--helper <mode>', HELPER_HELP)
  .option(FILES_FLAG, FILES_HELP)
  .option('--strict-compatibility', STRICT_HELP)
  .option('--memory', 'keep everything in memory until the process ends; without a binary log unless --binlog on')
  .option('--init <file>', 'SQL that a server without databases begins with')
  .option('--binlog <mode>', 'the binary log for replicas and CDC tools: on or off (default: on)')
  .option('--stores <count>', 'processes that hold the data, for a machine with many cores (default: 1)', parseCount)
  .option(
    '--gateways <count>',
    'with several stores: MySQL on so many ports from --sql-port on (default: 1)',
    parseCount,
  )
  .action(async (flags: SqlFlags) => {
    const tables = {
      server: sqlTable(flags),
      helper: { mode: flags.helper },
      binlog: { mode: flags.binlog ?? (flags.memory === true ? 'off' : undefined) },
    };
    let isOne = true;
    await orExplain(async () => {
      const config = configOf(flags, tables);
      const { storesOf } = await import('./several-stores/store-count.ts');
      const stores = await storesOf(config);
      isOne = stores === 1;
      if (isOne) return;
      const { runSeveralStores } = await import('./several-stores/run.ts');
      await runSeveralStores(config, { stores, ...flags });
    });
    if (isOne) await run(async () => (await import('./embedded.ts')).openEmbeddedCluster, flags, tables);
  });

withSecurity(role('pd', 'run the placement driver of a cluster', { dataDir: 'shoal-pd', statusPort: 2378 }))
  .option('--addr <host:port>', 'where to serve gRPC (default: 127.0.0.1:2379)')
  .option('--advertise-addr <host:port>', 'how others reach it (default: --addr)')
  .option('--name <name>', 'what it is called among several (default: pd)')
  .option('--initial-cluster <name=host:port,…>', 'those who begin a cluster together, this one among them')
  .option('--join <host:port,…>', 'placement drivers of a cluster that this one joins')
  .option('--recover-from <host:port,…>', 'when most placement drivers are lost for good: all stores of the cluster')
  .action((flags: ClusterFlags) =>
    run(async () => (await import('./roles/pd.ts')).openPdRole, flags, {
      pd: {
        ...listenerTable(flags),
        name: flags.name,
        'initial-cluster': flags.initialCluster,
        join: flags.join,
        'recover-from': flags.recoverFrom,
      },
      security: securityOf(flags),
    }),
  );

withSecurity(role('store', 'run a store of a cluster', { dataDir: 'shoal-store', statusPort: 20_180 }))
  .option('--pd <host:port,…>', 'the placement drivers (default: 127.0.0.1:2379)')
  .option('--addr <host:port>', 'where to serve gRPC (default: 127.0.0.1:20160)')
  .option('--advertise-addr <host:port>', 'how others reach it (default: --addr)')
  .option('--labels <key=value,…>', 'where it stands, e.g. zone=z1,host=h1')
  .action((flags: ClusterFlags) =>
    run(async () => (await import('./roles/store.ts')).openStoreRole, flags, {
      pd: { endpoints: flags.pd },
      store: { ...listenerTable(flags), labels: flags.labels },
      security: securityOf(flags),
    }),
  );

withSecurity(role('sql', 'run a MySQL gateway on a cluster', { dataDir: 'shoal-data', statusPort: 10_080 }))
  .option('--pd <host:port,…>', 'the placement drivers (default: 127.0.0.1:2379)')
  .option('--sql-port <port>', 'MySQL protocol, 0 for a free port (default: 4000)', parsePort)
  .option('--host <address>', 'address to listen on (default: 127.0.0.1)')
  .option('--helper <mode>', HELPER_HELP)
  .option(FILES_FLAG, FILES_HELP)
  .option('--strict-compatibility', STRICT_HELP)
  .option('--labels <key=value,…>', "where it stands; the zone is for tidb_replica_read = 'closest-replicas'")
  .action((flags: SqlFlags & ClusterFlags) =>
    run(async () => (await import('./roles/sql.ts')).openSqlRole, flags, {
      pd: { endpoints: flags.pd },
      server: sqlTable(flags),
      helper: { mode: flags.helper },
      security: securityOf(flags),
    }),
  );

withSecurity(role('binlog', 'write the binary log of a cluster', { dataDir: 'shoal-binlog', statusPort: 20_190 }))
  .option('--pd <host:port,…>', 'the placement drivers (default: 127.0.0.1:2379)')
  .option('--addr <host:port>', 'where to serve gRPC (default: 127.0.0.1:20170)')
  .option('--advertise-addr <host:port>', 'how others reach it (default: --addr)')
  .action((flags: ClusterFlags) =>
    run(async () => (await import('./roles/binlog.ts')).openBinlogRole, flags, {
      pd: { endpoints: flags.pd },
      binlog: listenerTable(flags),
      security: securityOf(flags),
    }),
  );

withSecurity(role('columnar', 'hold columnar copies of a cluster', { dataDir: 'shoal-columnar', statusPort: 20_191 }))
  .option('--pd <host:port,…>', 'the placement drivers (default: 127.0.0.1:2379)')
  .option('--addr <host:port>', 'where to serve gRPC (default: 127.0.0.1:20150)')
  .option('--advertise-addr <host:port>', 'how others reach it (default: --addr)')
  .action((flags: ClusterFlags) =>
    run(async () => (await import('./roles/columnar.ts')).openColumnarRole, flags, {
      pd: { endpoints: flags.pd },
      columnar: listenerTable(flags),
      security: securityOf(flags),
    }),
  );

const ctl = withSecurity(
  program.command('ctl').description('look after a cluster: ask its placement driver, and tell it'),
)
  .option('--pd <host:port,…>', 'the placement drivers (default: 127.0.0.1:2379)')
  .option('--config <file>', 'TOML file with all settings')
  .option('--json', 'print the answer as JSON');
const ctlConfig = (flags: ClusterFlags): Config =>
  configOf(flags, { pd: { endpoints: flags.pd }, security: securityOf(flags) });
addCtlCommands(
  ctl,
  async (question) => {
    const flags = ctl.opts<ClusterFlags>();
    await orExplain(async () => {
      const { askDriver } = await import('./ctl/ask-driver.ts');
      await askDriver(ctlConfig(flags), question, flags.json === true);
    });
  },
  async (storeIds, isAgreed) => {
    const flags = ctl.opts<ClusterFlags>();
    await orExplain(async () => {
      const { recoverRegions } = await import('./ctl/ask-driver.ts');
      await recoverRegions(ctlConfig(flags), { storeIds, isAgreed, isJson: flags.json === true });
    });
  },
);

program
  .command('playground')
  .description('run a whole cluster on this machine, each role in a process of its own')
  .option('--pd <count>', 'placement drivers (default: 3)', parseCount)
  .option('--store <count>', 'stores (default: 3)', parseCount)
  .option('--sql <count>', 'MySQL gateways (default: 2)', parseCount)
  .option('--binlog <count>', 'processes that write the binary log (default: 1)', parseCount)
  .option(
    '--columnar <count>',
    'nodes that hold the columnar copies; without any each gateway does (default: 0)',
    parseCount,
  )
  .option('--labels <key=a/b/…>', 'where stores stand; they take the values in turn: region=us/eu/eu')
  .option('--data-dir <dir>', 'where the files of all of them live', 'shoal-playground')
  .option('--base-port <port>', 'MySQL here, everything else on the next 99 ports', parsePort, 4000)
  .option('--config <file>', 'TOML file with settings for all of them')
  .option('--log-level <level>', 'trace, debug, info, warn, error, fatal or silent (default: warn)')
  .option('--json', 'print one JSON line per process and {"ready":true}')
  .action(async (flags: PlaygroundFlags) => {
    const { Playground } = await import('./playground/playground.ts');
    await orExplain(() => new Playground(flags).run());
  });

addBackupCommands(program, parsePort);

interface ShellFlags extends LoginFlags {
  readonly execute?: string;
  readonly table?: boolean;
}

withLoginFlags(program.command('shell'), parsePort)
  .description('type or pipe statements to a MySQL server')
  .argument('[database]', 'selected at the start')
  .option('-e, --execute <statements>', 'run these and end')
  .option('-t, --table', 'tables also where no terminal is')
  .action(async (database: string | undefined, { execute, table, ...login }: ShellFlags) => {
    const { runShell } = await import('./shell/shell.ts');
    process.exitCode = await runShell({ ...login, database, execute, table: table === true });
  });

program.addHelpText(
  'after',
  `
In a minute:
  shoal start                      a server on 127.0.0.1:4000, its data in shoal-data/
  shoal shell                      talk to it; any MySQL client does, too
  shoal start --memory --init a.sql    for tests: begins with a.sql, keeps nothing
  shoal playground                 a cluster of processes on this machine
  shoal backup DIRECTORY --log     a copy of everything, and the log from then on`,
);

export async function runCommand(given?: Compiler): Promise<void> {
  compiler = given;
  await program.parseAsync();
}
