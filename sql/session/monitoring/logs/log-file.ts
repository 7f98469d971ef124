/**
 * An append-only log file with size-based rotation. `PATH.1` is the most recent rotated file. Appending never waits for
 * the disk: if the buffer is full or a write fails, entries are dropped and counted.
 */

import { basename, dirname } from 'node:path';
import { type Disk, type DiskFile, recoverWith, reportIfBug, tryOr, withResource } from '../../../../base/index.ts';
import { MAX_UNWRITTEN_LOG_BYTES } from '../limits.ts';

const LINE_FEED = 0x0a;

export interface LogFileOptions {
  /** Called for each write, because SET GLOBAL can change the path. */
  path(): string;
  maxBytes(): number;
  /** The number of rotated files to keep. */
  formerFiles(): number;
  /** The first lines of a new file. */
  readonly header?: string;
}

/** What a log needs of its file, which another thread may write. */
export type LogSink = Pick<LogFile, 'append' | 'flush' | 'reopen' | 'clear' | 'lines' | 'records' | 'lost'>;

export class LogFile {
  readonly #disk: Disk;
  readonly #options: LogFileOptions;
  #file: DiskFile | undefined;
  #size = 0;
  #bufferedEntries: string[] = [];
  #unwrittenBytes = 0;
  #pendingWrite: Promise<void> | undefined;
  /** The number of dropped entries. */
  lost = 0;

  constructor(disk: Disk, options: LogFileOptions) {
    this.#disk = disk;
    this.#options = options;
  }

  append(entry: string): void {
    if (this.#unwrittenBytes > MAX_UNWRITTEN_LOG_BYTES) {
      this.lost++;
      return;
    }
    this.#bufferedEntries.push(entry);
    this.#unwrittenBytes += entry.length;
    this.#pendingWrite ??= this.#write();
  }

  /** Resolves when every appended entry has been written or dropped. */
  async flush(): Promise<void> {
    while (this.#pendingWrite !== undefined) await this.#pendingWrite;
  }

  async #write(): Promise<void> {
    // Entries that are appended synchronously after the first are written together with it.
    await Promise.resolve();
    while (this.#bufferedEntries.length > 0) {
      const entries = this.#bufferedEntries;
      this.#bufferedEntries = [];
      this.#unwrittenBytes = 0;
      try {
        await this.#appendEntries(entries);
      } catch (error) {
        reportIfBug(error);
        this.lost += entries.length;
        await this.#close();
      }
    }
    this.#pendingWrite = undefined;
  }

  async #appendEntries(entries: readonly string[]): Promise<void> {
    const bytes = Buffer.from(entries.join(''));
    const path = this.#options.path();
    if (this.#file !== undefined && this.#file.path !== path) await this.#close();
    let file = this.#file ?? (await this.#open(path));
    if (this.#size > 0 && this.#size + bytes.length > this.#options.maxBytes()) {
      await this.#rotate(path);
      file = await this.#open(path);
    }
    await file.write(this.#size, [bytes]);
    this.#size += bytes.length;
  }

  async #open(path: string): Promise<DiskFile> {
    await this.#disk.makeDirectory(dirname(path));
    const file = await this.#disk.open(path, { create: true });
    this.#file = file;
    this.#size = await file.size();
    const { header = '' } = this.#options;
    if (this.#size === 0 && header !== '') {
      await file.write(0, [Buffer.from(header)]);
      this.#size = header.length;
    }
    const isTorn = this.#size > 0 && (await file.read(this.#size - 1, 1))[0] !== LINE_FEED;
    if (isTorn) await file.write(this.#size++, [Uint8Array.of(LINE_FEED)]);
    return file;
  }

  async #close(): Promise<void> {
    const file = this.#file;
    this.#file = undefined;
    await file?.close().catch(reportIfBug);
  }

  async #rotate(path: string): Promise<void> {
    await this.#close();
    const former = this.#options.formerFiles();
    const files = await this.#rotatedFileNumbers(path);
    for (const number of files.filter((each) => each >= former)) await this.#disk.remove(`${path}.${number}`);
    for (const number of files.filter((each) => each < former).toReversed()) {
      await this.#disk.rename(`${path}.${number}`, `${path}.${number + 1}`);
    }
    if (former === 0) await this.#disk.remove(path);
    else await this.#disk.rename(path, `${path}.1`);
  }

  /** Returns the numbers of the rotated files, newest first. */
  async #rotatedFileNumbers(path: string): Promise<number[]> {
    const names = await this.#disk.list(dirname(path));
    const start = `${basename(path)}.`;
    return names
      .filter((name) => name.startsWith(start) && /^[1-9]\d*$/.test(name.slice(start.length)))
      .map((name) => Number(name.slice(start.length)))
      .sort((left, right) => left - right);
  }

  async #rotatedPaths(path: string): Promise<string[]> {
    return (await this.#rotatedFileNumbers(path).catch(recoverWith(() => []))).map((number) => `${path}.${number}`);
  }

  /** Implements FLUSH LOGS, for use after the file has been moved by an external tool. */
  async reopen(): Promise<void> {
    await this.flush();
    await this.#close();
  }

  /** Deletes the log and its rotated files. */
  async clear(): Promise<void> {
    await this.reopen();
    const path = this.#options.path();
    for (const rotated of await this.#rotatedPaths(path)) await this.#disk.remove(rotated);
    if ((await this.#disk.readFile(path)) !== undefined) await this.#disk.remove(path);
  }

  /** Returns the most recent complete lines, up to `maxBytes` in total, oldest first. */
  async lines(maxBytes: number): Promise<string[]> {
    await this.flush();
    const path = this.#options.path();
    const paths = [path, ...(await this.#rotatedPaths(path))];
    const pieces: string[][] = [];
    let left = maxBytes;
    for (const each of paths) {
      if (left <= 0) break;
      const { text, isCut } = await this.#readTail(each, left);
      left -= text.length;
      const lines = text.split('\n');
      pieces.unshift(lines.slice(isCut ? 1 : 0).filter((line) => line !== ''));
    }
    return pieces.flat();
  }

  /** Parses the most recent lines as JSON. A line that a crash left incomplete is skipped. */
  async records<Entry>(maxBytes: number): Promise<Entry[]> {
    return (await this.lines(maxBytes)).flatMap((line) => tryOr([], () => [JSON.parse(line) as Entry]));
  }

  async #readTail(path: string, maxBytes: number): Promise<{ readonly text: string; readonly isCut: boolean }> {
    const file = await this.#disk.open(path, { create: false }).catch(reportIfBug);
    if (file === undefined) return { text: '', isCut: false };
    return withResource(file, async () => {
      const size = await file.size();
      const from = Math.max(0, size - maxBytes);
      return { text: Buffer.from(await file.read(from, size - from)).toString('utf8'), isCut: from > 0 };
    });
  }
}
