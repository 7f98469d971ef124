import { readFile, writeFile } from 'node:fs/promises';
import { EVENT_LENGTH_OFFSET, readEvents, writeEventChecksum } from '../../binlog/index.ts';

/** Changes the word `planted` and the checksum of its event, so that the file is intact. Returns that event's position. */
export async function plantDifference(path: string): Promise<number> {
  const bytes = await readFile(path);
  const { at } = [...readEvents(bytes)].find(({ body }) => body.includes('planted'))!;
  bytes.write('PLANTED', bytes.indexOf('planted'));
  writeEventChecksum(bytes.subarray(at, at + bytes.readUInt32LE(at + EVENT_LENGTH_OFFSET)));
  await writeFile(path, bytes);
  return at;
}
