/**
 * Starts child processes with node:child_process. Parent and child share two inherited sockets (pipes on Windows),
 * which no other process can reach and which close when either side exits.
 *
 * The first socket (the "link") carries messages. The second (the "lifeline") carries interrupts and liveness probes,
 * and its closing tells the child that the parent has died. A separate thread in the child watches the second socket,
 * because the main thread may be busy.
 */

import { spawn } from 'node:child_process';
import { closeSync, fstatSync, readdirSync } from 'node:fs';
import { connect, Socket } from 'node:net';
import { Worker } from 'node:worker_threads';
import { tryOr } from '../../bugs.ts';
import type { Connection } from '../env.ts';
import {
  type ChildProcess,
  MAX_REMEMBERED_INTERRUPTS,
  type ParentLink,
  type ProcessExit,
  type Processes,
} from '../processes.ts';
import { readDirectly, writeDirectly } from './direct-socket.ts';
import { wrapSocket } from './real-network.ts';
import { connectionOver, parentThreadLink } from './real-threads.ts';
import { runtime } from './runtime.ts';

/** File descriptor numbers in the child. */
const PARENT_CHANNEL_FD = 3;
const WATCHDOG_PIPE_FD = 4;

/** A liveness probe. All other numbers on the lifeline identify jobs to interrupt. */
const LIVENESS_PROBE = 0;

const MAX_STDERR_TAIL = 4096;
/** Sizes V8's pool of compiler and GC threads to the number of cores minus one, instead of four. */
const AUTO_THREAD_POOL_FLAG = '--v8-pool-size=0';
/** V8 sizes the young generation by the machine's memory, so for a smaller heap it must be reduced too. */
const SMALL_HEAP_MEGABYTES = 512;
const MAX_SEMI_SPACE_MEGABYTES = 16;

/** Larger messages may not fit into the socket's buffer, and the stream costs little in comparison. */
const MAX_DIRECT_BYTES = 16_384;

/** Most messages on a link are small, so it bypasses Node's streams where it can. */
function connectionOverSocket(socket: Socket): Connection {
  return {
    ...wrapSocket(socket),
    write: (bytes) => {
      const taken = bytes.length > MAX_DIRECT_BYTES ? 0 : writeDirectly(socket, bytes, bytes.length);
      return taken === bytes.length || socket.write(bytes.subarray(taken));
    },
    onData: (listener) => {
      readDirectly(socket, listener);
      socket.on('data', listener);
    },
  };
}

function start(
  keepsParentAlive: boolean,
  ...[script, heapMegabytes, ...scriptArguments]: Parameters<Processes['start']>
): ChildProcess {
  const flags = [`--max-old-space-size=${heapMegabytes}`, AUTO_THREAD_POOL_FLAG];
  const semiSpaceMb = heapMegabytes < SMALL_HEAP_MEGABYTES ? Math.ceil(heapMegabytes / 64) : MAX_SEMI_SPACE_MEGABYTES;
  flags.push(`--max-semi-space-size=${semiSpaceMb}`);
  const child = spawn(process.execPath, [...flags, script, ...scriptArguments], {
    // Node's sockets need 'overlapped' on Windows. On other systems it means 'pipe'.
    stdio: ['ignore', 'ignore', 'pipe', 'overlapped', 'overlapped'],
    // A child has no store, so it needs fewer I/O threads than its parent.
    // Without BUN_BE_BUN, an application that Bun has compiled into an executable would start itself.
    env: { ...process.env, NODE_OPTIONS: '', UV_THREADPOOL_SIZE: '8', BUN_BE_BUN: '1' },
    windowsHide: true,
  });
  if (!keepsParentAlive) for (const handle of [child, ...child.stdio]) (handle as Partial<Socket> | null)?.unref?.();
  let lastWords = '';
  child.stderr?.setEncoding('utf8').on('data', (text: string) => {
    lastWords = (lastWords + text).slice(-MAX_STDERR_TAIL);
  });
  let unansweredProbes = 0;
  const lifeline = child.stdio[WATCHDOG_PIPE_FD] as Socket;
  lifeline.on('error', () => undefined);
  lifeline.on('data', () => {
    unansweredProbes = 0;
  });
  const send = (work: number): void => {
    const bytes = Buffer.alloc(4);
    bytes.writeUInt32LE(work);
    lifeline.write(bytes);
  };
  return {
    processId: child.pid,
    connection: connectionOverSocket(child.stdio[PARENT_CHANNEL_FD] as Socket),
    interrupt: send,
    probe: () => {
      unansweredProbes++;
      send(LIVENESS_PROBE);
    },
    get unansweredProbes() {
      return unansweredProbes;
    },
    kill: () => void child.kill('SIGKILL'),
    ending: new Promise<ProcessExit>((resolve) => {
      child.once('error', (error) => resolve({ code: undefined, signal: undefined, lastWords: error.message }));
      child.once('close', (code, signal) =>
        resolve({ code: code ?? undefined, signal: signal ?? undefined, lastWords }),
      );
    }),
  };
}

export const realProcesses: Processes = { start: (...args) => start(true, ...args) };

/** Starts processes that do not keep this one alive. */
export const backgroundProcesses: Processes = { start: (...args) => start(false, ...args) };

/** Bun's Socket ignores the option `fd`, which its `connect` takes instead. */
function inheritedSocket(fd: number): Socket {
  return runtime === 'bun' ? connect({ fd, path: '' }) : new Socket({ fd });
}

const WATCHDOG_SCRIPT = `
const { connect, Socket } = require('node:net');
const { workerData: slots } = require('node:worker_threads');
const end = () => process.kill(process.pid, 'SIGKILL');
let rest = Buffer.alloc(0);
const lifeline = ${runtime === 'bun' ? 'connect' : 'new Socket'}({ fd: ${WATCHDOG_PIPE_FD} });
lifeline
  .on('error', end)
  .on('close', end)
  .on('data', (bytes) => {
    rest = Buffer.concat([rest, bytes]);
    for (; rest.length >= 4; rest = rest.subarray(4)) {
      const work = rest.readUInt32LE(0);
      if (work === ${LIVENESS_PROBE}) lifeline.write('.');
      else Atomics.store(slots, work % slots.length, work);
    }
  });
`;

/** Returns the slots in which the watching thread stores the interrupts. */
function startParentWatchdog(): Uint32Array {
  const slots = new Uint32Array(new SharedArrayBuffer(MAX_REMEMBERED_INTERRUPTS * 4));
  const limits = { maxOldGenerationSizeMb: 8, maxYoungGenerationSizeMb: 1 };
  new Worker(WATCHDOG_SCRIPT, { eval: true, workerData: slots, resourceLimits: limits }).unref();
  return slots;
}

/**
 * Node does not set close-on-exec for a socket that has moved between threads, so a child inherits the clients of its
 * parent's SQL threads. They would not see their connections close.
 */
function closeInheritedClients(): void {
  if (runtime !== 'node' || process.platform !== 'linux') return;
  for (const fd of tryOr([], () => readdirSync('/proc/self/fd').map(Number)))
    if (fd > WATCHDOG_PIPE_FD && tryOr(false, () => fstatSync(fd).isSocket())) closeSync(fd);
}

/** Called in a child process, or in a worker thread that replaces one. The child exits as soon as its parent does. */
export function connectToParent(): ParentLink {
  const thread = parentThreadLink();
  if (thread === undefined) closeInheritedClients();
  const slots = thread === undefined ? startParentWatchdog() : (thread.data as Uint32Array);
  return {
    connection:
      thread === undefined ? connectionOverSocket(inheritedSocket(PARENT_CHANNEL_FD)) : connectionOver(thread.port),
    isInterrupted: (work) => slots[work % MAX_REMEMBERED_INTERRUPTS] === work,
  };
}
