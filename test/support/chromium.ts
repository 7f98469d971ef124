/** Starts a headless Chromium for tests and benchmarks. Playwright only drives it, and never downloads a browser. */

import { spawnSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { type Browser, type BrowserContext, chromium, type LaunchOptions } from 'playwright-core';
import { installCommand } from './debian.ts';

const PROGRAM_NAMES = ['chromium', 'chromium-browser', 'google-chrome'];

/** Without these flags, Chromium contacts Google's servers at every start. */
const OFFLINE_FLAGS = [
  '--disable-gpu',
  '--disable-quic',
  '--no-first-run',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
];

function findOnPath(): string | undefined {
  const folders = (process.env['PATH'] ?? '').split(delimiter);
  return PROGRAM_NAMES.flatMap((name) => folders.map((folder) => join(folder, name))).find(existsSync);
}

/** Runs under a file lock, because several suites may need the browser at the same time. */
function installFromDebian(): string {
  const install = installCommand(['chromium']);
  spawnSync('flock', [join(tmpdir(), 'shoal-chromium.lock'), 'sh', '-c', install], { stdio: ['ignore', 2, 2] });
  const path = findOnPath();
  if (path === undefined)
    throw new Error('Chromium is missing: install it, or set CHROMIUM to the path of its program');
  return path;
}

/** Uses the program that CHROMIUM names, or else one on the PATH, or else installs Debian's. */
function launchOptions(): LaunchOptions {
  const executablePath = process.env['CHROMIUM'] ?? findOnPath() ?? installFromDebian();
  return { executablePath, headless: true, args: OFFLINE_FLAGS };
}

/** The caller closes it. */
export function launchChromium(): Promise<Browser> {
  return chromium.launch(launchOptions());
}

/** Starts Chromium with a profile on disk. The contexts of `launchChromium` keep IndexedDB in memory. */
export function launchChromiumProfile(directory: string): Promise<BrowserContext> {
  return chromium.launchPersistentContext(directory, launchOptions());
}
