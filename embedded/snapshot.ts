/**
 * A snapshot of an embedded database at one point in time. For an in-memory database, taking and opening one is nearly
 * free, because unchanged data is shared (copy-on-write). A snapshot file holds the current keys and values,
 * compressed, and nothing of their history.
 */

import { readFile, rm, writeFile } from 'node:fs/promises';
import { promisify } from 'node:util';
import { deflateRaw, inflateRaw } from 'node:zlib';
import { type Key, type KvPair, randomHex, realEnv, renameFile, runtime, unavailableInBrowser } from '../base/index.ts';
import { allPairsOf, MemoryEngine } from '../tikv-lite/index.ts';
import { keepAlive } from './environment.ts';
import { compacted } from './snapshot-compaction.ts';
import { readFormat1Snapshot } from './snapshot-with-log.ts';

const MAGIC = 'SHOALSNP';
/**
 * The version of the file format. Format 1 also contained a Raft log. Format 3 has the layout of format 2, but may hold
 * vector columns and global indexes, which earlier versions would misread. Format 4 adds range partitions that
 * compare padded strings by value.
 */
export const FORMAT = 4;
const HEADER_BYTES = MAGIC.length + 4;
/** Level 1 already shrinks the data a lot and is five times as fast as the default. */
const COMPRESSION = { level: 1 };

/** This is `Uint8Array<ArrayBuffer>`, in a form that TypeScript before 5.7 also accepts. */
type UnsharedBytes = ReturnType<Uint8Array['slice']>;

interface Contents {
  readonly database: string;
  readonly pairs: number;
}

interface DecodedSnapshot {
  /** The snapshot owns this data. Copy it before modifying it. */
  readonly data: MemoryEngine;
  /** The default database of the source, which is not part of its data. */
  readonly database: string;
}

/** The contents of each snapshot, which are kept out of the public class. */
const decodedSnapshots = new WeakMap<Snapshot, DecodedSnapshot>();

export class Snapshot {
  private constructor() {}

  /** Returns the contents of a snapshot file. */
  async toBytes(): Promise<UnsharedBytes> {
    return keepAlive.during(encode(decodedSnapshotOf(this)));
  }

  /** Reads the result of `toBytes`, or the contents of a snapshot file. Rejects like `load`. */
  static async fromBytes(bytes: Uint8Array | ArrayBuffer): Promise<Snapshot> {
    return read(Buffer.from(new Uint8Array(bytes)), 'the data');
  }

  /** Writes the snapshot atomically to a file that only its owner can read. */
  async save(path: string): Promise<void> {
    if (runtime === 'browser') throw unavailableInBrowser('snapshot.save()', 'Use snapshot.toBytes().');
    const temporary = `${path}.${randomHex(realEnv.random, 8)}.tmp`;
    try {
      await writeFile(temporary, await this.toBytes(), { mode: 0o600 });
      await renameFile(temporary, path);
    } catch (error) {
      await rm(temporary, { force: true });
      throw error;
    }
  }

  /** Reads a snapshot file. Rejects if it is missing, damaged, or from a newer version. */
  static async load(path: string): Promise<Snapshot> {
    if (runtime === 'browser') throw unavailableInBrowser('Snapshot.load()', 'Use Snapshot.fromBytes().');
    return read(await readFile(path), path);
  }
}

async function read(bytes: Buffer, name: string): Promise<Snapshot> {
  if (bytes.length < HEADER_BYTES || bytes.toString('latin1', 0, MAGIC.length) !== MAGIC)
    throw new Error(`${name} is not a snapshot of Shoal`);
  const format = bytes.readUInt32LE(MAGIC.length);
  if (format === 1 && runtime === 'browser')
    throw unavailableInBrowser('Snapshot format 1', 'Load and save it with Node.js first.');
  if (format > FORMAT) {
    throw new Error(`${name} was written by a newer version of Shoal (format ${format}; this one reads ${FORMAT})`);
  }
  try {
    return await decode(bytes.subarray(HEADER_BYTES), format);
  } catch (error) {
    throw new Error(`${name} is damaged`, { cause: error });
  }
}

/** Creates a snapshot, which takes ownership of `data`. @internal */
export function snapshotOf(data: MemoryEngine, database: string): Snapshot {
  const snapshot = Reflect.construct(Snapshot, []) as Snapshot;
  decodedSnapshots.set(snapshot, { data, database });
  return snapshot;
}

/** @internal */
export function decodedSnapshotOf(snapshot: Snapshot): DecodedSnapshot {
  const known = decodedSnapshots.get(snapshot);
  if (known === undefined) throw new TypeError('this is not a snapshot');
  return known;
}

async function encode({ data, database }: DecodedSnapshot): Promise<UnsharedBytes> {
  const pairs = allPairsOf(await compacted(data));
  const contents: Contents = { database, pairs: pairs.length };
  const parts: Uint8Array[] = [...lengthPrefixed(Buffer.from(JSON.stringify(contents)))];
  for (const { key, value } of pairs)
    parts.push(...lengthPrefixed(Buffer.from(key, 'latin1')), ...lengthPrefixed(value));
  const body = await promisify(deflateRaw)(Buffer.concat(parts), COMPRESSION);
  // A pooled buffer would expose unrelated memory to a caller that stores `bytes.buffer`.
  const bytes = Buffer.alloc(HEADER_BYTES + body.length);
  bytes.write(MAGIC, 'latin1');
  bytes.writeUInt32LE(FORMAT, MAGIC.length);
  bytes.set(body, HEADER_BYTES);
  return bytes;
}

function lengthPrefixed(bytes: Uint8Array): readonly Uint8Array[] {
  const size = Buffer.alloc(4);
  size.writeUInt32LE(bytes.byteLength);
  return [size, bytes];
}

async function decode(compressed: Uint8Array, format: number): Promise<Snapshot> {
  const bytes = await promisify<Uint8Array, Buffer>(inflateRaw)(compressed);
  let at = 0;
  const next = (): Buffer => {
    const from = at + 4;
    at = from + bytes.readUInt32LE(at);
    if (at > bytes.byteLength) throw new RangeError('the snapshot is truncated');
    return bytes.subarray(from, at);
  };
  const contents = JSON.parse(next().toString()) as Contents;
  const { database } = contents;
  if (format === 1 && runtime !== 'browser') return snapshotOf(await readFormat1Snapshot(contents, next), database);
  const pairs: KvPair[] = [];
  for (let i = 0; i < contents.pairs; i++) pairs.push({ key: next().toString('latin1') as Key, value: next() });
  return snapshotOf(new MemoryEngine(pairs), database);
}
