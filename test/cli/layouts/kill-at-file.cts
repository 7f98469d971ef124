/**
 * A preload that crashes a whole server at one step. `KILL_AFTER` is `COUNT:PATTERN`: all processes that have this preload
 * are killed once one of them has renamed or removed a matching path COUNT times. Each running one has a file in the folder `KILL_LIST`.
 */

const fs = require('node:fs') as typeof import('node:fs');

const { KILL_AFTER = '', KILL_LIST = '' } = process.env;
const pattern = new RegExp(`${KILL_AFTER.slice(KILL_AFTER.indexOf(':') + 1)}$`);
let remaining = Number.parseInt(KILL_AFTER, 10);

function noteChange(path: unknown): void {
  if (!pattern.test(String(path)) || --remaining > 0) return;
  const others = fs.readdirSync(KILL_LIST).map(Number);
  for (const pid of others.filter((one) => one !== process.pid)) process.kill(pid, 'SIGKILL');
  process.kill(process.pid, 'SIGKILL');
}

fs.writeFileSync(`${KILL_LIST}/${process.pid}`, '');
process.on('exit', () => fs.rmSync(`${KILL_LIST}/${process.pid}`));
const { rename, rm } = fs.promises;
fs.promises.rename = (from, to) => rename(from, to).then(() => noteChange(to));
fs.promises.rm = (path, options) => rm(path, options).then(() => noteChange(path));
