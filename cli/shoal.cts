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

/**
 * The memory budget allows for a young generation of 48 MiB, as in Node 20 and 22. Later versions take up to four times
 * that, and a running process cannot change it. A server therefore replaces itself with one that has the flag.
 */
function limitYoungGeneration(): void {
  const { argv, env, execArgv, execPath, versions } = process;
  const { execve } = process as { execve?: (file: string, args: string[], variables: typeof env) => void };
  const isNewNode = Number.parseInt(versions.node, 10) > 22 && !('bun' in versions || 'deno' in versions);
  // The call would close an IPC channel or a debugger's connection, and the permission model may forbid it.
  const flags = `${env['NODE_OPTIONS'] ?? ''} ${execArgv.join(' ')}`;
  const isPossible =
    process.platform !== 'win32' && process.send === undefined && !/--inspect|--permission/.test(flags);
  if (isServer && isNewNode && isPossible && require.main === module && !/semi[-_]space/.test(flags))
    execve?.(execPath, [execPath, ...execArgv, '--max-semi-space-size=16', ...argv.slice(1)], env);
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

limitYoungGeneration();
hideArguments();

// The build bundles cli/main.ts into this file.
const { runCommand } = require('../program/main.js') as { runCommand(): Promise<void> };
runCommand().catch((error: unknown) => {
  process.stderr.write(`shoal: ${String(error)}\n`);
  process.exitCode = 1;
});
