/** Fetches and starts real MariaDB servers. Each version is the package of one Debian release, unpacked with its libraries. */

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { homedir, tmpdir, userInfo } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { freePorts } from './free-ports.ts';
import { acceptsConnections } from './mysql-server.ts';

/** The options are those of Debian's configuration file that change what statements do. */
const RELEASES = {
  '10.11': { suite: 'bookworm', options: ['--character-set-server=utf8mb4', '--collation-server=utf8mb4_general_ci'] },
  '11.8': { suite: 'trixie', options: [] },
} as const;
export type MariaDbVersion = keyof typeof RELEASES;

const START_TIMEOUT_MS = 4 * 60 * 1000;
const POLL_INTERVAL_MS = 100;

/** A private apt downloads the packages. The programs are then wrapped, so that they run with the libraries of their release. */
const UNPACK = `set -e; folder=$1; suite=$2
[ ! -e "$folder/.installed" ] || exit 0
rm -rf "$folder"; mkdir -p "$folder"/apt/{lists,archives}/partial; cd "$folder"; touch apt/status
echo "deb [signed-by=/usr/share/keyrings/debian-archive-keyring.gpg] http://deb.debian.org/debian $suite main" >apt/sources.list
apt() {
  apt-get -qq -o Dir::Etc::sourcelist="$folder/apt/sources.list" -o Dir::Etc::sourceparts=- -o Dir::Cache="$folder/apt" \\
    -o Dir::State::Lists="$folder/apt/lists" -o Dir::State::status="$folder/apt/status" -o APT::Sandbox::User="$(id -un)" "$@"
}
apt update
apt install --yes --download-only --no-install-recommends mariadb-server-core mariadb-client-core
for file in apt/archives/*.deb; do dpkg-deb -x "$file" .; done
loader=$(find "$folder" -type f -name 'ld-linux*.so.*' | head -n 1)
libraries=$(dirname "$loader"):$(echo "$folder"/usr/lib/*-linux-gnu)
for program in usr/sbin/mariadbd usr/bin/my_print_defaults usr/bin/resolveip; do
  mv $program $program.real
  printf '#!/bin/sh\\nexec "%s" --library-path "%s" "$0.real" "$@"\\n' "$loader" "$libraries" >$program
  chmod +x $program
done
rm -rf apt; touch .installed`;

export interface MariaDbServer {
  /** A port of 127.0.0.1. The account is `root`, without a password. */
  readonly port: number;
  /** Kills the server and starts it again on the same data. */
  restart(): Promise<void>;
  /** Stops the server and deletes its data. */
  stop(): Promise<void>;
}

/** Returns the server's base directory. */
function installation(version: MariaDbVersion): string {
  const folder = join(process.env['CLIENTS_CACHE'] ?? join(homedir(), '.cache', 'shoal-clients'), `mariadb-${version}`);
  if (!existsSync(join(folder, '.installed'))) {
    mkdirSync(dirname(folder), { recursive: true });
    const command = [`${folder}.lock`, 'bash', '-c', UNPACK, 'unpack', folder, RELEASES[version].suite];
    if (spawnSync('flock', command, { stdio: ['ignore', 'ignore', 'inherit'] }).status !== 0)
      throw new Error(`could not fetch MariaDB ${version} from Debian`);
  }
  return join(folder, 'usr');
}

/** Starts a new, empty server. `options` are passed to mariadbd. */
export async function startMariaDb(version: MariaDbVersion, options: readonly string[]): Promise<MariaDbServer> {
  const base = installation(version);
  const folder = mkdtempSync(join(tmpdir(), 'shoal-mariadb-'));
  const files = [`--basedir=${base}`, `--datadir=${join(folder, 'data')}`, '--innodb-log-file-size=16M'];
  const common = ['--no-defaults', ...files, `--user=${userInfo().username}`];
  const accounts = ['--auth-root-authentication-method=normal', '--skip-test-db'];
  const made = spawnSync(join(base, 'bin', 'mariadb-install-db'), [...common, ...accounts]);
  if (made.status !== 0) throw new Error(`mariadb-install-db failed: ${made.error ?? String(made.stderr).slice(-500)}`);
  const [port = 0] = await freePorts(1);
  const network = [`--port=${port}`, '--bind-address=127.0.0.1', `--socket=${join(folder, 'socket')}`];
  const args = [...common, ...network, ...RELEASES[version].options, ...options];
  const launch = async (): Promise<() => Promise<void>> => {
    const child = spawn(join(base, 'sbin', 'mariadbd'), args, { stdio: 'ignore' });
    const exited = once(child, 'exit');
    const kill = async (): Promise<void> => {
      child.kill('SIGKILL');
      await exited;
    };
    const deadlineMs = performance.now() + START_TIMEOUT_MS;
    while (!(await acceptsConnections(`mysql://root@127.0.0.1:${port}`))) {
      if (child.exitCode !== null || performance.now() > deadlineMs) {
        await kill();
        throw new Error(`MariaDB ${version} did not start on port ${port}`);
      }
      await delay(POLL_INTERVAL_MS);
    }
    return kill;
  };
  let kill = await launch();
  return {
    port,
    restart: async () => {
      await kill();
      kill = await launch();
    },
    stop: async () => {
      await kill();
      rmSync(folder, { recursive: true, force: true });
    },
  };
}
