/** Reads scanners and always closes them. A short page can occur anywhere, so only an empty page ends a range. */

import type { KeyRange, KvPair } from '../../base/index.ts';
import type { Reader, Scanner, ScanOptions, Storage } from '../../tikv-lite/index.ts';

const PAGE_PAIRS = 256;

/** Yields pages that are not empty. The scanner is also closed if the caller leaves its loop early. */
export async function* pagesOf(scanner: Scanner, maxPairs = PAGE_PAIRS): AsyncGenerator<readonly KvPair[], void> {
  try {
    for (let page = await scanner.next(maxPairs); page.length > 0; page = await scanner.next(maxPairs)) yield page;
  } finally {
    scanner.close();
  }
}

/** Returns all pairs of a range that fits in memory. */
export async function scanAll(
  reader: Pick<Reader, 'scan'>,
  range: KeyRange,
  options: ScanOptions = {},
): Promise<readonly KvPair[]> {
  const all: KvPair[] = [];
  for await (const page of pagesOf(reader.scan(range, options))) all.push(...page);
  return all;
}

/** Like `scanAll`, at a new timestamp. */
export async function scanLatest(storage: Storage, range: KeyRange, options?: ScanOptions): Promise<readonly KvPair[]> {
  return await scanAll(storage.snapshot(await storage.currentTs()), range, options);
}

/** Returns at most `maxPairs` pairs, and none only if the range is empty. */
export async function firstPage(scanner: Scanner, maxPairs: number): Promise<readonly KvPair[]> {
  try {
    return await scanner.next(maxPairs);
  } finally {
    scanner.close();
  }
}

export async function firstPair(
  reader: Pick<Reader, 'scan'>,
  range: KeyRange,
  reverse = false,
): Promise<KvPair | undefined> {
  return (await firstPage(reader.scan(range, { reverse, limit: 1 }), 1))[0];
}
