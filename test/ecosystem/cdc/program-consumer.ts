/**
 * Runs an external program as a CDC consumer. The program receives `HOST PORT USER PASSWORD DIRECTORY POSITION`, prints
 * one change per line (see change-applier.ts), and exits when its standard input closes.
 */

import { type ChildProcessByStdio, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Readable, Writable } from 'node:stream';
import { type Change, ChangeApplier } from './change-applier.ts';
import type { Consumer, Surroundings } from './consumer.ts';
import { connectTo } from './mysql-replica.ts';

const MAX_COMPLAINT = 2000;
const GRACE_MS = 20_000;

export interface ProgramOptions {
  readonly name: string;
  readonly command: readonly [string, ...string[]];
  /**
   * It stores its own position and is stopped gracefully. Other programs are killed and given a position to resume
   * from.
   */
  readonly keepsPosition?: boolean;
}

type Program = ChildProcessByStdio<Writable, Readable, Readable>;

class ProgramConsumer implements Consumer {
  readonly copy: Consumer['copy'];
  readonly #options: ProgramOptions;
  readonly #surroundings: Surroundings;
  readonly #applier: ChangeApplier;
  #program: Program | undefined;
  #reading: Promise<void> = Promise.resolve();
  #said = '';
  #failure: string | undefined;
  #changes = 0;

  constructor(options: ProgramOptions, surroundings: Surroundings, applier: ChangeApplier, copy: Consumer['copy']) {
    this.#options = options;
    this.#surroundings = surroundings;
    this.#applier = applier;
    this.copy = copy;
    this.#start();
  }

  async stop(): Promise<void> {
    const program = this.#program;
    this.#program = undefined;
    if (program === undefined) return;
    const ended = program.exitCode === null && program.signalCode === null ? once(program, 'exit') : undefined;
    if (this.#options.keepsPosition === true) {
      program.stdin.end();
      const late = setTimeout(() => program.kill('SIGKILL'), GRACE_MS);
      await ended;
      clearTimeout(late);
    } else {
      program.kill('SIGKILL');
      await ended;
    }
    await this.#reading;
  }

  async resume(): Promise<void> {
    this.#start();
  }

  async complaint(): Promise<string | undefined> {
    const code = this.#program?.exitCode ?? null;
    if (this.#failure !== undefined) return `${this.#failure}\n${this.#said}`;
    return code === null ? undefined : `it ended with ${code}\n${this.#said}`;
  }

  progress(): number {
    return this.#changes;
  }

  lastWords(): string {
    return this.#said;
  }

  async close(): Promise<void> {
    this.#program?.kill('SIGKILL');
    this.#program = undefined;
    await this.#reading;
    this.#applier.close();
    this.copy.connection.destroy();
  }

  #start(): void {
    const { host, port, user, password } = this.#surroundings.source;
    const [command, ...first] = this.#options.command;
    const place = [host, String(port), user, password, this.#surroundings.directory, this.#applier.position];
    const program = spawn(command, [...first, ...place], {
      stdio: ['pipe', 'pipe', 'pipe'],
      env: { ...process.env, TZ: 'UTC' },
    });
    program.on('error', (error) => {
      this.#failure = String(error);
    });
    program.stdin.on('error', () => undefined);
    program.stderr.on('data', (chunk: Buffer) => {
      this.#said = (this.#said + chunk.toString('utf8')).slice(-MAX_COMPLAINT);
    });
    this.#program = program;
    this.#reading = this.#read(program);
  }

  /** Buffers changes until their transaction commits, because DDL among them could not be rolled back. */
  async #read(program: Program): Promise<void> {
    const waiting: Change[] = [];
    try {
      for await (const line of createInterface({ input: program.stdout })) {
        // Libraries also print banners to standard output.
        if (!line.startsWith('{')) continue;
        const change = JSON.parse(line) as Change;
        waiting.push(change);
        if (!('commit' in change)) this.#changes++;
        else for (const complete of waiting.splice(0)) await this.#applier.apply(complete);
      }
    } catch (error) {
      this.#failure = error instanceof Error ? error.message : String(error);
      program.stdout.resume();
    }
  }
}

export async function startProgram(options: ProgramOptions, surroundings: Surroundings): Promise<Consumer> {
  const { port } = await surroundings.copies();
  const prefix = `copy_${options.name.replace(/\W/g, '_')}`;
  const { file, position, milliseconds } = surroundings.source.start;
  const applier = await ChangeApplier.open(port, prefix, `${file}:${position}:${milliseconds}`, surroundings.isLeftOut);
  return new ProgramConsumer(options, surroundings, applier, { connection: await connectTo(port), prefix });
}
