/** The part of `node:timers` that Shoal uses. The browser's functions are captured before a test can fake them. */

const { setTimeout: startTimeout, setInterval: startInterval, clearTimeout: cancel } = globalThis;

/** Timers do not keep a page alive, so `ref` and `unref` have nothing to do. */
class Timer {
  readonly id: ReturnType<typeof startTimeout>;

  constructor(id: ReturnType<typeof startTimeout>) {
    this.id = id;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}

export function setTimeout(callback: () => void, delayMs: number): Timer {
  return new Timer(startTimeout(callback, delayMs));
}

export function setInterval(callback: () => void, intervalMs: number): Timer {
  return new Timer(startInterval(callback, intervalMs));
}

export function clearTimeout({ id }: Timer): void {
  cancel(id);
}

const immediates: (() => void)[] = [];
let channel: InstanceType<typeof MessageChannel> | undefined;

/** Uses a message, because browsers delay nested timeouts by 4 ms, and by a second in a background tab. */
export function setImmediate(callback: () => void): void {
  if (channel === undefined) {
    channel = new MessageChannel();
    channel.port1.addEventListener('message', () => immediates.shift()?.());
    channel.port1.start();
  }
  immediates.push(callback);
  channel.port2.postMessage(undefined);
}
