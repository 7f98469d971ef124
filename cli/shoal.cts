#!/usr/bin/env node
/**
 * The `shoal` executable. CommonJS, because libuv reads UV_THREADPOOL_SIZE at the first use of its thread pool and the
 * loader of ES modules uses it before their code runs: log syncs and the engine's writes and scans must not queue behind
 * each other in the default four threads.
 */

import type { Bytecode } from './bytecode.cts';
import type { V8Flags } from './v8-flags.cts';

const { loadProgram } = require('./bytecode.cjs') as Bytecode;
const { setV8Flags, setQuickCompiling } = require('./v8-flags.cjs') as V8Flags;

setV8Flags(process.argv[2] ?? '');

process.env['UV_THREADPOOL_SIZE'] ??= '8';
// What goes wrong is told by whoever asked, not by the library in passing.
process.env['GRPC_VERBOSITY'] ??= 'NONE';

interface Program {
  runCommand(compiler: Pick<V8Flags, 'setQuickCompiling'>): Promise<void>;
}

// Made by the build, from cli/main.ts.
const { runCommand } = loadProgram('main.js') as Program;
runCommand({ setQuickCompiling }).catch((error: unknown) => {
  process.stderr.write(`shoal: ${String(error)}\n`);
  process.exitCode = 1;
});
