/** Prints what a migration does. The current status is one line that a terminal updates in place, and a log repeats. */

const TERMINAL_INTERVAL_MS = 200;
const LOG_INTERVAL_MS = 10_000;
const CLEAR_LINE = '\r\x1b[K';

export function counted(count: number, noun: string): string {
  return `${count.toLocaleString('en-US')} ${noun}${count === 1 ? '' : 's'}`;
}

export class Progress {
  readonly #isTerminal = process.stdout.isTTY === true;
  readonly #warnings = new Set<string>();
  #timer: NodeJS.Timeout | undefined;

  line(text: string): void {
    process.stdout.write(`${this.#isTerminal ? CLEAR_LINE : ''}${text}\n`);
  }

  /** Prints each warning once, although a step may be repeated. */
  warn(text: string): void {
    if (this.#warnings.has(text)) return;
    this.#warnings.add(text);
    this.line(`warning: ${text}`);
  }

  /** Shows `status` periodically while `work` runs. Calls must not be nested. */
  async during<Result>(status: () => string, work: () => Promise<Result>): Promise<Result> {
    const show = (): void => {
      if (this.#isTerminal) process.stdout.write(CLEAR_LINE + status().slice(0, (process.stdout.columns || 80) - 1));
      else this.line(status());
    };
    this.#timer = setInterval(show, this.#isTerminal ? TERMINAL_INTERVAL_MS : LOG_INTERVAL_MS);
    try {
      return await work();
    } finally {
      clearInterval(this.#timer);
      if (this.#isTerminal) process.stdout.write(CLEAR_LINE);
    }
  }
}
