/**
 * `npm run conformance:binlog -- FILE|DIRECTORY…`
 *
 * Checks binlog files written by MySQL servers. Each event is decoded and encoded again, and must give the same bytes.
 * Then each file is served as a Shoal binlog, and a client must receive it unchanged.
 */

import { readdir, readFile, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { MAGIC } from '../../../binlog/index.ts';
import { rewriteEvents } from './rewrite-events.ts';
import { isServedBack } from './served-back.ts';

async function filesOf(path: string): Promise<readonly string[]> {
  if (!(await stat(path)).isDirectory()) return [path];
  return (await readdir(path)).sort().map((name) => join(path, name));
}

let passed = 0;
let failed = 0;
const paths = (await Promise.all(process.argv.slice(2).map(filesOf))).flat();
for (const path of paths) {
  const file = await readFile(path);
  if (!file.subarray(0, MAGIC.length).equals(MAGIC)) continue;
  try {
    for (const { type, at, original, ours } of rewriteEvents(file)) {
      if (ours.equals(original)) passed++;
      else {
        failed++;
        console.log(
          `FAIL ${path}: type ${type} at ${at}\n  theirs ${original.toString('hex')}\n  ours   ${ours.toString('hex')}`,
        );
      }
    }
    if (await isServedBack(file)) passed++;
    else {
      failed++;
      console.log(`FAIL ${path}: a dump sends other bytes`);
    }
  } catch (error) {
    failed++;
    console.log(`FAIL ${path}: ${String(error)}`);
  }
}
console.log(`${passed} passed, ${failed} failed`);
process.exitCode = passed > 0 && failed === 0 ? 0 : 1;
