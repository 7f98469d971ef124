/** Runs `shoal playground` as a child process and captures its log and the addresses of its components. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { noteInternalErrors } from './internal-errors.ts';
import { tikvFolder } from './tikv.ts';

const mainScript = join(import.meta.dirname, '..', '..', 'cli', 'shoal.cjs');
/** Below the ephemeral port range. On a shared machine, TEST_BASE_PORT selects another base. */
const FIRST_PORT = 20_000;
const GIVEN_PORT = process.env['TEST_BASE_PORT'];

export interface PlaygroundPart {
  readonly role: string;
  readonly name: string;
  readonly host: string;
  readonly port: number;
  readonly statusPort: number;
  readonly pid: number;
}

export class PlaygroundProcess {
  readonly child: ChildProcess;
  parts: readonly PlaygroundPart[] = [];
  /** Standard error so far. */
  log = '';
  #told: (() => void)[] = [];

  private constructor(child: ChildProcess) {
    this.child = child;
    child.stderr?.on('data', (chunk: Buffer) => {
      this.log += chunk.toString();
      noteInternalErrors(chunk.toString());
      for (const tell of this.#told.splice(0)) tell();
    });
  }

  /** Resolves when it is ready. Rejects with its log when it ends before. */
  static async start(args: readonly string[]): Promise<PlaygroundProcess> {
    const port = GIVEN_PORT ?? FIRST_PORT + (process.pid % 120) * 100;
    const tikv = tikvFolder === undefined ? [] : [`--tikv=${tikvFolder}`, '--insecure'];
    const words = [mainScript, 'playground', '--json', '--base-port', String(port), ...tikv, ...args];
    const child = spawn(process.execPath, words, { stdio: ['ignore', 'pipe', 'pipe'] });
    const playground = new PlaygroundProcess(child);
    const parts: PlaygroundPart[] = [];
    for await (const line of createInterface({ input: child.stdout })) {
      const told = JSON.parse(line) as PlaygroundPart & { readonly ready?: boolean };
      if (told.ready === true) {
        playground.parts = parts;
        return playground;
      }
      parts.push(told);
    }
    throw new Error(`the playground did not start: ${playground.log}`);
  }

  part(name: string): PlaygroundPart {
    const part = this.parts.find((one) => one.name === name);
    if (part === undefined) throw new Error(`there is no ${name}`);
    return part;
  }

  /** Waits until the log matches the pattern. */
  async says(what: RegExp): Promise<RegExpExecArray> {
    for (;;) {
      const found = what.exec(this.log);
      if (found !== null) return found;
      await new Promise<void>((resolve) => {
        this.#told.push(resolve);
      });
    }
  }

  async end(signal: NodeJS.Signals): Promise<number | null> {
    if (this.child.exitCode !== null || this.child.signalCode !== null) return this.child.exitCode;
    const ended = once(this.child, 'exit');
    this.child.kill(signal);
    const [code] = (await ended) as [number | null];
    return code;
  }
}

export function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch {
    return false;
  }
}
