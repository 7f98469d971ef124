/**
 * A backup target that encrypts the files of another one. Its callers see the names, offsets and contents of an
 * unencrypted target. FORMAT.md describes the stored format.
 */

import { type BackupKey, type FileCipher, OVERHEAD_BYTES } from './backup-key.ts';
import { ChunkedFiles } from './chunked-file.ts';
import { type BackupMarkerFile, decodeRecord, ENCRYPTED_FORMAT, encodeRecord, FORMAT, MARKER_FILE } from './layout.ts';
import {
  BackupError,
  type BackupTarget,
  type TargetLock,
  type TargetReader,
  type TargetWriter,
  UnreadableFileError,
} from './target.ts';

/** Files are encrypted in segments of this size, so that a part can be read without the rest. */
const SEGMENT_BYTES = 256 << 10;
const STORED_SEGMENT_BYTES = SEGMENT_BYTES + OVERHEAD_BYTES;
/** The suffix of the folder that holds the segments of an appendable file. */
const SEGMENTS_SUFFIX = '.segments';
/** The position of the only segment of a small file. */
const SINGLE_SEGMENT_LABEL = 'whole';
const EMPTY = Buffer.alloc(0);

interface EncryptedMarker extends BackupMarkerFile {
  /** An empty segment, in hexadecimal. It decrypts only with the right key. */
  readonly keyCheck: string;
}

/** An appendable file in the form of versions before 0.19.0, which has a file for each segment. */
interface AppendableFile {
  readonly name: string;
  /** The length of each segment. All but the last one are full. */
  readonly lengths: readonly number[];
}

const segmentPositionLabel = (index: number, isLast: boolean): string => `${index}${isLast ? ' last' : ''}`;
const segmentName = (name: string, index: number, length: number): string =>
  `${name}${SEGMENTS_SUFFIX}/${index}-${length}`;
const sizeOf = ({ lengths }: AppendableFile): number => lengths.reduce((sum, length) => sum + length, 0);

/** Returns a reader over decrypted segments. It caches the last one, because most reads are sequential. */
function segmentReader(
  bytes: number,
  load: (index: number) => Promise<Buffer>,
  close = (): Promise<void> => Promise.resolve(),
): TargetReader {
  let cached: { readonly index: number; readonly contents: Buffer } | undefined;
  const read: TargetReader['read'] = async (at, length, into) => {
    const end = Math.max(at, Math.min(at + length, bytes));
    const result = into?.subarray(0, end - at) ?? Buffer.alloc(end - at);
    for (let from = at; from < end;) {
      const index = Math.floor(from / SEGMENT_BYTES);
      if (cached?.index !== index) cached = { index, contents: await load(index) };
      from += cached.contents.copy(result, from - at, from % SEGMENT_BYTES);
    }
    return result;
  };
  return { bytes, read, close };
}

export class EncryptedTarget implements BackupTarget {
  readonly url: string;
  readonly #underlyingTarget: BackupTarget;
  readonly #key: BackupKey;
  readonly #chunkedFiles: ChunkedFiles;

  constructor(stored: BackupTarget, key: BackupKey) {
    this.url = stored.url;
    this.#underlyingTarget = stored;
    this.#key = key;
    this.#chunkedFiles = new ChunkedFiles({
      url: stored.url,
      folderOf: (name) => `${name}${SEGMENTS_SUFFIX}`,
      list: (folder) => stored.list(folder),
      get: async (name) => this.#decryptWhole(name, await stored.get(name)),
      put: (name, contents) => this.put(name, contents),
      removeFiles: (names) => stored.removeFiles(names),
      openExtended: (name) => this.#openAppendableFile(name),
    });
  }

  async list(folder: string): Promise<readonly string[]> {
    const names = await this.#underlyingTarget.list(folder);
    return names.map((name) => (name.endsWith(SEGMENTS_SUFFIX) ? name.slice(0, -SEGMENTS_SUFFIX.length) : name)).sort();
  }

  async get(name: string): Promise<Buffer | undefined> {
    const stored = await this.#underlyingTarget.get(name);
    if (name === MARKER_FILE) return stored && this.#checkMarkerFile(stored);
    if (stored !== undefined) return this.#decryptWhole(name, stored);
    const reader = await this.#chunkedFiles.open(name);
    return reader?.read(0, reader.bytes);
  }

  async getVersioned(name: string): Promise<Buffer | undefined> {
    return this.#decryptWhole(name, await this.#underlyingTarget.getVersioned(name));
  }

  putVersioned(name: string, contents: Uint8Array): Promise<void> {
    return this.#underlyingTarget.putVersioned(name, this.#key.cipherFor(name).encrypt(SINGLE_SEGMENT_LABEL, contents));
  }

  #decryptWhole(name: string, stored: Buffer | undefined): Buffer | undefined {
    return stored && this.#decrypt(this.#key.cipherFor(name), name, SINGLE_SEGMENT_LABEL, stored);
  }

  put(name: string, contents: Uint8Array): Promise<void> {
    const cipher = this.#key.cipherFor(name);
    if (name !== MARKER_FILE) return this.#underlyingTarget.put(name, cipher.encrypt(SINGLE_SEGMENT_LABEL, contents));
    const { id } = decodeRecord<BackupMarkerFile>(Buffer.from(contents), name);
    const mark: EncryptedMarker = { format: ENCRYPTED_FORMAT, id, keyCheck: cipher.encrypt(id, EMPTY).toString('hex') };
    return this.#underlyingTarget.put(name, encodeRecord(mark));
  }

  /** Every operation reads the marker file first, so a wrong key is detected before anything is read or written. */
  #checkMarkerFile(stored: Buffer): Buffer {
    const { format, id, keyCheck } = decodeRecord<EncryptedMarker>(
      stored,
      `${this.url}/${MARKER_FILE}`,
      ENCRYPTED_FORMAT,
    );
    if (format !== ENCRYPTED_FORMAT)
      throw new BackupError(
        `the backups in ${this.url} are not encrypted: omit the key file, or choose another target`,
      );
    if (this.#key.cipherFor(MARKER_FILE).decrypt(id, Buffer.from(keyCheck, 'hex')) === undefined)
      throw new BackupError(`wrong key: the backups in ${this.url} were not encrypted with ${this.#key.path}`);
    return encodeRecord({ format: FORMAT, id });
  }

  #decrypt(cipher: FileCipher, name: string, position: string, segment: Buffer): Buffer {
    const plain = cipher.decrypt(position, segment);
    if (plain !== undefined) return plain;
    throw new UnreadableFileError(
      `${this.url}/${name} is damaged or was modified (authentication failed): use another backup`,
    );
  }

  async open(name: string): Promise<TargetReader | undefined> {
    const stored = await this.#underlyingTarget.open(name);
    if (stored === undefined) return this.#chunkedFiles.open(name);
    const cipher = this.#key.cipherFor(name);
    const count = Math.ceil(stored.bytes / STORED_SEGMENT_BYTES);
    const load = async (index: number): Promise<Buffer> => {
      const segment = await stored.read(index * STORED_SEGMENT_BYTES, STORED_SEGMENT_BYTES);
      return this.#decrypt(cipher, name, segmentPositionLabel(index, index === count - 1), segment);
    };
    return segmentReader(Math.max(0, stored.bytes - count * OVERHEAD_BYTES), load, () => stored.close());
  }

  async create(name: string): Promise<TargetWriter> {
    const stored = await this.#underlyingTarget.create(name);
    const cipher = this.#key.cipherFor(name);
    const segment = Buffer.allocUnsafeSlow(SEGMENT_BYTES);
    let [index, used] = [0, 0];
    const flush = async (isLast: boolean): Promise<void> => {
      await stored.append(cipher.encrypt(segmentPositionLabel(index++, isLast), segment.subarray(0, used)));
      used = 0;
    };
    return {
      append: async (bytes) => {
        for (let at = 0; at < bytes.length;) {
          if (used === SEGMENT_BYTES) await flush(false);
          const part = bytes.subarray(at, at + SEGMENT_BYTES - used);
          segment.set(part, used);
          used += part.length;
          at += part.length;
        }
      },
      commit: async () => {
        await flush(true);
        await stored.commit();
      },
      abandon: () => stored.abandon(),
    };
  }

  append(name: string, at: number, bytes: readonly Uint8Array[]): Promise<void> {
    return this.#chunkedFiles.append(name, at, bytes);
  }

  /** Finds the longest version of each segment, up to the first gap. */
  async #findAppendableFile(name: string): Promise<AppendableFile> {
    const longest = new Map<number, number>();
    for (const entry of await this.#underlyingTarget.list(`${name}${SEGMENTS_SUFFIX}`)) {
      const [, index, length] = /^(\d+)-(\d+)$/.exec(entry) ?? [];
      if (index !== undefined) longest.set(Number(index), Math.max(Number(length), longest.get(Number(index)) ?? 0));
    }
    const lengths: number[] = [];
    for (let length = longest.get(0); length !== undefined; length = longest.get(lengths.length)) {
      lengths.push(length);
      if (length !== SEGMENT_BYTES) break;
    }
    return { name, lengths };
  }

  async #readSegment({ name, lengths }: AppendableFile, index: number): Promise<Buffer> {
    let length = lengths[index];
    if (length === undefined) return EMPTY;
    for (;;) {
      const stored = await this.#underlyingTarget.get(segmentName(name, index, length));
      if (stored?.length === length + OVERHEAD_BYTES)
        return this.#decrypt(this.#key.cipherFor(name), name, String(index), stored);
      // A running upload may have replaced the segment with a longer one since it was listed.
      const current: number = (await this.#findAppendableFile(name)).lengths[index] ?? 0;
      if (current <= length)
        throw new UnreadableFileError(`${this.url}/${name} is damaged in segment ${index}: use another backup`);
      length = current;
    }
  }

  async #openAppendableFile(name: string): Promise<TargetReader | undefined> {
    const file = await this.#findAppendableFile(name);
    if (file.lengths.length === 0) return undefined;
    return segmentReader(sizeOf(file), (index) => this.#readSegment(file, index));
  }

  async remove(name: string): Promise<void> {
    await this.#underlyingTarget.remove(name);
    await this.#underlyingTarget.remove(`${name}${SEGMENTS_SUFFIX}`);
  }

  removeFiles(names: readonly string[]): Promise<void> {
    return this.#underlyingTarget.removeFiles(names);
  }

  lock(): Promise<TargetLock> {
    return this.#underlyingTarget.lock();
  }
}
