/** Reads one input at the prompt, with history, search, completion and pasting. */

import type { Completion } from './completion.ts';
import { EditBuffer } from './edit-buffer.ts';
import type { Span } from './highlight.ts';
import type { History } from './history.ts';
import type { Keyboard, Keypress } from './keyboard.ts';
import { Screen, type ScreenContents } from './screen.ts';

export interface EditorOptions {
  readonly keyboard: Keyboard;
  readonly history: History;
  /** Enter runs complete text, and otherwise starts a new line. */
  readonly isComplete: (text: string) => boolean;
  readonly complete: (text: string, cursor: number) => Promise<Completion>;
  readonly highlight: (text: string) => readonly Span[];
}

/** In bracketed paste mode, the terminal marks pasted text, whose tabs and line breaks are then not taken for keys. */
const [PASTE_MODE_ON, PASTE_MODE_OFF] = ['\x1b[?2004h', '\x1b[?2004l'];
const [PASTE_START, PASTE_END] = ['\x1b[200~', '\x1b[201~'];
const KEY_ALIASES: Readonly<Record<string, string>> = {
  'ctrl-a': 'home',
  'ctrl-e': 'end',
  'ctrl-p': 'up',
  'ctrl-n': 'down',
  enter: 'return',
};

function nameOf({ key }: Keypress): string {
  const name = `${key.ctrl ? 'ctrl-' : ''}${key.meta ? 'alt-' : ''}${key.name}`;
  return KEY_ALIASES[name] ?? name;
}

function printableOf({ text, key }: Keypress): string | undefined {
  return text === undefined || key.ctrl || key.meta || /^[\x00-\x1f\x7f]/.test(text) ? undefined : text;
}

/** Ignores case, and keeps the spelling of the first word. */
function commonPrefix([first = '', ...others]: readonly string[]): string {
  let prefix = '';
  for (const character of first) {
    if (!others.every((word) => word.toLowerCase().startsWith((prefix + character).toLowerCase()))) break;
    prefix += character;
  }
  return prefix;
}

export class Editor {
  readonly #options: EditorOptions;
  readonly #screen = new Screen();
  #buffer = new EditBuffer();
  #prompt = '';
  /** The entry of the history that is shown, or -1 for the new input, which `#draft` keeps in the meantime. */
  #historyIndex = -1;
  #draft = '';
  #wasCarriageReturn = false;

  constructor(options: EditorOptions) {
    this.#options = options;
  }

  /** Returns undefined at Ctrl-D, or when the terminal is gone. */
  async read(prompt: string): Promise<string | undefined> {
    this.#prompt = prompt;
    this.#reset();
    const redraw = (): void => this.#screen.draw(this.#screenContents());
    process.stdout.on('resize', redraw).write(PASTE_MODE_ON);
    try {
      return await this.#edit();
    } finally {
      process.stdout.off('resize', redraw).write(PASTE_MODE_OFF);
    }
  }

  #reset(): void {
    this.#buffer = new EditBuffer();
    this.#historyIndex = -1;
  }

  #screenContents(): ScreenContents {
    return { prompt: this.#prompt, spans: this.#options.highlight(this.#buffer.text), cursor: this.#buffer.cursor };
  }

  /** Draws only when no key is waiting, so that a long paste is drawn once. CR LF counts as one key. */
  async #nextKey(): Promise<Keypress | undefined> {
    const { keyboard } = this.#options;
    if (!keyboard.hasKey) this.#screen.draw(this.#screenContents());
    const press = await keyboard.next();
    const isRepeat = press?.text === '\n' && this.#wasCarriageReturn;
    this.#wasCarriageReturn = press?.text === '\r';
    return isRepeat ? this.#nextKey() : press;
  }

  async #edit(): Promise<string | undefined> {
    for (;;) {
      let press = await this.#nextKey();
      if (press !== undefined && nameOf(press) === 'ctrl-r') press = await this.#searchHistory();
      if (press === undefined) return undefined;
      const [name, { text }] = [nameOf(press), this.#buffer];
      const isLeaving = name === 'ctrl-d' && text === '';
      if (isLeaving || (name === 'return' && this.#options.isComplete(text))) {
        this.#screen.finish(this.#screenContents());
        this.#options.history.add(text);
        return isLeaving ? undefined : text;
      }
      const printable = printableOf(press);
      if (printable !== undefined) this.#buffer.insert(printable);
      else if (press.key.sequence === PASTE_START) await this.#paste();
      else if (name === 'tab') await this.#complete();
      else this.#applyKeypress(name, press);
    }
  }

  #applyKeypress(name: string, { text, key }: Keypress): void {
    const buffer = this.#buffer;
    if (name === 'return' || name === 'alt-return') buffer.insert('\n');
    else if (name === 'home' || name === 'end')
      buffer.set(buffer.text, name === 'home' ? buffer.lineStart : buffer.lineEnd);
    else if (name === 'up' || name === 'down') this.#moveUpOrDown(name === 'up' ? -1 : 1);
    else if (name === 'ctrl-l') this.#screen.clear();
    else if (name === 'ctrl-z') this.#suspend();
    else if (name === 'ctrl-c') {
      const { prompt, spans } = this.#screenContents();
      this.#screen.finish({ prompt, spans: [...spans, { text: '^C', style: '' }] });
      this.#reset();
    } else buffer.press(text, key);
  }

  /** Moves between the lines of the input, and beyond them through the history. An unchanged entry is passed in one step. */
  #moveUpOrDown(step: -1 | 1): void {
    const { entries } = this.#options.history;
    const buffer = this.#buffer;
    const isBrowsing = buffer.text === entries[this.#historyIndex] && buffer.cursor === buffer.text.length;
    if (!isBrowsing && buffer.moveVertically(step)) return;
    const index = this.#historyIndex - step;
    if (index === entries.length) buffer.moveVertically(step);
    if (index < -1 || index >= entries.length) return;
    if (this.#historyIndex === -1) this.#draft = buffer.text;
    this.#historyIndex = index;
    buffer.set(entries[index] ?? this.#draft);
  }

  /** Searches the history as the user types. Returns the key that ends the search, which then applies to the match. */
  async #searchHistory(): Promise<Keypress | undefined> {
    const { entries } = this.#options.history;
    const [prompt, original] = [this.#prompt, this.#buffer.text];
    let [query, index, isFound] = ['', -1, true];
    try {
      for (;;) {
        this.#prompt = `(${isFound ? 'search' : 'not found'}: ${query}) `;
        const press = await this.#nextKey();
        if (press === undefined) return undefined;
        const [name, printable] = [nameOf(press), printableOf(press)];
        if (name === 'ctrl-g') this.#buffer.set(original);
        if (printable === undefined && name !== 'backspace' && name !== 'ctrl-r') return press;
        query = name === 'backspace' ? [...query].slice(0, -1).join('') : query + (printable ?? '');
        const from = name === 'ctrl-r' ? index + 1 : 0;
        const found = entries.findIndex((entry, i) => i >= from && entry.toLowerCase().includes(query.toLowerCase()));
        isFound = found >= 0;
        if (isFound) this.#buffer.set(entries[(index = found)]!);
      }
    } finally {
      this.#prompt = prompt;
    }
  }

  async #paste(): Promise<void> {
    let pasted = '';
    for (;;) {
      const press = await this.#options.keyboard.next();
      if (press === undefined || press.key.sequence === PASTE_END || press.text === '\x03') break;
      pasted += press.key.sequence ?? '';
    }
    this.#buffer.insert(pasted.replace(/\r\n?/g, '\n'));
  }

  /** Inserts as much as all candidates share, and lists them if that adds nothing. At the start of a line, Tab indents. */
  async #complete(): Promise<void> {
    const buffer = this.#buffer;
    const { text, cursor, lineStart } = buffer;
    if (lineStart > 0 && text.slice(lineStart, cursor).trim() === '') return buffer.insert('\t');
    const { start, candidates } = await this.#options.complete(text, cursor);
    const prefix = commonPrefix(candidates);
    if (candidates.length === 1 || prefix.length > cursor - start) return buffer.insert(prefix, start);
    if (candidates.length === 0) return;
    this.#screen.finish(this.#screenContents());
    this.#screen.list(candidates);
  }

  /** Stops the process group, as Ctrl-Z does outside raw mode. The call returns when the job is continued. */
  #suspend(): void {
    if (process.platform === 'win32') return;
    this.#screen.finish(this.#screenContents());
    process.stdout.write(PASTE_MODE_OFF);
    this.#options.keyboard.release();
    process.kill(0, 'SIGTSTP');
    this.#options.keyboard.acquire();
    process.stdout.write(PASTE_MODE_ON);
  }
}
