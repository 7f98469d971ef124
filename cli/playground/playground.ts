/**
 * `shoal playground`: runs a whole cluster on this machine, with one process for each node. A process that exits is not
 * restarted. The playground prints the command to restart it, and the other processes keep running.
 */

import { existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { ConfigError } from '../../base/index.ts';
import { untilStopped } from '../run-role.ts';
import { flagsFor, prepareCertificates } from './certificates.ts';
import {
  HOST,
  layOut,
  mostOf,
  nameOf,
  type PlannedProcess,
  type PlaygroundRole,
  PORTS,
  ROLES,
  type RoleCounts,
} from './layout.ts';
import type { Part } from './part.ts';
import { ProcessGroup } from './process-group.ts';

export interface PlaygroundFlags {
  readonly pd?: number;
  readonly store?: number;
  readonly sql?: number;
  readonly binlog?: number;
  readonly columnar?: number;
  readonly labels?: string;
  readonly tls?: boolean;
  readonly dataDir: string;
  readonly basePort: number;
  readonly config?: string;
  readonly logLevel?: string;
  readonly json?: boolean;
}

const DEFAULT_COUNTS: Readonly<Record<PlaygroundRole, number>> = { pd: 3, store: 3, columnar: 0, sql: 2, binlog: 1 };
const LEAST: Readonly<Record<PlaygroundRole, number>> = { pd: 1, store: 1, columnar: 0, sql: 0, binlog: 0 };
/** The maximum number of binlog nodes when there are columnar nodes, which share their port range. */
const MAX_BINLOG_WITH_COLUMNAR = 5;
const MAX_PORT = 65_535;

/** Returns how many processes of a role have a data directory from an earlier run. */
function formerCount(directory: string, role: PlaygroundRole): number {
  let count = 0;
  while (existsSync(join(directory, nameOf(role, count + 1)))) count++;
  return count;
}

/**
 * Returns the number of processes for a role. Stores and PD members default to the count of the earlier run, and fewer
 * would lose data. Throws ConfigError for an invalid count.
 */
function countOf(role: PlaygroundRole, given: number | undefined, directory: string): number {
  const former = formerCount(directory, role);
  const holdsData = role === 'store' || role === 'pd';
  const count = given ?? (holdsData && former > 0 ? former : DEFAULT_COUNTS[role]);
  if (count < LEAST[role] || count > mostOf(role)) {
    throw new ConfigError(`--${role} ${count}: the count must be from ${LEAST[role]} to ${mostOf(role)}`);
  }
  if (holdsData && count < former) {
    throw new ConfigError(
      `--${role} ${count}: ${directory} holds the data of ${former} ${role} processes; start at least as many, or choose another --data-dir`,
    );
  }
  return count;
}

function plan({ dataDir, basePort, ...flags }: PlaygroundFlags): readonly PlannedProcess[] {
  if (basePort === 0 || basePort + PORTS - 1 > MAX_PORT) {
    throw new ConfigError(
      `--base-port ${basePort}: a playground needs ${PORTS} consecutive ports between 1 and ${MAX_PORT}`,
    );
  }
  const countsOf = (role: PlaygroundRole): number => countOf(role, flags[role], dataDir);
  const counts = Object.fromEntries(ROLES.map((role) => [role, countsOf(role)])) as RoleCounts;
  if (counts.columnar > 0 && counts.binlog > MAX_BINLOG_WITH_COLUMNAR) {
    throw new ConfigError(
      `--binlog ${counts.binlog}: at most ${MAX_BINLOG_WITH_COLUMNAR} binlog nodes are possible in a playground with columnar nodes`,
    );
  }
  return layOut({
    counts,
    directory: dataDir,
    basePort,
    labels: flags.labels,
    tlsFlags: flags.tls === true ? flagsFor(dataDir, 'node') : [],
    formerPdCount: formerCount(dataDir, 'pd'),
  });
}

function commandOf({ words }: PlannedProcess): string {
  return ['shoal', ...words].map((word) => (/^[\w./:,=-]+$/.test(word) ? word : `'${word}'`)).join(' ');
}

function say(text: string): void {
  process.stderr.write(`[playground] ${text}\n`);
}

function announce(parts: readonly Part[], { dataDir, json, tls }: PlaygroundFlags): void {
  if (json === true) {
    const lines: object[] = parts.map(({ plan: { role, name, port, statusPort, directory }, pid }) => ({
      role,
      host: HOST,
      port,
      pid,
      name,
      statusPort,
      dataDir: directory,
    }));
    lines.push({ ready: true });
    process.stdout.write(lines.map((line) => `${JSON.stringify(line)}\n`).join(''));
    return;
  }
  const rows = parts.map(({ plan: { role, name, port, statusPort }, pid }) => {
    const address = role === 'sql' ? `mysql://root@${HOST}:${port}` : `${HOST}:${port}`;
    return `  ${name.padEnd(12)}${address.padEnd(30)}http://${HOST}:${statusPort}  process ${pid}\n`;
  });
  if (tls === true) rows.push(`Mutual TLS is on. \`shoal ctl\` needs: ${flagsFor(dataDir, 'client').join(' ')}\n`);
  process.stdout.write(`The cluster is ready; its data is in ${dataDir}/\n${rows.join('')}Press Ctrl+C to stop it.\n`);
}

export class Playground {
  readonly #flags: PlaygroundFlags;
  readonly #group: ProcessGroup;
  #isReady = false;
  readonly #nothingLeft: Promise<string>;
  #allEnded: (reason: string) => void = () => undefined;

  constructor(flags: PlaygroundFlags) {
    this.#flags = flags;
    const { config, logLevel } = flags;
    const common = [
      ...(config === undefined ? [] : ['--config', config]),
      ...(logLevel === undefined ? [] : ['--log-level', logLevel]),
    ];
    this.#group = new ProcessGroup({ common, onEnd: (plan, ending) => this.#ended(plan, ending) });
    this.#nothingLeft = new Promise((resolve) => {
      this.#allEnded = resolve;
    });
  }

  /** Runs until it is stopped or every process has exited. Rejects with ConfigError if the flags are invalid. */
  async run(): Promise<void> {
    const planned = plan(this.#flags);
    mkdirSync(this.#flags.dataDir, { recursive: true });
    if (this.#flags.tls === true) await prepareCertificates(this.#flags.dataDir);
    const stopped = untilStopped();
    const started = this.#start(planned);
    const outcome = await Promise.race([started, stopped]);
    if (outcome === true) {
      this.#isReady = true;
      announce(this.#group.parts, this.#flags);
      await Promise.race([stopped, this.#nothingLeft]);
    }
    await this.#group.end();
    if (outcome === false) process.exitCode = 1;
  }

  /** Starts the roles in order, and the processes of each role in parallel. Returns false if one fails to start. */
  async #start(planned: readonly PlannedProcess[]): Promise<boolean> {
    for (const role of ROLES) if (!(await this.#group.start(planned.filter((one) => one.role === role)))) return false;
    return true;
  }

  #ended(ended: PlannedProcess, ending: string): void {
    const { name } = ended;
    if (!this.#isReady) {
      say(`${name} could not start (${ending}); see its log lines above`);
      return;
    }
    say(`${name} has exited: ${ending}. To start it again: ${commandOf(ended)}`);
    if (this.#group.parts.length === 0) this.#allEnded('nothing is left');
  }
}
