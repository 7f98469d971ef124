/**
 * The `Processes` implementation on worker threads, for applications that embed the database and do not want child
 * processes. A thread shares the application's address space, but has its own heap and event loop.
 */

import { isMainThread, type MessagePort, parentPort, Worker, workerData } from 'node:worker_threads';
import type { Connection } from '../env.ts';
import type { ChildProcess, ParentLink, ProcessEnding, Processes } from '../processes.ts';

const INTERRUPTED_SLOTS = 1024;
const NOWHERE = { host: 'localhost', port: 0 };

/** The `workerData` of a thread. */
interface ThreadData {
  readonly interrupted: Uint32Array;
}

/** There is no backpressure: every write is posted to the other side at once. */
function connectionOver(port: Worker | MessagePort, close: () => void): Connection {
  return {
    remote: NOWHERE,
    write: (bytes) => {
      port.postMessage(bytes);
      return true;
    },
    close,
    onData: (listener) => {
      (port as MessagePort).on('message', (bytes: Uint8Array) => listener(bytes));
      // Adding a message listener undoes `unref`, and the thread would keep the application alive.
      if (port instanceof Worker) port.unref();
    },
    onDrain: () => undefined,
    onClose: (listener) =>
      void (port as MessagePort).on(port instanceof Worker ? 'exit' : 'close', () => listener(undefined)),
  };
}

export const realThreads: Processes = {
  start(script: string, heapMegabytes: number, ...scriptArguments: readonly string[]): ChildProcess {
    const interrupted = new Uint32Array(new SharedArrayBuffer(INTERRUPTED_SLOTS * 4));
    const data: ThreadData = { interrupted };
    const worker = new Worker(script, {
      argv: [...scriptArguments],
      workerData: data,
      execArgv: [],
      resourceLimits: { maxOldGenerationSizeMb: heapMegabytes },
    });
    worker.unref();
    let lastWords = '';
    worker.on('error', (error) => {
      lastWords = String(error);
    });
    return {
      processId: undefined,
      connection: connectionOver(worker, () => void worker.terminate()),
      interrupt: (work) => void Atomics.store(interrupted, work % INTERRUPTED_SLOTS, work),
      // A thread needs no liveness probe, because it is part of this process.
      probe: () => undefined,
      unansweredProbes: 0,
      kill: () => void worker.terminate(),
      ending: new Promise<ProcessEnding>((resolve) => {
        worker.once('exit', (code) => resolve({ code, signal: undefined, lastWords }));
      }),
    };
  },
};

/** Returns the link to the parent in a thread that `realThreads` started, and undefined elsewhere. */
export function connectToStarter(): ParentLink | undefined {
  if (isMainThread || parentPort === null) return undefined;
  const port = parentPort;
  const { interrupted } = workerData as ThreadData;
  return {
    connection: connectionOver(port, () => port.close()),
    isInterrupted: (work) => interrupted[work % INTERRUPTED_SLOTS] === work,
  };
}
