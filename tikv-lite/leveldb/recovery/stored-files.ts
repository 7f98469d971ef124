/**
 * Verifies that a LevelDB directory is complete, without changing it. LevelDB cannot be trusted with that: it takes a
 * directory without CURRENT for a new one and a shortened MANIFEST for a torn write, and then deletes every SSTable that
 * it does not know.
 *
 * The proof needs no record of its own, so it holds for the directories of every version. LevelDB deletes a file only
 * after the edit that makes it obsolete is synced. If the MANIFEST has lost synced edits, it therefore names a table or
 * a write-ahead log (WAL) that is gone. If all its files are still there, it describes a consistent state.
 */

import { type Disk, DiskError, withResource } from '../../../base/index.ts';
import { damagedFileError, requireIntactSstable, requireNoDamage } from '../checksums/damage-marker.ts';
import { type Manifest, manifestNameIn, parseManifest } from './manifest.ts';

export interface StoredFiles extends Manifest {
  readonly manifestPath: string;
  /** True if a torn or damaged edit follows the intact ones. */
  readonly hasTornEdit: boolean;
  /** The WAL files that LevelDB will replay, oldest first. */
  readonly walNames: readonly string[];
  /** The tables whose checksums were verified. */
  readonly verifiedTables: readonly string[];
}

/** The amount of tables whose checksums are verified. A gigabyte takes about a second. */
const MAX_VERIFIED_BYTES = 256 << 20;

export type ReadOnlyDisk = Pick<Disk, 'list' | 'open' | 'readFile'>;

/**
 * Returns undefined if the directory holds no database, or one whose creation was interrupted. Rejects with DiskError
 * EIO, which names the file, if it is incomplete.
 */
export async function verifyStoredFiles(disk: ReadOnlyDisk, directory: string): Promise<StoredFiles | undefined> {
  const names = await listFileNames(disk, directory);
  const damaged = (name: string, problem: string): DiskError => damagedFileError(directory, name, problem);
  await requireNoDamage(disk, directory);
  const found = await readManifest(disk, directory);
  if ('problem' in found) {
    if (await containsWrittenData(disk, directory, names)) throw damaged(found.name, found.problem);
    return undefined;
  }
  const { name, manifest, sizeBytes } = found;
  const present = new Set(names);
  const walNames = numberedFileNames(names, '.log').filter((wal) => fileNumberOf(wal) >= manifest.walNumber);
  const listed = new Set(manifest.tables.map((table) => table.name));
  const unlisted = numberedFileNames(names, '.ldb').findLast((table) => !listed.has(table));
  // A missing WAL alone loses nothing, because the Raft log has its writes.
  if (unlisted !== undefined && walNames.length > 0 && fileNumberOf(walNames[0]!) > manifest.walNumber)
    throw damaged(name, `it has lost its end or is an old copy, because it does not list ${unlisted}`);
  for (const table of manifest.tables) {
    if (!present.has(table.name)) {
      if (unlisted === undefined) throw damaged(table.name, 'the file is missing');
      throw damaged(name, `it lists ${table.name}, which is missing, and does not list ${unlisted}`);
    }
    const actualBytes = await sizeOf(disk, `${directory}/${table.name}`);
    if (actualBytes !== table.sizeBytes)
      throw damaged(table.name, `it has ${actualBytes} bytes instead of ${table.sizeBytes}`);
  }
  const verifiedTables = await verifyNewestTables(disk, directory, manifest);
  const hasTornEdit = sizeBytes > manifest.intactBytes;
  return { ...manifest, manifestPath: `${directory}/${name}`, hasTornEdit, walNames, verifiedTables };
}

/** LevelDB compacts its newest tables first, possibly as soon as it is open. Returns the names of those verified. */
async function verifyNewestTables(disk: ReadOnlyDisk, directory: string, { tables }: Manifest): Promise<string[]> {
  const verified: string[] = [];
  let bytes = 0;
  for (const { name, sizeBytes } of tables.toSorted((a, b) => b.number - a.number)) {
    if (bytes >= MAX_VERIFIED_BYTES) break;
    await requireIntactSstable(disk, directory, name);
    verified.push(name);
    bytes += sizeBytes;
  }
  return verified;
}

type FoundManifest =
  | { readonly name: string; readonly manifest: Manifest; readonly sizeBytes: number }
  | { readonly name: string; readonly problem: string };

async function readManifest(disk: ReadOnlyDisk, directory: string): Promise<FoundManifest> {
  const current = await disk.readFile(`${directory}/CURRENT`);
  if (current === undefined) return { name: 'CURRENT', problem: 'the file is missing' };
  const name = manifestNameIn(current);
  if (name === undefined) return { name: 'CURRENT', problem: 'it does not name a MANIFEST' };
  const file = await disk.readFile(`${directory}/${name}`);
  if (file === undefined) return { name: 'CURRENT', problem: `it names ${name}, which is missing` };
  const manifest = parseManifest(file);
  return manifest === undefined ? { name, problem: 'it cannot be read' } : { name, manifest, sizeBytes: file.length };
}

async function containsWrittenData(disk: ReadOnlyDisk, directory: string, names: readonly string[]): Promise<boolean> {
  if (numberedFileNames(names, '.ldb').length > 0) return true;
  for (const name of numberedFileNames(names, '.log'))
    if ((await sizeOf(disk, `${directory}/${name}`)) > 0) return true;
  return false;
}

/** Returns an empty list if the directory does not exist. */
export async function listFileNames(disk: ReadOnlyDisk, directory: string): Promise<readonly string[]> {
  try {
    return await disk.list(directory);
  } catch (error) {
    if (error instanceof DiskError && error.code === 'ENOENT') return [];
    throw error;
  }
}

/** Returns LevelDB's files with the extension, oldest first. */
function numberedFileNames(names: readonly string[], extension: string): readonly string[] {
  const found = names.filter((name) => /^\d+\.\w+$/.test(name) && name.endsWith(extension));
  return found.sort((a, b) => fileNumberOf(a) - fileNumberOf(b));
}

function fileNumberOf(name: string): number {
  return Number.parseInt(name, 10);
}

async function sizeOf(disk: ReadOnlyDisk, path: string): Promise<number> {
  return withResource(await disk.open(path, { create: false, isReadOnly: true }), (file) => file.size());
}

/** Cuts a file to `sizeBytes`, durably. */
export async function truncateFile(disk: Pick<Disk, 'open'>, path: string, sizeBytes: number): Promise<void> {
  await withResource(await disk.open(path, { create: false }), async (file) => {
    await file.truncate(sizeBytes);
    await file.sync();
  });
}
