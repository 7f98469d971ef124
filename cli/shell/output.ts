/** Where the shell's text goes: standard output, a pager, or standard error for messages. */

import { type ChildProcess, spawn } from 'node:child_process';
import type { Writable } from 'node:stream';
import { Progress } from '../progress.ts';
import { escapeControlCharacters, widthOf } from './text-width.ts';

/** `auto` pages only what is higher than the terminal. */
export type Pager = { readonly when: 'auto' | 'always'; readonly command: string } | undefined;

/** Lets a pager have the keyboard, and returns a function that takes it back. */
export type SuspendTerminalInput = () => () => void;

/** `less` then leaves the text on the screen, and scrolls wide tables sideways. */
const LESS_OPTIONS = '-FSX';
/** The exit codes of a shell for a command that it cannot run. */
const NOT_RUNNABLE_EXIT_CODES: ReadonlySet<number | null> = new Set([126, 127]);

export function defaultPagerCommand(): string {
  return process.env['PAGER'] || (process.platform === 'win32' ? 'more' : 'less');
}

/** Resolves when the stream has taken the text, or has failed because its reader is gone. */
function writeTo(stream: Writable, text: string): Promise<void> {
  return new Promise((resolve) => stream.write(text, () => resolve()));
}

function isHigherThanTerminal(text: string): boolean {
  const { columns, rows } = process.stdout;
  if (!(rows > 0 && columns > 0)) return false;
  const lines = text.split('\n', rows + 1);
  return lines.reduce((sum, line) => sum + Math.max(1, Math.ceil(widthOf(line) / columns)), 0) > rows;
}

interface RunningPager {
  readonly child: ChildProcess;
  readonly closed: Promise<void>;
  /** The first text, which is printed if the pager cannot be started. */
  readonly first: string;
}

export class Output {
  readonly progress = new Progress(process.stderr);
  readonly isTerminal = process.stdout.isTTY === true;
  pager: Pager;
  lendTerminal: SuspendTerminalInput = () => () => {};
  #runningPager: RunningPager | undefined;

  get isPaging(): boolean {
    return this.#runningPager !== undefined;
  }

  /** True if the user has left the pager, so that the rest of the result is not needed. */
  get isPagerClosed(): boolean {
    return this.#runningPager?.child.exitCode === 0;
  }

  async print(text: string): Promise<void> {
    this.progress.clear();
    await writeTo(process.stdout, this.isTerminal ? escapeControlCharacters(text, '\n\t') : text);
  }

  warn(message: string): void {
    this.progress.clear();
    process.stderr.write(`${escapeControlCharacters(message, '\n\t')}\n`);
  }

  /** Prints part of a result set. `endResult` must follow. */
  async printResult(text: string): Promise<void> {
    if (text === '') return;
    const { pager } = this;
    if (pager !== undefined && (pager.when === 'always' || isHigherThanTerminal(text)))
      this.#runningPager ??= this.#startPager(pager.command, text);
    await (this.#runningPager === undefined
      ? this.print(text)
      : writeTo(this.#runningPager.child.stdin!, escapeControlCharacters(text, '\n\t')));
  }

  /** Waits until the user has left the pager. */
  async endResult(): Promise<void> {
    if (this.#runningPager === undefined) return;
    const { child, closed, first } = this.#runningPager;
    child.stdin!.end();
    await closed;
    this.#runningPager = undefined;
    if (child.pid !== undefined && !NOT_RUNNABLE_EXIT_CODES.has(child.exitCode)) return;
    await this.print(first);
    this.warn(`The pager '${this.pager?.command}' cannot be run and is now off. The output above may be incomplete.`);
    this.pager = undefined;
  }

  #startPager(command: string, first: string): RunningPager {
    this.progress.clear();
    const takeBack = this.lendTerminal();
    const env = { LESS: LESS_OPTIONS, LESSCHARSET: 'utf-8', ...process.env };
    const child = spawn(command, { shell: true, stdio: ['pipe', 'inherit', 'inherit'], env });
    // The user may leave the pager before it has read everything. A failure to start is handled after 'close'.
    child.stdin.on('error', () => {});
    child.on('error', () => {});
    const closed = new Promise((resolve) => child.on('close', resolve)).then(takeBack);
    return { child, closed, first };
  }
}
