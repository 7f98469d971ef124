/**
 * Remote procedure calls between two threads. Each side serves objects under a name, and calls the methods of the other's.
 * The calls and replies of one event-loop iteration travel in one message, in their order.
 *
 * Arguments and results are plain data. An error keeps its properties, and its class if the link knows that.
 */

import { reportIfBug } from '../bugs.ts';
import type { Timers } from '../env/env.ts';
import { ExpectedError } from '../expected-error.ts';
import { isPromise } from '../value-or-promise.ts';

/** Carries batches of plain data. */
export interface BatchPort {
  send(batch: readonly unknown[]): void;
  onMessage(listener: (batch: readonly unknown[]) => void): void;
}

/** The methods of an object, as another thread calls them. */
export type Remote<Service> = {
  readonly [Name in keyof Service]: Service[Name] extends (...args: infer Args) => infer Result
    ? (...args: Args) => Promise<Awaited<Result>>
    : never;
};

/** Like `Remote`, for calls that get no reply. */
export type Notified<Service> = {
  readonly [Name in keyof Service]: Service[Name] extends (...args: infer Args) => unknown
    ? (...args: Args) => void
    : never;
};

export type ErrorClass = abstract new (...args: never) => Error;

export class ThreadEndedError extends ExpectedError {
  override readonly name = 'ThreadEndedError';
}

const [CALL, RESULT, FAILURE] = [0, 1, 2] as const;
/** The id of a call that gets no reply. */
const NO_REPLY = 0;

type Item =
  | readonly [kind: typeof CALL, id: number, service: string, method: string, args: readonly unknown[]]
  | readonly [kind: typeof RESULT, id: number, value: unknown]
  | readonly [kind: typeof FAILURE, id: number, error: PackedError];

export interface PackedError {
  /** The position in the link's classes, or −1. */
  readonly known: number;
  readonly properties: object;
}

type Methods = Readonly<Record<string, (...args: readonly unknown[]) => unknown>>;

export class ThreadLink {
  /** The number of messages that this side has sent, and of the calls in them. */
  readonly sent = { messages: 0, calls: 0 };
  readonly #port: BatchPort;
  readonly #timers: Timers;
  readonly #errorClasses: readonly ErrorClass[];
  readonly #services = new Map<string, Methods>();
  readonly #waiting = new Map<number, { resolve(value: unknown): void; reject(error: unknown): void }>();
  #unsent: Item[] = [];
  #lastId = NO_REPLY;
  #isClosed = false;

  /** Both sides must give the same classes. */
  constructor(port: BatchPort, timers: Timers, errorClasses: readonly ErrorClass[] = []) {
    this.#port = port;
    this.#timers = timers;
    this.#errorClasses = errorClasses;
    port.onMessage((batch) => {
      if (!this.#isClosed) for (const item of batch) this.#receive(item as Item);
    });
  }

  serve<Service extends object>(name: string, service: Service): void {
    this.#services.set(name, service as Methods);
  }

  /** Its calls reject with ThreadEndedError once the link is closed. */
  remote<Service>(name: string): Remote<Service> {
    return stubOf((method, args) => this.#call(name, method, args));
  }

  notified<Service>(name: string): Notified<Service> {
    return stubOf((method, args) => this.#send([CALL, NO_REPLY, name, method, args]));
  }

  /** Is called when the other thread has ended. */
  close(): void {
    this.#isClosed = true;
    this.#unsent = [];
    for (const { reject } of this.#waiting.values()) reject(threadEnded());
    this.#waiting.clear();
  }

  packError(error: unknown): PackedError {
    const { name, message, stack } = error instanceof Error ? error : new Error(String(error));
    const known = this.#errorClasses.findIndex((errorClass) => error instanceof errorClass);
    return { known, properties: { ...(known >= 0 && (error as object)), name, message, stack } };
  }

  unpackError({ known, properties }: PackedError): Error {
    const error = new Error('');
    if (known >= 0) Object.setPrototypeOf(error, this.#errorClasses[known]!.prototype);
    return Object.assign(error, properties);
  }

  #call(service: string, method: string, args: readonly unknown[]): Promise<unknown> {
    if (this.#isClosed) return Promise.reject(threadEnded());
    return new Promise((resolve, reject) => {
      this.#waiting.set(++this.#lastId, { resolve, reject });
      this.#send([CALL, this.#lastId, service, method, args]);
    });
  }

  #send(item: Item): void {
    if (this.#isClosed) return;
    if (item[0] === CALL) this.sent.calls++;
    if (this.#unsent.push(item) === 1) this.#timers.nextTurn(this.flush);
  }

  /** Sends the calls so far without waiting for the end of this iteration of the event loop. */
  readonly flush = (): void => {
    const batch = this.#unsent;
    if (batch.length === 0) return;
    this.#unsent = [];
    this.sent.messages++;
    this.#port.send(batch);
  };

  #receive(item: Item): void {
    if (item[0] === CALL) {
      this.#answer(item[1], item[2], item[3], item[4]);
      return;
    }
    const call = this.#waiting.get(item[1])!;
    this.#waiting.delete(item[1]);
    if (item[0] === RESULT) call.resolve(item[2]);
    else call.reject(this.unpackError(item[2]));
  }

  #answer(id: number, service: string, method: string, args: readonly unknown[]): void {
    try {
      const result = this.#services.get(service)![method]!(...args);
      if (!isPromise(result)) this.#succeed(id, result);
      else {
        result.then(
          (value) => this.#succeed(id, value),
          (error: unknown) => this.#fail(id, error),
        );
      }
    } catch (error) {
      this.#fail(id, error);
    }
  }

  #succeed(id: number, value: unknown): void {
    if (id !== NO_REPLY) this.#send([RESULT, id, value]);
  }

  #fail(id: number, error: unknown): void {
    reportIfBug(error);
    if (id !== NO_REPLY) this.#send([FAILURE, id, this.packError(error)]);
  }
}

function threadEnded(): ThreadEndedError {
  return new ThreadEndedError('the other thread has ended');
}

/** Returns an object on which every name is a method. It has no `then`, so that a promise can resolve with it. */
function stubOf<Stub>(invoke: (method: string, args: readonly unknown[]) => unknown): Stub {
  const methods: Record<string, unknown> = {};
  const get = (_: unknown, name: string): unknown =>
    name === 'then' ? undefined : (methods[name] ??= (...args: readonly unknown[]) => invoke(name, args));
  return new Proxy(methods, { get }) as Stub;
}
