/** Starts worker threads. A thread shares the address space of its process, but has its own heap and event loop. */

import { Socket } from 'node:net';
import { type MessagePort, parentPort, Worker, workerData } from 'node:worker_threads';
import { readBinary } from '../../codec/bytes.ts';
import type { BatchPort } from '../../threads/thread-link.ts';
import { ValueDecoder, ValueEncoder } from '../../threads/value-codec.ts';
import type { Connection } from '../env.ts';
import { MAX_REMEMBERED_INTERRUPTS, type Processes } from '../processes.ts';
import type { ParentThreadLink, Thread, ThreadPort } from '../threads.ts';

function wrapMessagePort(port: Worker | MessagePort): ThreadPort {
  return {
    send: (message, moved) => port.postMessage(message, moved as ArrayBuffer[] | undefined),
    onMessage: (listener) => {
      (port as MessagePort).on('message', listener);
      // Adding a message listener undoes `unref`, and the thread would keep the process alive.
      if (port instanceof Worker) port.unref();
    },
    close: () => (port instanceof Worker ? void port.terminate() : port.close()),
    onClose: (listener) => void (port as MessagePort).on(port instanceof Worker ? 'exit' : 'close', listener),
  };
}

/** Starts a thread that does not keep the process alive. It receives `data` from `parentThreadLink`. */
export function startThread(script: string, heapMegabytes: number, data: unknown, argv: string[] = []): Thread {
  const resourceLimits = { maxOldGenerationSizeMb: heapMegabytes };
  const worker = new Worker(script, { argv, workerData: data, execArgv: [], resourceLimits });
  worker.unref();
  let lastWords = '';
  worker.on('error', (error) => {
    lastWords = String(error);
  });
  return {
    ...wrapMessagePort(worker),
    ending: new Promise((resolve) => worker.once('exit', (code) => resolve({ code, signal: undefined, lastWords }))),
  };
}

/** Returns the link to the thread that started this one, or undefined in the main thread. */
export function parentThreadLink(): ParentThreadLink | undefined {
  return parentPort === null ? undefined : { port: wrapMessagePort(parentPort), data: workerData };
}

/** Whether `ThreadPort.send` can move a TCP socket that has not been read yet, as from Node 24.24 on. On Windows, only some versions can. */
export function canMoveSockets(): boolean {
  if (process.platform === 'win32') return false;
  return Object.getOwnPropertySymbols(Socket.prototype).some((key) => key.description === 'messaging_transfer_symbol');
}

/** Up to this size, a string is cheaper to send than a buffer, which needs memory outside the heap on both sides. */
const MAX_BATCH_BYTES_AS_STRING = 4096;

/** Sends batches in encoded form, as strings and buffers. Other messages pass by. */
export function batchesOver(port: ThreadPort): BatchPort {
  const [encoder, decoder] = [new ValueEncoder(), new ValueDecoder()];
  return {
    send: (batch) => {
      const bytes = encoder.encode(batch);
      const copy = bytes.length > MAX_BATCH_BYTES_AS_STRING ? new Uint8Array(bytes).buffer : undefined;
      port.send(copy ?? readBinary(bytes, 0, bytes.length), copy && [copy]);
    },
    onMessage: (listener) =>
      port.onMessage((message) => {
        if (typeof message === 'string') listener(decoder.decode(Buffer.from(message, 'latin1')) as unknown[]);
        else if (message instanceof ArrayBuffer) listener(decoder.decode(new Uint8Array(message)) as unknown[]);
      }),
  };
}

/** There is no backpressure: every write is posted to the other side at once. */
export function connectionOver(port: ThreadPort): Connection {
  return {
    remote: { host: 'localhost', port: 0 },
    write: (bytes) => {
      port.send(bytes);
      return true;
    },
    close: port.close,
    onData: (listener) => port.onMessage((bytes) => listener(bytes as Uint8Array)),
    onDrain: () => undefined,
    onClose: (listener) => port.onClose(() => listener(undefined)),
  };
}

/** Runs threads instead of child processes, for applications that embed the database. */
export const realThreads: Processes = {
  start(script, heapMegabytes, ...scriptArguments) {
    const interrupted = new Uint32Array(new SharedArrayBuffer(MAX_REMEMBERED_INTERRUPTS * 4));
    const thread = startThread(script, heapMegabytes, interrupted, [...scriptArguments]);
    return {
      processId: undefined,
      connection: connectionOver(thread),
      interrupt: (work) => void Atomics.store(interrupted, work % MAX_REMEMBERED_INTERRUPTS, work),
      // A thread needs no liveness probe, because it is part of this process.
      probe: () => undefined,
      unansweredProbes: 0,
      kill: thread.close,
      ending: thread.ending,
    };
  },
};
