/** Compiles the files of the program that it is given, under the flags of a server: so it is a process of its own. */
require('../dist/cli/v8-flags.cjs').setV8Flags('start');
require('../dist/cli/bytecode.cjs').writeBytecode(process.argv.slice(2));
