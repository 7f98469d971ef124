/**
 * The write-ahead log (WAL) of a PD member, with one record for each Raft `Ready`. Two files are used alternately. Each
 * starts with the full state (a snapshot, the entries after it and the hard state), followed by later records. When the
 * file is full or the member restarts, the other file is overwritten. Once both files exist, the journal needs no new
 * disk space, so PD keeps issuing timestamps on a full disk.
 *
 * Every record is durable before the next one is written. A file is valid once its first record is complete, and the
 * file with the higher sequence number is the newer one. Each record's checksum includes that number, so leftover
 * records from an earlier use of the file are never accepted.
 */

import { crc32 } from 'node:zlib';
import { type Disk, DiskError, type DiskFile, reportIfBug } from '../../base/index.ts';
import { encodeMessage, pdmemberpb } from '../../base/rpc/index.ts';
import type { Entry, HardState, Snapshot } from '../../raft/index.ts';
import { entryFromProto, entryToProto, snapshotFromProto, snapshotToProto } from './eraft-message.ts';
import { JOURNAL_BYTES } from './limits.ts';

export interface Round {
  readonly hardState: HardState;
  readonly snapshot?: Snapshot | undefined;
  readonly entries: readonly Entry[];
}

/** The header holds the magic number with the format version, the file's sequence number, and a checksum of both. */
const HEADER_BYTES = 16;
const MAGIC = 0x53504401;
/** Each record starts with its length and its checksum. */
const PREFIX_BYTES = 8;

interface StoredFile {
  readonly number: number;
  readonly rounds: readonly Round[];
}

export class Journal {
  readonly #disk: Disk;
  readonly #directory: string;
  #file: DiskFile | undefined;
  #number: number;
  #end = 0;
  #fullBytes = 0;

  private constructor(disk: Disk, directory: string, number: number) {
    this.#disk = disk;
    this.#directory = directory;
    this.#number = number;
  }

  /**
   * Opens the journal and returns its records, which are none in a new directory. Call `begin` before the first
   * `append`. Rejects with DiskError.
   */
  static async open(
    disk: Disk,
    directory: string,
  ): Promise<{ readonly journal: Journal; readonly rounds: readonly Round[] }> {
    const files = [await readFile(disk, pathOf(directory, 0)), await readFile(disk, pathOf(directory, 1))];
    const newest = files.reduce((best, file) => ((file?.number ?? 0) > (best?.number ?? 0) ? file : best));
    return { journal: new Journal(disk, directory, newest?.number ?? 0), rounds: newest?.rounds ?? [] };
  }

  /** True if it is time to switch files with `begin`. */
  get isFull(): boolean {
    return this.#end >= this.#fullBytes;
  }

  /**
   * Switches to the other file and writes `round`, which must hold the full state. After a failure, `begin` must be
   * called again before `append`.
   */
  async begin(round: Round): Promise<void> {
    const number = this.#number + 1;
    const path = pathOf(this.#directory, number % 2);
    const header = headerOf(number);
    const record = recordOf(number, round);
    const bytes = HEADER_BYTES + record.length;
    const fullBytes = Math.max(JOURNAL_BYTES, 4 * bytes);
    const file = await this.#disk.open(path, { create: true });
    try {
      // Preallocate the file, so that later appends need no free disk space.
      if ((await file.size()) < fullBytes) await file.allocate(fullBytes).catch(reportIfBug);
      await file.writeDurably(0, [header, record]);
      await this.#disk.syncDirectory(this.#directory);
    } catch (error) {
      await file.close();
      throw error;
    }
    const former = this.#file;
    this.#file = file;
    this.#number = number;
    this.#end = bytes;
    this.#fullBytes = fullBytes;
    await former?.close();
  }

  /** Resolves when the record is durable. After a failure, only the same record may be appended next. */
  async append(round: Round): Promise<void> {
    if (this.#file === undefined) throw new DiskError('EIO', 'the PD journal is not open for writing');
    const record = recordOf(this.#number, round);
    await this.#file.writeDurably(this.#end, [record]);
    this.#end += record.length;
  }

  async close(): Promise<void> {
    await this.#file?.close();
    this.#file = undefined;
  }
}

function pathOf(directory: string, turn: number): string {
  return `${directory}/journal-${turn}`;
}

function headerOf(number: number): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32BE(MAGIC, 0);
  header.writeDoubleBE(number, 4);
  header.writeUInt32BE(crc32(header.subarray(0, 12)), 12);
  return header;
}

function recordOf(number: number, { hardState, snapshot, entries }: Round): Buffer {
  const { term, vote, commit } = hardState;
  const payload = encodeMessage(pdmemberpb.Round, {
    hardState: { term: BigInt(term), vote: BigInt(vote), commit: BigInt(commit) },
    snapshot: snapshot && snapshotToProto(snapshot),
    entries: entries.map(entryToProto),
  });
  const prefix = Buffer.alloc(PREFIX_BYTES);
  prefix.writeUInt32BE(payload.length, 0);
  prefix.writeUInt32BE(crc32(payload, number), 4);
  return Buffer.concat([prefix, payload]);
}

/** Returns undefined if the file does not exist or its first record is incomplete. */
async function readFile(disk: Disk, path: string): Promise<StoredFile | undefined> {
  const contents = await disk.readFile(path);
  if (contents === undefined || contents.byteLength < HEADER_BYTES) return undefined;
  const bytes = Buffer.from(contents.buffer, contents.byteOffset, contents.byteLength);
  const number = bytes.readDoubleBE(4);
  if (!headerOf(number).equals(bytes.subarray(0, HEADER_BYTES))) return undefined;
  const rounds: Round[] = [];
  for (let at = HEADER_BYTES; at + PREFIX_BYTES <= bytes.length; ) {
    const length = bytes.readUInt32BE(at);
    const payload = bytes.subarray(at + PREFIX_BYTES, at + PREFIX_BYTES + length);
    if (length === 0 || payload.length < length || crc32(payload, number) !== bytes.readUInt32BE(at + 4)) break;
    rounds.push(roundOf(payload));
    at += PREFIX_BYTES + length;
  }
  return rounds.length === 0 ? undefined : { number, rounds };
}

function roundOf(payload: Uint8Array): Round {
  const { hardState, snapshot, entries } = pdmemberpb.Round.decode(payload);
  return {
    hardState: {
      term: Number(hardState?.term ?? 0n),
      vote: Number(hardState?.vote ?? 0n),
      commit: Number(hardState?.commit ?? 0n),
    },
    snapshot: snapshot && snapshotFromProto(snapshot),
    entries: entries.map(entryFromProto),
  };
}
