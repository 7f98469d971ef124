/** A server with a limited heap and `probe.ts`, and the ways to run a shape on it. */

import { once } from 'node:events';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { setTimeout as delay } from 'node:timers/promises';
import { type Connection, createConnection } from 'mysql2/promise';
import { threadConnections } from '../cli/thread-connections.ts';
import { type ServerProcess, startServer } from '../support/server-process.ts';
import type { Reading } from './probe.ts';
import { type Request, type Script, type Shape, TABLES } from './shape.ts';

export interface Outcome extends Reading {
  readonly error?: { readonly errno?: number; readonly message: string } | undefined;
}

export type Interruption = 'KILL QUERY' | 'max_execution_time';

/** A run that is ready to be measured. */
export interface Run {
  readonly connection: Connection;
  readonly requests: readonly Request[];
  send(): Promise<Outcome['error']>;
}

const HEAP_MB = 2048;
const POLL_MS = 250;
/** How much longer than its CPU time a run may take on a loaded machine. */
const MAX_SLOWDOWN = 10;

export class ProbedServer {
  readonly process: ServerProcess;
  /** A second connection, which stays idle during a run. */
  readonly other: Connection;
  /** One for each thread, beginning with the store's. */
  readonly #probes: readonly { readonly socket: Socket; readonly answers: AsyncIterator<string> }[];
  #runCount = 0;

  private constructor(process: ServerProcess, other: Connection, sockets: readonly Socket[]) {
    this.process = process;
    this.other = other.on('error', () => undefined);
    this.#probes = sockets.map((socket) => ({
      socket: socket.setNoDelay().on('error', () => undefined),
      answers: createInterface({ input: socket })[Symbol.asyncIterator](),
    }));
  }

  static async start(checkout: string | undefined): Promise<ProbedServer> {
    const sockets: Socket[] = [];
    const listener = createServer((socket) => sockets.push(socket)).listen(0, '127.0.0.1');
    await once(listener, 'listening');
    const probe = new URL(`probe.js?port=${(listener.address() as AddressInfo).port}`, import.meta.url);
    const nodeArguments = [`--max-old-space-size=${HEAP_MB}`, `--import=${probe}`];
    const process = await startServer({ checkout, nodeArguments });
    const threads = Math.max(1, (await threadConnections(process)).length);
    while (sockets.length < threads) await once(listener, 'connection');
    listener.close();
    return new ProbedServer(process, await createConnection(process.url), sockets);
  }

  async stop(): Promise<void> {
    await this.process.kill();
    await rm(this.process.dataDirectory, { recursive: true, force: true });
  }

  #askAll<Answer>(command = 'read'): Promise<Answer[]> {
    return Promise.all(
      this.#probes.map(async ({ socket, answers }) => {
        socket.write(`${command}\n`);
        const { done, value } = await answers.next();
        if (done === true) throw new Error('the server ended');
        return JSON.parse(value) as Answer;
      }),
    );
  }

  /** Returns the work and the memory of all threads, and the longest hold of any. */
  async ask(): Promise<Reading> {
    return (await this.#askAll<Reading>()).reduce((sum, { cpuMs, holdMs, memoryBytes }) => ({
      cpuMs: sum.cpuMs + cpuMs,
      holdMs: Math.max(sum.holdMs, holdMs),
      memoryBytes: sum.memoryBytes + memoryBytes,
    }));
  }

  /** Calls `use` with a new connection and a new database, in which the setup of the shape has run. */
  async withRun<Result>(shape: Shape, size: number, use: (run: Run) => Promise<Result>): Promise<Result> {
    const id = `run${++this.#runCount}`;
    const generated = shape.generate(size, id);
    const script: Script = typeof generated === 'object' && 'run' in generated ? generated : { run: generated };
    const requests = [script.run].flat();
    const connection = await createConnection({
      uri: this.process.url,
      multipleStatements: true,
      disableEval: true,
      rowsAsArray: true,
    });
    connection.on('error', () => undefined);
    const send = async (): Promise<Outcome['error']> => {
      try {
        for (const request of requests) {
          if (typeof request === 'string') await connection.query(request);
          else await connection.execute(request.prepared, [...request.values]);
        }
        return undefined;
      } catch (error) {
        return error as Error;
      }
    };
    try {
      for (const sql of [`CREATE DATABASE ${id}`, `USE ${id}`, ...TABLES, ...(script.setup ?? [])])
        await connection.query(sql);
      return await use({ connection, requests, send });
    } finally {
      connection.destroy();
      await this.other.query(`DROP DATABASE IF EXISTS ${id}`);
    }
  }

  /** Writes a CPU profile to the file `profile`, if it is given. */
  measure(shape: Shape, size: number, profile?: string): Promise<Outcome> {
    return this.withRun(shape, size, async ({ send }) => {
      await this.#askAll(profile && 'start profile');
      const error = await send();
      const reading = await this.ask();
      if (profile !== undefined) await writeFile(profile, JSON.stringify((await this.#askAll('stop profile'))[0]));
      return { ...reading, error };
    });
  }

  /** Resolves when the server has worked for so long, even if it answers nobody, or has been idle for much longer. */
  async waitForWork(workMs: number, signal: AbortSignal): Promise<void> {
    const file = `/proc/${this.process.child.pid}/schedstat`;
    const cpuMs = (): Promise<number> =>
      readFile(file, 'latin1').then(
        (text) => Number.parseInt(text, 10) / 1e6,
        () => 0,
      );
    const startMs = await cpuMs();
    for (let waitedMs = 0; waitedMs < MAX_SLOWDOWN * workMs && (await cpuMs()) - startMs < workMs; waitedMs += POLL_MS)
      await delay(POLL_MS, undefined, { signal });
  }

  /**
   * Interrupts the shape after `afterMs`. `cpuMs` is the work that followed, and `holdMs` covers the whole run. Returns
   * undefined if the interruption does not apply: `max_execution_time` limits only queries, and both end one statement.
   */
  interrupt(shape: Shape, how: Interruption, afterMs: number): Promise<Outcome | undefined> {
    return this.withRun(shape, shape.size, async ({ connection, requests: [first, second], send }) => {
      if (second !== undefined) return undefined;
      if (how === 'max_execution_time') {
        if (typeof first !== 'string' || !/^(SELECT|WITH)/.test(first)) return undefined;
        await connection.query(`SET max_execution_time = ${afterMs}`);
      }
      await this.ask();
      const sent = send();
      await delay(afterMs);
      const killed = how === 'KILL QUERY' ? this.other.query(`KILL QUERY ${connection.threadId}`) : undefined;
      const [before, error] = await Promise.all([this.ask(), sent, killed]);
      const rest = await this.ask();
      return { ...rest, holdMs: Math.max(before.holdMs, rest.holdMs), error };
    });
  }
}
