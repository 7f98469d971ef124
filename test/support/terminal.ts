/**
 * Runs a command in a pseudo-terminal, and reads its screen through a terminal emulator. Node cannot open a
 * pseudo-terminal by itself, so Python's `pty` module does that.
 */

import { type ChildProcessWithoutNullStreams, spawn } from 'node:child_process';
import { EventEmitter, once } from 'node:events';
import xterm from '@xterm/headless';

const RELAY = `
import fcntl, os, pty, select, struct, sys, termios
pid, terminal = pty.fork()
if pid == 0:
    fcntl.ioctl(0, termios.TIOCSWINSZ, struct.pack('4H', int(sys.argv[1]), int(sys.argv[2]), 0, 0))
    os.execvp(sys.argv[3], sys.argv[3:])
try:
    while True:
        source = select.select([terminal, 0], [], [])[0][0]
        data = os.read(source, 1024)
        if not data: break
        os.write(1 if source == terminal else terminal, data)
except OSError:
    pass
os.close(terminal)
sys.exit(os.waitstatus_to_exitcode(os.waitpid(pid, 0)[1]))`;

const [ROWS, COLUMNS] = [24, 80];
const WAIT_LIMIT_MS = 60_000;

export const KEYS = {
  up: '\x1b[A',
  down: '\x1b[B',
  left: '\x1b[D',
  backspace: '\x7f',
  ctrlA: '\x01',
  ctrlC: '\x03',
  ctrlD: '\x04',
  ctrlR: '\x12',
  ctrlW: '\x17',
} as const;

export class Terminal {
  readonly exitCode: Promise<number>;
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #emulator = new xterm.Terminal({ rows: ROWS, cols: COLUMNS, allowProposedApi: true });
  readonly #changes = new EventEmitter();

  constructor(command: readonly string[], directory: string, environment: Readonly<Record<string, string>> = {}) {
    const env = { ...process.env, TERM: 'xterm-256color', NO_COLOR: '', PAGER: '', ...environment };
    this.#child = spawn('python3', ['-c', RELAY, String(ROWS), String(COLUMNS), ...command], { cwd: directory, env });
    for (const stream of [this.#child.stdout, this.#child.stderr])
      stream.on('data', (data: Buffer) => this.#emulator.write(data, () => this.#changes.emit('change')));
    this.exitCode = once(this.#child, 'close').then(([code]) => code as number);
  }

  /** The lines of the screen and of the scrollback, without trailing blanks. */
  get lines(): readonly string[] {
    const buffer = this.#emulator.buffer.active;
    const lines = Array.from({ length: buffer.length }, (_, y) => buffer.getLine(y)!.translateToString().trimEnd());
    return lines.slice(0, lines.findLastIndex((line) => line !== '') + 1);
  }

  get cursor(): { readonly line: number; readonly column: number } {
    const { baseY, cursorY, cursorX } = this.#emulator.buffer.active;
    return { line: baseY + cursorY, column: cursorX };
  }

  /** Returns the character and the palette color, or -1, of each column of a line. */
  cells(line: number): readonly { readonly text: string; readonly color: number }[] {
    const cells = this.#emulator.buffer.active.getLine(line)!;
    return Array.from({ length: COLUMNS }, (_, x) => ({
      text: cells.getCell(x)!.getChars(),
      color: cells.getCell(x)!.getFgColor(),
    }));
  }

  type(keys: string): void {
    this.#child.stdin.write(keys);
  }

  /** Types the keys, and waits until the text of the terminal matches. */
  async expect(keys: string, pattern: RegExp): Promise<void> {
    if (keys !== '') this.type(keys);
    await this.until(() => pattern.test(this.lines.join('\n')), String(pattern));
  }

  async until(condition: () => boolean, description: string): Promise<void> {
    const signal = AbortSignal.timeout(WAIT_LIMIT_MS);
    while (!condition())
      await once(this.#changes, 'change', { signal }).catch(() => {
        throw new Error(`expected ${description}, but the terminal shows:\n${this.lines.join('\n')}`);
      });
  }

  /** Hangs up the terminal. */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#child.stdin.end();
    await this.exitCode;
  }
}
