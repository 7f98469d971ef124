/**
 * The write-ahead log (WAL) of a PD member, with one record for each Raft `Ready`. Two files are used alternately. Each
 * starts with the full state (a snapshot, the entries after it and the hard state), followed by later records. When the
 * file is full or the member restarts, the other file is overwritten. Once both files exist, the journal needs no new
 * disk space, so PD keeps issuing timestamps on a full disk.
 *
 * Every record is durable before the next one is written. A file is valid once its first record is complete, and the
 * file with the higher sequence number is the newer one. Each record's checksum includes that number, so leftover
 * records from an earlier use of the file are never accepted. `journal-end.ts` tells lost records from a torn write.
 */

import { crc32 } from 'node:zlib';
import { type Disk, DiskError, type DiskFile, reportIfBug } from '../../base/index.ts';
import { encodeMessage, pdmemberpb } from '../../base/rpc/index.ts';
import type { Entry, HardState, Snapshot } from '../../raft/index.ts';
import { entryFromProto, entryToProto, snapshotFromProto, snapshotToProto } from './eraft-message.ts';
import { JournalEndMarkerFile, type JournalPosition } from './journal-end.ts';
import { JOURNAL_COMPACTION_BYTES } from './limits.ts';

export interface JournalRecord {
  readonly hardState: HardState;
  readonly snapshot?: Snapshot | undefined;
  readonly entries: readonly Entry[];
}

/** The header holds the magic number with the format version, the file's sequence number, and a checksum of both. */
const HEADER_BYTES = 16;
const MAGIC = 0x53504401;
/** Each record starts with its length and its checksum. */
const RECORD_PREFIX_BYTES = 8;

interface StoredFile extends JournalPosition {
  readonly rounds: readonly JournalRecord[];
  /** True if an intact record follows the first damaged one, which a torn write cannot cause. */
  readonly hasHole: boolean;
}

export interface OpenedJournal {
  readonly journal: Journal;
  readonly rounds: readonly JournalRecord[];
  /** Names the file and the problem if durable records are missing from `rounds`. */
  readonly damage: string | undefined;
}

export class Journal {
  readonly #disk: Disk;
  readonly #directory: string;
  readonly #endMarkerFile: JournalEndMarkerFile;
  #file: DiskFile | undefined;
  #fileSequenceNumber: number;
  #endOffset = 0;
  #compactionThresholdBytes = 0;

  private constructor(disk: Disk, directory: string, number: number) {
    this.#disk = disk;
    this.#directory = directory;
    this.#fileSequenceNumber = number;
    this.#endMarkerFile = new JournalEndMarkerFile(disk, directory);
  }

  /**
   * Reads the journal, which has no records in a new directory, and changes nothing. Call `rotate` before the first
   * `append`. Rejects with DiskError.
   */
  static async open(disk: Disk, directory: string): Promise<OpenedJournal> {
    const recorded = await new JournalEndMarkerFile(disk, directory).read();
    const files = [await readFile(disk, pathOf(directory, 0)), await readFile(disk, pathOf(directory, 1))];
    const newest = files.reduce((best, file) => ((file?.number ?? 0) > (best?.number ?? 0) ? file : best));
    let number = newest?.number ?? 0;
    // A recovery continues a damaged journal. It must neither reuse a lost file's number nor overwrite the intact file.
    if (recorded !== undefined && recorded.number > number) number += 2 * Math.ceil((recorded.number - number) / 2);
    const damage = findJournalCorruption(directory, newest, recorded);
    return { journal: new Journal(disk, directory, number), rounds: newest?.rounds ?? [], damage };
  }

  /** True if it is time to switch files with `rotate`. */
  get needsRotation(): boolean {
    return this.#endOffset >= this.#compactionThresholdBytes;
  }

  /**
   * Switches to the other file and writes `round`, which must hold the full state. After a failure, `rotate` must be
   * called again before `append`.
   */
  async rotate(round: JournalRecord): Promise<void> {
    const number = this.#fileSequenceNumber + 1;
    const path = pathOf(this.#directory, number % 2);
    const header = encodeFileHeader(number);
    const record = encodeRecord(number, round);
    const bytes = HEADER_BYTES + record.length;
    const fullBytes = Math.max(JOURNAL_COMPACTION_BYTES, 4 * bytes);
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
    this.#fileSequenceNumber = number;
    this.#endOffset = bytes;
    this.#compactionThresholdBytes = fullBytes;
    await former?.close();
    await this.#endMarkerFile.write({ number, end: bytes });
  }

  /** Resolves when the record is durable. After a failure, only the same record may be appended next. */
  async append(round: JournalRecord): Promise<void> {
    if (this.#file === undefined) throw new DiskError('EIO', 'the PD journal is not open for writing');
    const record = encodeRecord(this.#fileSequenceNumber, round);
    await this.#file.writeDurably(this.#endOffset, [record]);
    this.#endOffset += record.length;
    await this.#endMarkerFile.write({ number: this.#fileSequenceNumber, end: this.#endOffset });
  }

  async close(): Promise<void> {
    await this.#file?.close();
    this.#file = undefined;
    await this.#endMarkerFile.close();
  }
}

function findJournalCorruption(
  directory: string,
  newest: StoredFile | undefined,
  recorded: JournalPosition | undefined,
): string | undefined {
  if (recorded !== undefined && recorded.number > (newest?.number ?? 0))
    return `${pathOf(directory, recorded.number % 2)} is missing, damaged or an old copy`;
  if (newest === undefined) return undefined;
  const isShort = recorded?.number === newest.number && recorded.end > newest.end;
  if (!isShort && !newest.hasHole) return undefined;
  return `${pathOf(directory, newest.number % 2)} has lost its records from offset ${newest.end} on`;
}

function pathOf(directory: string, turn: number): string {
  return `${directory}/journal-${turn}`;
}

function encodeFileHeader(number: number): Buffer {
  const header = Buffer.alloc(HEADER_BYTES);
  header.writeUInt32BE(MAGIC, 0);
  header.writeDoubleBE(number, 4);
  header.writeUInt32BE(crc32(header.subarray(0, 12)), 12);
  return header;
}

function encodeRecord(number: number, { hardState, snapshot, entries }: JournalRecord): Buffer {
  const { term, vote, commit } = hardState;
  const payload = encodeMessage(pdmemberpb.Round, {
    hardState: { term: BigInt(term), vote: BigInt(vote), commit: BigInt(commit) },
    snapshot: snapshot && snapshotToProto(snapshot),
    entries: entries.map(entryToProto),
  });
  const prefix = Buffer.alloc(RECORD_PREFIX_BYTES);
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
  if (!encodeFileHeader(number).equals(bytes.subarray(0, HEADER_BYTES))) return undefined;
  const rounds: JournalRecord[] = [];
  let end = HEADER_BYTES;
  for (let payload = payloadAt(bytes, end, number); payload !== undefined; payload = payloadAt(bytes, end, number)) {
    rounds.push(decodeRecord(payload));
    end += RECORD_PREFIX_BYTES + payload.length;
  }
  const nextAt = end + RECORD_PREFIX_BYTES > bytes.length ? end : end + RECORD_PREFIX_BYTES + bytes.readUInt32BE(end);
  const hasHole = payloadAt(bytes, nextAt, number) !== undefined;
  return rounds.length === 0 ? undefined : { number, end, rounds, hasHole };
}

/** Returns undefined unless an intact record of the file with this sequence number begins at `at`. */
function payloadAt(bytes: Buffer, at: number, number: number): Buffer | undefined {
  if (at + RECORD_PREFIX_BYTES > bytes.length) return undefined;
  const length = bytes.readUInt32BE(at);
  const payload = bytes.subarray(at + RECORD_PREFIX_BYTES, at + RECORD_PREFIX_BYTES + length);
  const isIntact = length > 0 && payload.length === length && crc32(payload, number) === bytes.readUInt32BE(at + 4);
  return isIntact ? payload : undefined;
}

function decodeRecord(payload: Uint8Array): JournalRecord {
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
