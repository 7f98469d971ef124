/** Follows the README with no flag at all, so it needs the default ports. */

import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { test } from 'node:test';
import { launchChromium } from '../support/chromium.ts';
import { serverLog } from '../support/internal-errors.ts';

const root = join(import.meta.dirname, '..', '..', '..');
const shoal = join(root, 'dist', 'cli', 'shoal.cjs');
const env = Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('SHOAL_')));

function found(pattern: RegExp, text: string): string {
  return pattern.exec(text)?.[1] ?? assert.fail(`nothing matches ${pattern}`);
}

test('a server starts, the shell runs the first query, and the dashboard opens in a browser', async (context) => {
  const readme = await readFile(join(root, 'README.md'), 'utf8');
  const url = found(/\[dashboard\][^`]*`(http:[^`]+)`/, readme);
  const cwd = await mkdtemp(join(tmpdir(), 'shoal-first-steps-'));
  const server = spawn(process.execPath, [shoal, 'start'], { cwd, env, stdio: ['ignore', 'pipe', serverLog()] });
  const exited = once(server, 'exit');
  context.after(async () => {
    server.kill();
    await exited;
    await rm(cwd, { recursive: true, force: true });
  });
  let greeting = '';
  for await (greeting of createInterface({ input: server.stdout! })) if (greeting.includes('Dashboard:')) break;
  assert.equal(found(/Dashboard: +(.*)/, greeting), url);

  const session = found(/\$ npx shoal shell\n([^`]*)```/, readme);
  const input = Array.from(session.matchAll(/^> (.*)$/gm), ([, line]) => line).join('\n');
  const shell = spawnSync(process.execPath, [shoal, 'shell'], { cwd, env, input, encoding: 'utf8' });
  const cellsOf = (text: string): string[] => text.match(/[\w.]+/g) ?? [];
  assert.deepEqual(cellsOf(shell.stdout), cellsOf(session.replace(/^> .*$/gm, '')), shell.stderr);

  const probe = JSON.parse(found(/HEALTHCHECK.*\n *CMD (\[.*\])/, await readFile(join(root, 'Dockerfile'), 'utf8')));
  assert.equal(spawnSync(process.execPath, probe.slice(1), { env }).status, 0, "the image's health check");

  const browser = await launchChromium();
  context.after(() => browser.close());
  const page = await browser.newPage();
  await page.goto(url);
  await page.getByRole('navigation').getByRole('link', { name: 'Statements' }).click();
  await page
    .getByText(/UPDATE .?item.? SET/)
    .first()
    .waitFor();
});
