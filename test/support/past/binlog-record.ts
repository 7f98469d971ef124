/**
 * A model of the binlog over a database's whole life. A GTID names the same bytes for ever and on every node, the executed
 * set never shrinks, and all nodes have the same files. It reads the files itself, and shares no code with the product.
 */

import { createHash } from 'node:crypto';
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { ModelViolation, type RunSql } from './aged-tables.ts';

interface Transaction {
  readonly gtid: string;
  readonly file: string;
  /** Its position, size and hash. */
  readonly description: string;
}

/** A place in the binlog at which a transaction ends. */
export interface LogEnd {
  readonly file: string;
  readonly position: number;
}

const FIRST_EVENT = 4;
const HEADER_BYTES = 19;
const [TYPE_OFFSET, SIZE_OFFSET, UUID_OFFSET, NUMBER_OFFSET] = [4, 9, 20, 36];
const [STOP_EVENT, ROTATE_EVENT, GTID_EVENT] = [3, 4, 33];

/** Yields the transactions that are known to be complete, because another event or `endPosition` follows them. */
function* transactionsOf(file: string, bytes: Buffer, endPosition: number | undefined): Generator<Transaction> {
  let start: number | undefined;
  for (let at = FIRST_EVENT; at <= bytes.length;) {
    const size = at + HEADER_BYTES <= bytes.length ? bytes.readUInt32LE(at + SIZE_OFFSET) : 0;
    const type = bytes[at + TYPE_OFFSET] ?? 0;
    if (start !== undefined && (at === endPosition || [STOP_EVENT, ROTATE_EVENT, GTID_EVENT].includes(type))) {
      const uuid = bytes.toString('hex', start + UUID_OFFSET, start + NUMBER_OFFSET);
      const gtid = `${uuid}:${bytes.readBigUInt64LE(start + NUMBER_OFFSET)}`;
      const hash = createHash('sha1').update(bytes.subarray(start, at)).digest('hex').slice(0, 12);
      yield { gtid, file, description: `${at - start} bytes at ${file}:${start} with the hash ${hash}` };
      start = undefined;
    }
    if (size < HEADER_BYTES) return;
    if (type === GTID_EVENT) start = at;
    at += size;
  }
}

function ignoreMissing(error: NodeJS.ErrnoException): undefined {
  if (error.code !== 'ENOENT') throw error;
}

export class BinlogRecord {
  #transactions = new Map<string, Transaction>();
  /** Those from before RESET MASTER, which a node may still have for a moment. */
  #retired = new Map<string, Transaction>();
  #executed = '';
  /** The first file that all nodes had at the last comparison. */
  #firstFile: string | undefined;

  get size(): number {
    return this.#transactions.size;
  }

  /** Follows RESET MASTER, after which GTIDs are used again. */
  reset(): void {
    [this.#retired, this.#transactions, this.#executed] = [this.#transactions, new Map(), ''];
  }

  /** Returns the end of a server's binlog. Throws ModelViolation if it lacks a GTID that any server has reported before. */
  async readEnd(run: RunSql): Promise<LogEnd> {
    const [[file, position, , , set] = []] = await run('SHOW MASTER STATUS');
    const [[isSubset] = []] = await run(`SELECT GTID_SUBSET('${this.#executed}', '${set}')`);
    if (Number(isSubset) !== 1)
      throw new ModelViolation(`the executed GTID set has shrunk from ${this.#executed} to ${set}`);
    this.#executed = String(set);
    return { file: String(file), position: Number(position) };
  }

  /** Reads the binlog in each node's directory, and calls `compareCopies`. */
  async compare(directories: ReadonlyMap<string, string>, end: LogEnd): Promise<string | undefined> {
    const copies = new Map<string, Map<string, Buffer>>();
    for (const [node, directory] of directories) {
      const copy = new Map<string, Buffer>();
      copies.set(node, copy);
      const names = (await readdir(directory).catch(ignoreMissing)) ?? [];
      for (const file of names.filter((name) => /^binlog\.\d+$/.test(name))) {
        const bytes = await readFile(join(directory, file)).catch(ignoreMissing);
        if (bytes === undefined) return `${node} has just deleted ${file}`;
        copy.set(file, bytes);
      }
    }
    return this.compareCopies(copies, end);
  }

  /**
   * Adds the transactions in each node's files to the record, and throws ModelViolation if one has changed. Returns what
   * the copies still lack up to `end`, or undefined if they are complete and have the same files.
   */
  compareCopies(copies: ReadonlyMap<string, ReadonlyMap<string, Buffer>>, end: LogEnd): string | undefined {
    const firstFiles = new Map<string, string | undefined>();
    let lack: string | undefined;
    for (const [node, copy] of copies) {
      const files = [...copy.keys()].filter((name) => name <= end.file).sort();
      firstFiles.set(node, files[0]);
      const ownLack = this.#compareCopy(node, copy, files, end);
      lack ??= ownLack;
    }
    // A purge reaches every node, but one that joins later may generate purged files again.
    const latest = [...firstFiles.values()].sort().at(-1);
    const areEqual = new Set(firstFiles.values()).size <= 1 || latest === this.#firstFile;
    if (lack === undefined && areEqual) this.#firstFile = latest;
    return lack ?? (areEqual ? undefined : `the binlogs begin with different files: ${[...firstFiles].join('; ')}`);
  }

  #compareCopy(node: string, copy: ReadonlyMap<string, Buffer>, files: string[], end: LogEnd): string | undefined {
    const found = new Set<string>();
    let hasEnd = false;
    for (const file of files) {
      const bytes = copy.get(file)!;
      hasEnd = file === end.file && bytes.length >= end.position;
      for (const transaction of transactionsOf(file, bytes, file === end.file ? end.position : undefined)) {
        const { gtid, description } = transaction;
        if (this.#retired.get(gtid)?.description === description) return `${node} has not reset its binlog`;
        const known = this.#transactions.get(gtid) ?? transaction;
        if (known.description !== description)
          throw new ModelViolation(`the GTID ${gtid} was ${known.description}, but on ${node} it is ${description}`);
        this.#transactions.set(gtid, known);
        found.add(gtid);
      }
    }
    if (!hasEnd) return `the binlog of ${node} has not reached ${end.file}:${end.position}`;
    for (const { gtid, file } of this.#transactions.values())
      if (file >= files[0]! && file <= end.file && !found.has(gtid)) return `the binlog of ${node} lacks ${gtid}`;
    return undefined;
  }
}
