#!/usr/bin/env node
/**
 * The `shoal` executable. It enlarges libuv's thread pool, so that Raft log syncs and storage engine I/O do not queue
 * for the default four threads. `base/env/io-budget.ts` divides them.
 *
 * The file is CommonJS because libuv reads UV_THREADPOOL_SIZE on first use of the pool, and the ES module loader uses
 * the pool before any module runs.
 */

process.env['UV_THREADPOOL_SIZE'] ??= '48';
// Callers report gRPC errors, so the library's own logging is turned off.
process.env['GRPC_VERBOSITY'] ??= 'NONE';

const isServer = /^(start|playground|pd|store|sql|binlog|columnar)$/.test(process.argv[2] ?? '');

/** See `base/memory/buffer-collection.ts`. */
const SMALL_BUDGET_MB = 1024;

/**
 * By default, glibc keeps hundreds of megabytes of the large buffers that were freed. With these settings it returns them,
 * at the price of page faults for wide rows.
 */
const FRUGAL_ALLOCATOR = { MALLOC_MMAP_THRESHOLD_: '32768', MALLOC_TRIM_THRESHOLD_: '1048576', MALLOC_ARENA_MAX: '2' };

/** The configuration is parsed much later, so this only looks for the budget in the flags, the variable and the file. */
function hasSmallBudget(): boolean {
  const { readFileSync, statSync } = require('node:fs') as typeof import('node:fs');
  const { totalmem } = require('node:os') as typeof import('node:os');
  const flagOf = (name: string): string | undefined =>
    new RegExp(`\\0${name}[=\\0]([^\\0]+)`).exec(process.argv.join('\0'))?.[1];
  const inFile = (path: string | undefined): string | undefined => {
    try {
      if (path === undefined || !statSync(path).isFile()) return undefined;
      return /^[\w. ]*memory-budget-mb *= *([\d_]+)/m.exec(readFileSync(path, 'utf8'))?.[1]?.replaceAll('_', '');
    } catch {
      // The server reports a file that it cannot read.
      return undefined;
    }
  };
  const setting =
    flagOf('--memory-budget-mb') ?? process.env['SHOAL_LIMITS_MEMORY_BUDGET_MB'] ?? inFile(flagOf('--config'));
  const defaultMb = (0.8 * Math.min(process.constrainedMemory() || Infinity, totalmem())) / 2 ** 20;
  return (Number(setting) || defaultMb) <= SMALL_BUDGET_MB;
}

/**
 * The memory budget allows for a young generation of 48 MiB, as in Node 20 and 22. Later versions take up to four times
 * that, and a running process cannot change it. Nor can it change the settings of its allocator. A server therefore
 * replaces itself with one that has them.
 */
function restartWithMemorySettings(): void {
  const { argv, env, execArgv, execPath, versions } = process;
  const { execve } = process as { execve?: (file: string, args: string[], variables: typeof env) => void };
  // The call would close an IPC channel or a debugger's connection, and the permission model may forbid it.
  const flags = `${env['NODE_OPTIONS'] ?? ''} ${execArgv.join(' ')}`;
  const isPossible =
    process.platform !== 'win32' && process.send === undefined && !/--inspect|--permission/.test(flags);
  if (!isServer || !isPossible || require.main !== module || 'bun' in versions || 'deno' in versions) return;
  const isNewNode = Number.parseInt(versions.node, 10) > 22;
  const addedFlags = isNewNode && !/semi[-_]space/.test(flags) ? ['--max-semi-space-size=16'] : [];
  const isFrugal = process.platform === 'linux' && !('MALLOC_MMAP_THRESHOLD_' in env) && hasSmallBudget();
  if (addedFlags.length === 0 && !isFrugal) return;
  const variables = isFrugal ? { ...FRUGAL_ALLOCATOR, ...env } : env;
  execve?.(execPath, [execPath, ...execArgv, ...addedFlags, ...argv.slice(1)], variables);
}

/**
 * Every user of the machine can read a command line. That of a client can hold a secret almost anywhere: in a flag, a URL
 * or SQL. A server keeps one that holds none, because it tells several servers apart.
 */
function hideArguments(): void {
  const [command = '', ...rest] = process.argv.slice(2);
  const mayHoldSecret =
    !isServer || rest.some((arg) => /^--[\w-]*(token|password|secret)(?!-file)|:\/\/.*[@?]/i.test(arg));
  // On Windows, the title is that of the console window.
  if (mayHoldSecret && process.platform !== 'win32' && require.main === module)
    process.title = /^[a-z]+$/.test(command) ? `shoal ${command}` : 'shoal';
}

restartWithMemorySettings();
hideArguments();

// The build bundles cli/main.ts into this file.
const { runCommand } = require('../program/main.js') as { runCommand(): Promise<void> };
runCommand().catch((error: unknown) => {
  process.stderr.write(`shoal: ${String(error)}\n`);
  process.exitCode = 1;
});
