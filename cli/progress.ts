/** Prints the progress of a command. The current status is one line that a terminal updates in place, and a log repeats. */

const TERMINAL_INTERVAL_MS = 200;
const LOG_INTERVAL_MS = 10_000;
const CLEAR_LINE = '\r\x1b[K';
const BAR_CELLS = 20;

/** Formats the completed share of `total`, such as `[#####...............] 25%`. */
export function progressBar(done: number, total: number): string {
  const share = total > 0 ? Math.min(1, done / total) : 0;
  return `[${'#'.repeat(Math.floor(share * BAR_CELLS)).padEnd(BAR_CELLS, '.')}] ${Math.floor(share * 100)}%`;
}

export class Progress {
  readonly #output: NodeJS.WriteStream;
  readonly #isTerminal: boolean;
  readonly #warnings = new Set<string>();
  #isShown = false;

  /** A command whose standard output is data passes `process.stderr`. */
  constructor(output: NodeJS.WriteStream = process.stdout) {
    this.#output = output;
    this.#isTerminal = output.isTTY === true;
  }

  line(text: string): void {
    this.#output.write(`${this.#isTerminal ? CLEAR_LINE : ''}${text}\n`);
  }

  /** Prints each warning once, although a step may be repeated. */
  warn(text: string): void {
    if (this.#warnings.has(text)) return;
    this.#warnings.add(text);
    this.line(`warning: ${text}`);
  }

  /** Removes the status from a terminal, before the caller prints something itself. */
  clear(): void {
    if (this.#isShown) this.#output.write(CLEAR_LINE);
    this.#isShown = false;
  }

  /** Shows `status` periodically while `work` runs, unless it returns undefined. Calls must not be nested. */
  async during<Result>(status: () => string | undefined, work: () => Promise<Result>): Promise<Result> {
    const show = (): void => {
      const text = status();
      if (text === undefined) this.clear();
      else if (this.#isTerminal) this.#output.write(CLEAR_LINE + text.slice(0, (this.#output.columns || 80) - 1));
      else this.line(text);
      this.#isShown = this.#isTerminal && text !== undefined;
    };
    const timer = setInterval(show, this.#isTerminal ? TERMINAL_INTERVAL_MS : LOG_INTERVAL_MS);
    try {
      return await work();
    } finally {
      clearInterval(timer);
      this.clear();
    }
  }
}
