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

// The build bundles cli/main.ts into this file.
const { runCommand } = require('../program/main.js') as { runCommand(): Promise<void> };
runCommand().catch((error: unknown) => {
  process.stderr.write(`shoal: ${String(error)}\n`);
  process.exitCode = 1;
});
