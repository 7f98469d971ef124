/** Helpers for the dump tests: connections to the servers, and wrappers for the dump and load programs. */

import { spawnSync } from 'node:child_process';
import mysql, { type Connection } from 'mysql2/promise';
import { installCommand } from '../../support/debian.ts';
import { mySqlProgram } from '../../support/mysql-server.ts';

const TIMEOUT_MS = 300_000;
const MAX_OUTPUT_BYTES = 256 * 1024 * 1024;

/** For servers other than MySQL's newest. */
export const FOR_MYSQL = ['--set-gtid-purged=OFF', '--column-statistics=0'];

export interface Server {
  readonly name: string;
  readonly port: number;
  readonly connection: Connection;
}

export async function connect(name: string, port: number): Promise<Server> {
  const options = { host: '127.0.0.1', port, user: 'root', multipleStatements: true, charset: 'utf8mb4' };
  return { name, port, connection: await mysql.createConnection(options) };
}

/** Returns the command for a program, from the unpacked MySQL or from the system. */
function commandOf(program: string): string {
  return /^(mariadb|my(dumper|loader)$)/.test(program) ? program : mySqlProgram(program);
}

/** Returns the program's output. Throws with its error output if it fails. */
export function run(program: string, { port }: Server, args: readonly string[], input?: Buffer): Buffer {
  const defaults = /^my(dumper|loader)$/.test(program) ? [] : ['--no-defaults'];
  const server = [...defaults, '--host=127.0.0.1', `--port=${port}`, '--user=root'];
  const { status, stdout, stderr } = spawnSync(commandOf(program), [...server, ...args], {
    input,
    timeout: TIMEOUT_MS,
    maxBuffer: MAX_OUTPUT_BYTES,
  });
  if (status !== 0) throw new Error(`${program} ended with ${status}: ${stderr.toString('latin1').slice(-600)}`);
  return stdout;
}

/** Installs the Debian package if the program is missing. Returns an error message if that fails. */
export function install(program: string, debianPackage: string): string | undefined {
  if (spawnSync('which', [program]).status === 0) return undefined;
  const { status } = spawnSync('sh', ['-c', installCommand([debianPackage])]);
  return status === 0 ? undefined : `Debian's ${debianPackage} is not installed`;
}
