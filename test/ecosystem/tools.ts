/**
 * Installs the dependencies of third-party programs with the usual package managers, into a directory outside the
 * repository.
 */

import { execFile, spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { condaFolder } from '../support/conda.ts';
import { installCommand } from '../support/debian.ts';

const PREPARE_TIMEOUT_MS = 4 * 60 * 1000;
const MAX_OUTPUT_BYTES = 64 * 1024 * 1024;

const run = promisify(execFile);

export interface Needs {
  /** Programs that must be there. */
  readonly tools: readonly string[];
  /** Debian packages that are installed where they are missing. */
  readonly debian?: readonly string[];
  /** Shell commands that fetch and build, run in the cache folder; once, as long as they and the sources stay as they are. */
  readonly prepare: readonly string[];
}

/** Installs the missing Debian packages. Returns an error message if that fails. */
async function installPackages(programs: readonly Needs[], cache: string): Promise<string | undefined> {
  const wanted = new Set(programs.flatMap((program) => program.debian ?? []));
  const lacks = [...wanted].filter((name) => spawnSync('dpkg', ['-s', name]).status !== 0);
  if (lacks.length === 0) return undefined;
  return shell(installCommand(lacks), cache);
}

/** Prepares a program. Returns what is missing, or undefined if it is ready. */
async function prepare(program: Needs, packages: string | undefined, cache: string): Promise<string | undefined> {
  const tool = program.tools.find((name) => spawnSync('which', [name]).status !== 0);
  if (tool !== undefined) return `${tool} is not installed${packages === undefined ? '' : `: ${packages}`}`;
  for (const command of program.prepare) {
    const failure = await shell(command, cache);
    if (failure !== undefined) return failure;
  }
  return undefined;
}

/** Prepares the programs one after another, so that earlier ones can run while later ones are being prepared. */
export function prepareAll(programs: readonly Needs[], cache: string): readonly Promise<string | undefined>[] {
  const packages = installPackages(programs, cache);
  let before: Promise<unknown> = Promise.resolve();
  return programs.map((program) => {
    const needed = program.debian === undefined ? Promise.resolve(undefined) : packages;
    const ready = before.then(async () => prepare(program, await needed, cache));
    before = ready;
    return ready;
  });
}

/** Runs a command in the cache directory. Returns the end of its output if it fails. */
async function shell(command: string, cache: string): Promise<string | undefined> {
  try {
    await run('bash', ['-c', command], { cwd: cache, timeout: PREPARE_TIMEOUT_MS, maxBuffer: MAX_OUTPUT_BYTES });
    return undefined;
  } catch (error) {
    return error instanceof Error ? error.message.slice(-1500) : String(error);
  }
}

/** Returns a function that locates programs: on the path if all are there, otherwise in conda-forge's packages. */
export function fromConda(packages: readonly string[], programs: readonly string[]): (program: string) => string {
  if (programs.every((name) => spawnSync('which', [name]).status === 0)) return (program) => program;
  const folder = condaFolder(packages);
  return (program) => join(folder, 'bin', program);
}
