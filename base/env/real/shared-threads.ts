/** The `Threads` implementation on node:worker_threads. */

import { type MessagePort, parentPort, Worker, workerData } from 'node:worker_threads';
import type { ThreadPort, ThreadStart, Threads } from '../threads.ts';

/** The `workerData` of a thread. The property distinguishes it from the threads that stand in for processes. */
interface StartData {
  readonly sharing?: { readonly data: unknown };
}

function portOver(port: Worker | MessagePort): ThreadPort {
  return {
    send: (message, moved) => port.postMessage(message, moved),
    onMessage: (listener) => {
      (port as MessagePort).on('message', listener);
      // Adding a message listener undoes `unref`.
      if (port instanceof Worker) port.unref();
    },
  };
}

/** Returns threads that run `script`, each with a heap limit of `heapMegabytes`. */
export function threadsOf(script: string, heapMegabytes: number): Threads {
  return {
    start(data) {
      const worker = new Worker(script, {
        workerData: { sharing: { data } } satisfies StartData,
        execArgv: [],
        resourceLimits: { maxOldGenerationSizeMb: heapMegabytes },
      });
      worker.unref();
      let failure: string | undefined;
      worker.on('error', (error) => {
        failure = String(error);
      });
      return {
        ...portOver(worker),
        kill: () => void worker.terminate(),
        ending: new Promise((resolve) => worker.once('exit', () => resolve(failure))),
      };
    },
  };
}

/** Returns the link to the starting thread in a thread that `threadsOf` started, and undefined elsewhere. */
export function threadStart(): ThreadStart | undefined {
  const sharing = (workerData as StartData | null)?.sharing;
  return sharing === undefined || parentPort === null ? undefined : { port: portOver(parentPort), data: sharing.data };
}
