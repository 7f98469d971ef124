/** The names of the GC barriers that binlog nodes hold in PD. They also serve as the list of those nodes. */

const PREFIX = 'shoal-binlog ';

export function binlogBarrierOf(address: string): string {
  return PREFIX + address;
}

/** Returns the addresses of the binlog nodes that hold some of the barriers. */
export function binlogNodesIn(barriers: readonly string[]): readonly string[] {
  return barriers.filter((name) => name.startsWith(PREFIX)).map((name) => name.slice(PREFIX.length));
}
