/** Parses LevelDB's property `sstables`, which has lines such as `--- level 1 ---` and ` 12:16865807['first key' … 'last key' …]`. */

export interface ListedTable {
  readonly number: number;
  readonly name: string;
  readonly sizeBytes: number;
}

export function tableName(number: number): string {
  return `${String(number).padStart(6, '0')}.ldb`;
}

/** Returns the newest level first, each in key order. The tables of level 0 overlap, so each of them is returned as a level of its own. */
export function levelsIn(listing: string): readonly (readonly ListedTable[])[] {
  const levels: ListedTable[][] = [];
  for (const part of listing.split(/^--- level /m).slice(1)) {
    const tables = Array.from(part.matchAll(/^ (\d+):(\d+)\[/gm), ([, number = '', size]) => ({
      number: Number(number),
      name: tableName(Number(number)),
      sizeBytes: Number(size),
    }));
    if (!part.startsWith('0 ')) levels.push(tables);
    else levels.push(...tables.sort((a, b) => b.number - a.number).map((table) => [table]));
  }
  return levels.filter((tables) => tables.length > 0);
}
