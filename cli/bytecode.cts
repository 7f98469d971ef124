/**
 * Loads the program with the bytecode that the build has made of it (`dist/bytecode/`), which saves a start a third of its time and
 * the first statement of each kind its compiling. Bytecode fits one version of Node with one set of V8's flags: all others read the
 * program's text, and so do those that were installed from the package.
 */

const { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } = process.getBuiltinModule('node:fs');
const { join } = process.getBuiltinModule('node:path');
const { cachedDataVersionTag, setFlagsFromString } = process.getBuiltinModule('node:v8');
const { Script } = process.getBuiltinModule('node:vm');

export interface Bytecode {
  /** The exports of a file of `dist/program/`. V8's flags are set. */
  loadProgram(name: string): unknown;
  /** For processes with the flags of this one. */
  writeBytecode(names: readonly string[]): void;
}

const PROGRAM = join(__dirname, '..', 'program');

function bytecodeFolder(): string {
  return join(__dirname, '..', 'bytecode', `${process.version}-${process.arch}-${cachedDataVersionTag()}`);
}

/** V8 compiles the text where it refuses the bytecode. */
function scriptOf(name: string, cachedData?: Buffer): InstanceType<typeof Script> {
  const filename = join(PROGRAM, name);
  const text = `(function (exports, require, module, __filename, __dirname) {\n${readFileSync(filename, 'utf8')}\n})`;
  return new Script(text, { filename, lineOffset: -1, cachedData });
}

function loadProgram(first: string): unknown {
  const folder = bytecodeFolder();
  // Node has the maps of those files only that it loads itself.
  if (process.sourceMapsEnabled || !existsSync(folder)) return require(join(PROGRAM, first));
  const modules = new Map<string, { exports: unknown }>();
  const load = (name: string): unknown => {
    const known = modules.get(name);
    if (known !== undefined) return known.exports;
    const made = { exports: {} };
    const path = join(folder, name);
    const run = scriptOf(name, existsSync(path) ? readFileSync(path) : undefined).runInThisContext();
    modules.set(name, made);
    try {
      run.call(made.exports, made.exports, requireInside, made, join(PROGRAM, name), PROGRAM);
    } catch (error) {
      modules.delete(name);
      throw error;
    }
    return made.exports;
  };
  const requireInside = Object.assign((id: string) => (id.startsWith('./') ? load(id.slice(2)) : require(id)), require);
  return load(first);
}

function writeBytecode(names: readonly string[]): void {
  const folder = bytecodeFolder();
  const draft = `${folder}.${process.pid}`;
  mkdirSync(draft, { recursive: true });
  for (const name of names) {
    setFlagsFromString('--no-lazy');
    const script = scriptOf(name);
    setFlagsFromString('--lazy');
    writeFileSync(join(draft, name), script.createCachedData(), { flush: true });
  }
  renameSync(draft, folder);
}

module.exports = { loadProgram, writeBytecode } satisfies Bytecode;
