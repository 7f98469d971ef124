interface Closable {
  close(): Promise<void> | void;
}

/** A stack of open resources, which are closed in reverse order. */
export class ResourceStack {
  readonly #closers: (() => Promise<void>)[] = [];

  /** Without `close`, the resource is closed by its own method. */
  add<T extends Closable>(thing: T): T;
  add<T>(thing: T, close: (thing: T) => Promise<void> | void): T;
  add<T>(thing: T, close = (it: T) => (it as Closable).close()): T {
    this.#closers.push(async () => close(thing));
    return thing;
  }

  async close(): Promise<void> {
    for (let closer = this.#closers.pop(); closer !== undefined; closer = this.#closers.pop()) await closer();
  }
}

/** Runs `use`, and closes the resource when that has succeeded or failed. */
export async function withResource<T extends Closable, R>(resource: T, use: (resource: T) => Promise<R>): Promise<R> {
  try {
    return await use(resource);
  } finally {
    await resource.close();
  }
}
