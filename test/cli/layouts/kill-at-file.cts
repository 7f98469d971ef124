/** A preload that kills its process at one step. `KILL_AFTER` is `COUNT:PATTERN`: it has renamed or removed a matching path COUNT times. */

const fs = require('node:fs') as typeof import('node:fs');

const { KILL_AFTER = '' } = process.env;
const pattern = new RegExp(`${KILL_AFTER.slice(KILL_AFTER.indexOf(':') + 1)}$`);
let remaining = Number.parseInt(KILL_AFTER, 10);

function noteChange(path: unknown): void {
  if (!pattern.test(String(path)) || --remaining > 0) return;
  fs.writeSync(2, 'killed at the step\n');
  process.kill(process.pid, 'SIGKILL');
}

const { rename, rm } = fs.promises;
fs.promises.rename = (from, to) => rename(from, to).then(() => noteChange(to));
fs.promises.rm = (path, options) => rm(path, options).then(() => noteChange(path));
