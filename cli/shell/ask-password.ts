/** Asks for a password on the terminal without showing it. It works while standard input is a script. */

import { openSync } from 'node:fs';
import { createInterface } from 'node:readline';
import { ReadStream } from 'node:tty';
import { tryOr } from '../../base/index.ts';

const INTERRUPTED_EXIT_CODE = 130;

/** Returns undefined if the process has no terminal. */
export async function askPassword(): Promise<string | undefined> {
  const input = process.stdin.isTTY === true ? process.stdin : openTerminal();
  if (input === undefined) return undefined;
  // Without an output stream, readline edits the line but does not echo it.
  const lines = createInterface({ input, terminal: true, historySize: 0 });
  lines.on('SIGINT', () => {
    lines.close();
    process.stderr.write('\n');
    process.exit(INTERRUPTED_EXIT_CODE);
  });
  process.stderr.write('Enter password: ');
  const password = await new Promise<string>((resolve) => lines.once('line', resolve).once('close', () => resolve('')));
  lines.close();
  if (input !== process.stdin) input.destroy();
  process.stderr.write('\n');
  return password;
}

function openTerminal(): ReadStream | undefined {
  const path = process.platform === 'win32' ? '\\\\.\\CONIN$' : '/dev/tty';
  return tryOr(undefined, () => new ReadStream(openSync(path, 'r+')));
}
