/**
 * Power cuts for real processes, native code included. strace records a process's file operations, and a model of the file
 * system replays them. After any operation, the model returns what a power cut could leave:
 * - of each file, its synced contents and some of its later writes, which may be torn or left as zeros;
 * - of the directory operations since the last sync of a directory, a prefix, as on a journaling file system. There,
 *   syncing a new file also makes its name durable, on which LevelDB relies.
 */

import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { relative } from 'node:path';
import type { Random } from '../../base/index.ts';
import { installCommand } from './debian.ts';
import type { DirectoryImage } from './file-damage.ts';

const CALLS = 'openat,write,pwrite64,pwritev,fsync,fdatasync,ftruncate,rename,renameat,renameat2,unlink,unlinkat';
const SECTOR_BYTES = 512;

/** Installs strace if it is missing. */
export function canTrace(): boolean {
  spawnSync('sh', ['-c', `command -v strace || { ${installCommand(['strace'])}; }`]);
  return spawnSync('strace', ['-o', '/dev/null', 'true']).status === 0;
}

/** Runs a Node program and returns its successful system calls, in the order in which they ended. */
export function traceProgram(tracePath: string, args: readonly string[]): readonly string[] {
  const options = ['-f', '--seccomp-bpf', '-z', '-y', '-xx', '-s', '16777216', '-e', `trace=${CALLS}`, '-o', tracePath];
  const { status, stderr } = spawnSync('strace', [...options, process.execPath, ...args]);
  if (status !== 0) throw new Error(`the traced program failed: ${stderr}`);
  return readFileSync(tracePath, 'latin1').split('\n');
}

/** A write, or a truncation if there are no bytes. */
interface Change {
  readonly offset: number;
  readonly bytes?: Buffer;
}

class ModelFile {
  synced: Buffer = Buffer.alloc(0);
  unsynced: Change[] = [];

  sync(): void {
    this.synced = this.unsynced.reduce(changed, this.synced);
    this.unsynced = [];
  }

  afterPowerCut(random: Random): Buffer {
    const keptCount = random.below(2) === 0 ? 0 : random.below(this.unsynced.length + 1);
    const contents = this.unsynced.slice(0, keptCount).reduce(changed, this.synced);
    const { offset = 0, bytes } = this.unsynced[keptCount] ?? {};
    if (bytes === undefined || random.below(2) === 0) return contents;
    const tornAt = offset + random.below(bytes.length + 1);
    const torn = bytes.subarray(0, Math.max(0, tornAt - (tornAt % SECTOR_BYTES) - offset));
    const kept = changed(contents, { offset, bytes: torn });
    // The file's new size may have reached the disk without its data.
    return random.below(2) === 0 ? kept : changed(kept, { offset: Math.max(kept.length, offset + bytes.length) });
  }
}

function changed(contents: Buffer, { offset, bytes }: Change): Buffer {
  const result = Buffer.alloc(bytes === undefined ? offset : Math.max(contents.length, offset + bytes.length));
  contents.copy(result);
  bytes?.copy(result, offset);
  return result;
}

function unescaped(text: string): Buffer {
  return Buffer.from(text.replaceAll('\\x', ''), 'hex');
}

export class TracedDisk {
  /** What the program has written to its standard output so far. */
  output = '';
  readonly #root: string;
  /** The files by path: as of the last directory sync, and after each later directory operation. */
  #names: ReadonlyMap<string, ModelFile>[] = [new Map()];
  readonly #open = new Map<number, { readonly file: ModelFile; readonly isSynced: boolean; position: number }>();

  constructor(root: string) {
    this.#root = root;
  }

  /** Replays one line of the trace. Returns whether it concerned the directory or the output. */
  replay(line: string): boolean {
    const [, call = '', descriptor, target = ''] = /^\d+ +(\w+)\((?:(\d+)<([^>]*)>)?/.exec(line.slice(0, 2000)) ?? [];
    if (call === '') return false;
    const strings = line.split('"').filter((_, i) => i % 2 === 1);
    const resultAt = line.lastIndexOf(') = ');
    const result = Number.parseInt(line.slice(resultAt + ') = '.length), 10);
    if (descriptor === undefined) {
      const paths = strings.map((text) => relative(this.#root, unescaped(text).toString()));
      return !paths[0]!.startsWith('..') && this.#replayOnPaths(call, paths, line, result);
    }
    if (descriptor === '1') this.output += unescaped(strings[0] ?? '').toString();
    if (!unescaped(target).toString().startsWith(this.#root)) return descriptor === '1';
    const open = this.#open.get(Number(descriptor));
    const lastArgument = Number(line.slice(line.lastIndexOf(' ', resultAt), resultAt));
    if (open === undefined) {
      if (call === 'fsync') this.#names = this.#names.slice(-1);
    } else if (call.endsWith('sync')) this.#sync(open.file);
    else if (call === 'ftruncate') open.file.unsynced.push({ offset: lastArgument });
    else {
      const bytes = Buffer.concat(strings.map(unescaped)).subarray(0, result);
      open.file.unsynced.push({ offset: call === 'write' ? open.position : lastArgument, bytes });
      if (call === 'write') open.position += result;
      if (open.isSynced) open.file.sync();
    }
    return true;
  }

  #sync(file: ModelFile): void {
    file.sync();
    const createdAt = this.#names.findIndex((names) => [...names.values()].includes(file));
    this.#names = this.#names.slice(Math.max(0, createdAt));
  }

  #replayOnPaths(call: string, [path = '', newPath = '']: readonly string[], line: string, result: number): boolean {
    const names = new Map(this.#names.at(-1));
    const known = names.get(path);
    if (call === 'openat') {
      const file = known ?? (line.includes('O_CREAT') ? new ModelFile() : undefined);
      this.#open.delete(result);
      if (file === undefined) return false;
      if (line.includes('O_TRUNC')) file.unsynced.push({ offset: 0 });
      this.#open.set(result, { file, isSynced: line.includes('O_DSYNC'), position: 0 });
      if (known !== undefined) return false;
      names.set(path, file);
    } else {
      names.delete(path);
      if (call.startsWith('rename') && known !== undefined) names.set(newPath, known);
    }
    this.#names.push(names);
    return true;
  }

  afterPowerCut(random: Random): DirectoryImage {
    const names = this.#names[random.below(this.#names.length)]!;
    return new Map([...names].map(([path, file]) => [path, file.afterPowerCut(random)]));
  }
}
