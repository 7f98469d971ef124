/** When V8 compiles and collects in a process of the `shoal` executable. */

const { setFlagsFromString } = process.getBuiltinModule('node:v8');

export interface V8Flags {
  setV8Flags(command: string): void;
}

function setV8Flags(command: string): void {
  const isNode20 = process.versions.node.startsWith('20.');

  // A statement runs through a thousand functions, none of which is hot by itself: V8 compiles them after a quarter of the
  // work that it waits for by default, and the server is at its full speed so much earlier. Stores and placement drivers have
  // few hot paths; there it would compile all that a split or an election runs through, on the cores that readers need.
  if (!['store', 'pd'].includes(command)) {
    // Later versions have a compiler in between, and complain of the flag.
    if (isNode20) setFlagsFromString('--interrupt-budget=16384');
    // Most of them are short, and call the next: compiled in one piece they take a tenth less.
    setFlagsFromString('--max-inlined-bytecode-size=800');
    setFlagsFromString('--max-inlined-bytecode-size-cumulative=2500');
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

module.exports = { setV8Flags } satisfies V8Flags;
