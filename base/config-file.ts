/** Parses the TOML configuration file. Every error names the line and, where there is one, the key. */

import { parse, TomlError } from 'smol-toml';
import { NOT_UTF8 } from './text-file.ts';

export class ConfigError extends Error {
  override readonly name = 'ConfigError';
}

export type ConfigTree = { [key: string]: unknown };

export function isConfigTree(value: unknown): value is ConfigTree {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

const BACKSLASH_HINT =
  "a backslash between double quotes starts an escape sequence; put a Windows path in single quotes, as in 'C:\\data'";
/** Common causes of syntax errors, each with a pattern that matches the line. */
const SYNTAX_ERROR_HINTS: readonly (readonly [RegExp, string])[] = [
  [/^[^#]*\ufffd/, NOT_UTF8],
  [/^[^#]*=\s*"[^"]*\\/, BACKSLASH_HINT],
  [/^[^#]*[\u2018-\u201e]/, 'use straight quotes instead of typographic ones'],
  [/^[^#"']*[\u00a0\u200b\ufeff]/, 'the line contains an invisible character, such as a no-break space'],
  [/^[^#=]*=\s*(?!true\b|false\b|[-+\d_]+\s*(#|$))[^\s"'[{#]/, 'text must be in quotes'],
];

export class ConfigFile {
  readonly path: string;
  readonly values: ConfigTree;
  readonly #lines: readonly string[];
  /** For each line, the full name of the table or key that it defines. It serves only to locate errors. */
  readonly #keyNamesByLine: readonly (string | undefined)[];

  /** Throws ConfigError for invalid syntax, and for values that were evidently misread. */
  constructor(path: string, text: string) {
    this.path = path;
    this.#lines = text.split(/\r\n?|\n/);
    this.#keyNamesByLine = keyNamesOfLines(this.#lines);
    this.values = this.#parse();
    for (const [table, settings] of Object.entries(this.values))
      for (const [key, value] of Object.entries(isConfigTree(settings) ? settings : {}))
        this.#check([table, key], value);
  }

  /** Returns the path with the line that defines the key, or else the nearest table around it. */
  locate(key: readonly PropertyKey[]): string {
    const index = this.#lineIndexOfKey(key);
    return index < 0 ? this.path : `${this.path}: line ${index + 1}`;
  }

  #lineIndexOfKey(key: readonly PropertyKey[]): number {
    if (key.length === 0) return -1;
    const index = this.#keyNamesByLine.indexOf(key.join('.'));
    return index >= 0 ? index : this.#lineIndexOfKey(key.slice(0, -1));
  }

  #parse(): ConfigTree {
    try {
      return parse(this.#lines.join('\n')) as ConfigTree;
    } catch (error) {
      if (!(error instanceof TomlError)) throw error;
      const name = this.#keyNamesByLine[error.line - 1];
      const [problem = ''] = error.message.replace('Invalid TOML document: ', '').split('\n');
      const hint = SYNTAX_ERROR_HINTS.find(([pattern]) => pattern.test(this.#lines[error.line - 1] ?? ''))?.[1];
      const place = `${this.path}: line ${error.line}${name === undefined ? '' : `: ${name}`}`;
      throw new ConfigError(`${place}: ${problem}${hint === undefined ? '' : ` (${hint})`}`);
    }
  }

  #check(key: readonly string[], value: unknown): void {
    const refusal = (problem: string): Error => new ConfigError(`${this.locate(key)}: ${key.join('.')}: ${problem}`);
    if (JSON.stringify(value).includes('\ufffd')) throw refusal(NOT_UTF8);
    // "C:\temp\new" is valid TOML, with a tab and a line feed in it.
    const hasControl = typeof value === 'string' && /[\x00-\x1f]/.test(value);
    if (hasControl && /\\[befnrt]/.test(this.#lines[this.#lineIndexOfKey(key)] ?? '')) throw refusal(BACKSLASH_HINT);
  }
}

function keyNamesOfLines(lines: readonly string[]): (string | undefined)[] {
  let table: string | undefined;
  return lines.map((line) => {
    const plain = line.replace(/[\s"']/g, '');
    const header = /^\[+([\w.-]+)\]/.exec(plain)?.[1];
    if (header !== undefined) return (table = header);
    const key = /^([\w.-]+)=/.exec(plain)?.[1];
    return key === undefined || table === undefined ? key : `${table}.${key}`;
  });
}
