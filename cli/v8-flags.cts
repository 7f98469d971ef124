/** When V8 compiles and collects in a process of the `shoal` executable. */

const { setFlagsFromString } = process.getBuiltinModule('node:v8');

export interface V8Flags {
  setV8Flags(command: string): void;
  /** For what is compiled from now on, in a process that runs statements. */
  setQuickCompiling(isQuick: boolean): void;
}

const isNode20 = process.versions.node.startsWith('20.');

/** Bytes of bytecode that are compiled into one caller, in all. */
const THOROUGH_BYTES = 2500;
const QUICK_BYTES = 250;

/**
 * A compilation reads this bound once. That on a single function must stay as it is: V8 asks twice, and ends the process if it
 * has shrunk meanwhile.
 */
function setInlining(bytes: number): void {
  setFlagsFromString(`--max-inlined-bytecode-size-cumulative=${bytes}`);
}

/** Later versions have a quick compiler of their own. */
function setQuickCompiling(isQuick: boolean): void {
  if (isNode20) setInlining(isQuick ? QUICK_BYTES : THOROUGH_BYTES);
}

function setV8Flags(command: string): void {
  // A statement runs through a thousand functions, none of which is hot by itself: V8 compiles them after a quarter of the
  // work that it waits for by default, and the server is at its full speed so much earlier. Stores and placement drivers have
  // few hot paths; there it would compile all that a split or an election runs through, on the cores that readers need.
  if (!['store', 'pd'].includes(command)) {
    // Later versions have a compiler in between, and complain of the flag.
    if (isNode20) setFlagsFromString('--interrupt-budget=16384');
    // Most of them are short, and call the next: compiled in one piece they take a tenth less.
    setFlagsFromString('--max-inlined-bytecode-size=800');
    setInlining(THOROUGH_BYTES);
  }

  // Where little is allocated V8 lets its heap grow by a tenth only, and then marks all of it again and again, which shows in
  // everybody's slowest answers. Near the heap's limit it takes smaller steps all the same.
  if (command !== 'pd') setFlagsFromString('--heap-growing-percent=200');

  // Once 64 MB of buffers have come since the last collection, each new one makes V8 mark a part of the heap, and a turn that reads some
  // hundred values marks all of it. Marking that begins before, at two fifths of the room to grow, goes in small steps.
  if (isNode20 && command !== 'pd') setFlagsFromString('--incremental-marking-soft-trigger=40');

  // After one large statement V8 would make the objects of all later ones among the old ones, where they keep alive what they refer to.
  setFlagsFromString('--no-allocation-site-pretenuring');

  // What no statement has needed for two collections of the heap would go, and all compiled code that knows of it.
  setFlagsFromString('--retain-maps-for-n-gc=1000');
  // Later versions would never forget the loops that are written for columnar queries.
  if (isNode20) setFlagsFromString('--no-flush-bytecode');
}

module.exports = { setV8Flags, setQuickCompiling } satisfies V8Flags;
