/**
 * The replicated state machine of a PD group: a map from names to JSON strings. Each Raft entry lists the names to put
 * and to delete, so a member can apply it without understanding the values. The functions are pure.
 */

export type SharedMap = ReadonlyMap<string, string>;

export interface MapChange {
  readonly put?: Readonly<Record<string, string>>;
  readonly drop?: readonly string[];
}

export function encodeChange(change: MapChange): Uint8Array {
  return Buffer.from(JSON.stringify(change));
}

/** Returns the map after applying the change encoded in a Raft entry. */
export function applyChange(map: SharedMap, data: Uint8Array): SharedMap {
  return withChange(map, parse(data) as MapChange);
}

export function withChange(map: SharedMap, { put = {}, drop = [] }: MapChange): SharedMap {
  const next = new Map(map);
  for (const name of drop) next.delete(name);
  for (const [name, value] of Object.entries(put)) next.set(name, value);
  return next;
}

/** Returns the change that turns `before` into `after`, or undefined if they are equal. */
export function changeBetween(before: SharedMap, after: SharedMap): MapChange | undefined {
  const put = Object.fromEntries([...after].filter(([name, value]) => before.get(name) !== value));
  const drop = [...before.keys()].filter((name) => !after.has(name));
  return Object.keys(put).length + drop.length === 0 ? undefined : { put, drop };
}

export function encodeMap(map: SharedMap): Uint8Array {
  return Buffer.from(JSON.stringify(Object.fromEntries([...map].sort(([a], [b]) => (a < b ? -1 : 1)))));
}

export function decodeMap(data: Uint8Array): SharedMap {
  return new Map(Object.entries(data.length === 0 ? {} : (parse(data) as Record<string, string>)));
}

function parse(data: Uint8Array): unknown {
  return JSON.parse(Buffer.from(data.buffer, data.byteOffset, data.byteLength).toString());
}
