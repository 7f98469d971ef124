/** Runs one role of Shoal as a child process and waits for its `{"ready":true}` line. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { text } from 'node:stream/consumers';
import { insecureEnvironment } from './cluster-access.ts';
import { serverLog } from './internal-errors.ts';

export interface RoleLine {
  readonly role?: string;
  readonly host?: string;
  readonly port?: number;
  readonly ready?: boolean;
}

export interface RoleProcess {
  readonly child: ChildProcess;
  /** What listens, by role. */
  readonly roles: ReadonlyMap<string, RoleLine>;
  readonly isRunning: boolean;
  /** Sends a signal that ends the process and waits for the end. */
  end(signal: NodeJS.Signals): Promise<void>;
}

export interface RoleOptions {
  /** Words in front of the command, e.g. `ip netns exec NAME`. */
  readonly wrapper?: readonly string[] | undefined;
  /** Arguments of node itself, e.g. a profiler. */
  readonly nodeArguments?: readonly string[] | undefined;
  /** Settings as variables, e.g. SHOAL_STORE_REGION_SPLIT_MB. */
  readonly environment?: Readonly<Record<string, string>> | undefined;
  /** The checkout that it runs from, built; undefined for this one. */
  readonly checkout?: string | undefined;
  /** Otherwise a node or a separate role runs without TLS. Local nodes have it in any case. */
  readonly isSecure?: boolean | undefined;
  /** The process is expected to refuse to start. Its standard error then becomes a part of the rejection. */
  readonly capturesErrors?: boolean | undefined;
}

const thisCheckout = join(import.meta.dirname, '..', '..', '..');

async function readUntilReady(child: ChildProcess): Promise<Map<string, RoleLine>> {
  const roles = new Map<string, RoleLine>();
  const errors = child.stderr === null ? '' : text(child.stderr);
  const output = child.stdout;
  if (output === null) throw new Error('the process has no standard output');
  for await (const line of createInterface({ input: output })) {
    if (!line.startsWith('{')) continue;
    const message = JSON.parse(line) as RoleLine;
    if (message.ready === true) {
      output.resume();
      return roles;
    }
    if (message.role !== undefined) roles.set(message.role, message);
  }
  throw new Error(`the process ended before it was ready\n${await errors}`.trim());
}

function spawnCommand(command: string, args: readonly string[], options: RoleOptions): ChildProcess {
  const imitatesTikv =
    options.environment?.['TEST_IMITATES_TIKV'] === 'on' && (command === 'pd' || command === 'store');
  const words = [
    ...(options.wrapper ?? []),
    process.execPath,
    // As `npm start` has it.
    '--v8-pool-size=0',
    ...(options.nodeArguments ?? []),
    join(options.checkout ?? thisCheckout, 'dist', imitatesTikv ? 'test/tikv/imitation/main.js' : 'cli/shoal.cjs'),
    command,
    '--json',
    ...args,
  ];
  // A server refuses SHOAL_ variables that it does not know.
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('SHOAL_TEST_'));
  const isOpen = options.isSecure !== true && (command !== 'start' || args.includes('--addr'));
  const env = {
    ...Object.fromEntries(inherited),
    ...(isOpen && insecureEnvironment(options.checkout)),
    ...options.environment,
  };
  const errors = options.capturesErrors === true ? 'pipe' : serverLog();
  return spawn(words[0] ?? '', words.slice(1), { stdio: ['ignore', 'pipe', errors], env });
}

/** Runs `shoal ctl token` for the member that has this data directory. */
export async function createToken(directory: string, options: RoleOptions = {}): Promise<string> {
  const child = spawnCommand('ctl', ['--data-dir', directory, 'token'], options);
  for await (const line of createInterface({ input: child.stdout! })) {
    // A preloaded module may keep it running.
    child.kill();
    return JSON.parse(line) as string;
  }
  throw new Error(`shoal ctl token failed for ${directory}`);
}

/** Starts `shoal COMMAND --json ARGUMENTS…`. Rejects when it ends before it is ready. */
export async function startRole(
  command: string,
  args: readonly string[],
  options: RoleOptions = {},
): Promise<RoleProcess> {
  const child = spawnCommand(command, args, options);
  return roleProcessOf(child, await readUntilReady(child));
}

export function roleProcessOf(child: ChildProcess, roles: ReadonlyMap<string, RoleLine>): RoleProcess {
  const isRunning = (): boolean => child.exitCode === null && child.signalCode === null;
  return {
    child,
    roles,
    get isRunning() {
      return isRunning();
    },
    end: async (signal) => {
      if (!isRunning()) return;
      const exited = once(child, 'exit');
      child.kill(signal);
      await exited;
    },
  };
}
