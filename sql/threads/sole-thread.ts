/**
 * Until a second thread starts, the first one is a single server, and stores no records for coordination. The others can
 * join only at a moment when nothing relies on that, such as running DDL or a table lock that they would not learn of.
 */

export class SoleThread {
  #isAlone: boolean;
  readonly #holds = new Set<unknown>();

  constructor(isAlone: boolean) {
    this.#isAlone = isAlone;
  }

  get isAlone(): boolean {
    return this.#isAlone;
  }

  /** If the thread is alone, it stays so until the reason is released. */
  hold(reason: unknown): void {
    this.#holds.add(reason);
  }

  release(reason: unknown): void {
    this.#holds.delete(reason);
  }

  /** Runs `work`, during which `isAlone` does not change. */
  async during<Result>(work: () => Promise<Result>): Promise<Result> {
    const reason = {};
    this.hold(reason);
    try {
      return await work();
    } finally {
      this.release(reason);
    }
  }

  /** Returns whether other threads may start. */
  tryEnd(): boolean {
    if (this.#holds.size === 0) this.#isAlone = false;
    return !this.#isAlone;
  }

  /** Returns a service that passes each call to one of two implementations. */
  choose<Service extends object>(alone: Service, shared: Service, always: Partial<Service> = {}): Service {
    const get = (_: unknown, name: string | symbol): unknown => {
      const service = name in always ? always : this.#isAlone ? alone : shared;
      const member: unknown = Reflect.get(service, name);
      return typeof member === 'function' ? member.bind(service) : member;
    };
    return new Proxy({}, { get }) as Service;
  }
}
