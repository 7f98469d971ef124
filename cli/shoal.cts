#!/usr/bin/env node
/**
 * The `shoal` executable. CommonJS, because libuv reads UV_THREADPOOL_SIZE at the first use of its thread pool and the
 * loader of ES modules uses it before their code runs: log syncs and the engine's writes and scans must not queue behind
 * each other in the default four threads.
 */

const { setFlagsFromString } = process.getBuiltinModule('node:v8');

// A statement runs through a thousand functions, none of which is hot by itself: V8 compiles them after a quarter of the
// work that it waits for by default, and the server is at its full speed so much earlier. Stores and placement drivers have
// few hot paths; there it would compile all that a split or an election runs through, on the cores that readers need.
if (!['store', 'pd'].includes(process.argv[2] ?? '')) {
  // Later versions have a compiler in between, and complain of the flag.
  if (process.versions.node.startsWith('20.')) setFlagsFromString('--interrupt-budget=16384');
  // Most of them are short, and call the next: compiled in one piece they take a tenth less.
  setFlagsFromString('--max-inlined-bytecode-size=800');
  setFlagsFromString('--max-inlined-bytecode-size-cumulative=2500');
}

// Where little is allocated V8 lets its heap grow by a tenth only, and then marks all of it again and again, which shows in
// everybody's slowest answers. Near the heap's limit it takes smaller steps all the same.
if (process.argv[2] !== 'pd') setFlagsFromString('--heap-growing-percent=200');

// After one large statement V8 would make the objects of all later ones among the old ones, where they keep alive what they refer to.
setFlagsFromString('--no-allocation-site-pretenuring');

// What no statement has needed for two collections of the heap would go, and all compiled code that knows of it.
setFlagsFromString('--retain-maps-for-n-gc=1000');
setFlagsFromString('--no-flush-bytecode');

process.env['UV_THREADPOOL_SIZE'] ??= '8';
// What goes wrong is told by whoever asked, not by the library in passing.
process.env['GRPC_VERBOSITY'] ??= 'NONE';

interface Program {
  runCommand(): Promise<void>;
}

// Made by the build, from cli/main.ts.
const { runCommand } = require('../program/main.js') as Program;
runCommand().catch((error: unknown) => {
  process.stderr.write(`shoal: ${String(error)}\n`);
  process.exitCode = 1;
});
