/** Parses the resource group statements of MySQL and TiDB, and QUERY WATCH for runaway queries. */

import type { ResourceGroupOption, ResourceGroupStatement, UtilityStatement } from './ast-utility.ts';
import { MaintenanceParser } from './maintenance-parser.ts';
import { TOKEN } from './tokens.ts';

/** The options that have no value. */
const FLAGS: ReadonlySet<string> = new Set(['ENABLE', 'DISABLE', 'FORCE']);

export abstract class ResourceParser extends MaintenanceParser {
  /** Parses the rest of CREATE, ALTER or DROP RESOURCE GROUP. */
  protected resourceGroup(start: number, action: ResourceGroupStatement['action']): ResourceGroupStatement {
    const conditional = action === 'create' ? this.ifNotExists() : this.ifExists();
    const name = this.#parseGroupName();
    const options = this.#parseOptions();
    return { kind: 'resource-group', action, conditional, name, options, start, end: this.end };
  }

  #parseGroupName(): string {
    return this.accept('DEFAULT') ? 'default' : this.identifier().name;
  }

  /** Parses options, with or without commas, up to a closing parenthesis or the end. */
  #parseOptions(): ResourceGroupOption[] {
    const options: ResourceGroupOption[] = [];
    while (!this.atEnd && !this.is(')')) {
      if (!this.accept(',')) options.push(this.#parseOption());
    }
    return options;
  }

  #parseOption(): ResourceGroupOption {
    const name = this.#parseWord();
    if (FLAGS.has(name)) return { name, value: true };
    const hasSign = this.accept('=');
    if (name === 'VCPU') return { name, value: this.#parseCpuRanges() };
    if (name === 'BURSTABLE' && !hasSign) return { name, value: true };
    return { name, value: this.#parseValue() };
  }

  #parseValue(): ResourceGroupOption['value'] {
    if (this.is('(')) return this.inParentheses(() => this.#parseOptions());
    if (this.accept('NULL')) return null;
    if (this.accept('-')) return -this.integer();
    if (this.type === TOKEN.integer) return this.integer();
    if (this.type === TOKEN.string) return this.stringText();
    const word = this.#parseWord();
    return word === 'SWITCH_GROUP' ? `${word}(${this.inParentheses(() => this.#parseGroupName())})` : word;
  }

  /** Parses a word, which may be reserved, and returns it in upper case. */
  #parseWord(): string {
    if (this.type !== TOKEN.word && this.symbol === '') throw this.unexpected();
    if (!/^\w+$/.test(this.tokenText)) throw this.unexpected();
    this.index++;
    return this.wordAt(-1);
  }

  /** Parses a list of CPU ranges, such as 0-3,5. */
  #parseCpuRanges(): string {
    const ranges: string[] = [];
    do {
      const first = this.integer();
      ranges.push(this.accept('-') ? `${first}-${this.integer()}` : String(first));
    } while (this.peekType(1) === TOKEN.integer && this.accept(','));
    return ranges.join();
  }

  /** Parses QUERY WATCH ADD or REMOVE. Returns undefined for any other statement. */
  protected queryWatch(): UtilityStatement | undefined {
    const { start } = this;
    if (!this.is('QUERY') || this.wordAt(1) !== 'WATCH') return undefined;
    this.index += 2;
    const verb = this.#parseWord();
    if (verb === 'REMOVE') return { kind: 'query-watch', action: 'remove', id: this.integer(), start, end: this.end };
    if (verb !== 'ADD') throw this.unexpected();
    const options: ResourceGroupOption[] = [];
    while (!this.atEnd) {
      if (this.accept(',')) continue;
      if (this.acceptAll('RESOURCE', 'GROUP')) options.push({ name: 'GROUP', value: this.#parseGroupName() });
      else if (this.wordAt(0) === 'SQL' || this.wordAt(0) === 'PLAN') options.push(this.#parseQueryWatchTarget());
      else options.push(this.#parseOption());
    }
    return { kind: 'query-watch', action: 'add', options, start, end: this.end };
  }

  /** Parses SQL TEXT EXACT TO 'text', SQL DIGEST 'digest' or PLAN DIGEST 'digest'. */
  #parseQueryWatchTarget(): ResourceGroupOption {
    const [what, by] = [this.#parseWord(), this.#parseWord()];
    if (by === 'DIGEST') return { name: `${what} DIGEST`, value: this.stringText() };
    if (what !== 'SQL' || by !== 'TEXT') throw this.unexpected();
    const name = this.#parseWord();
    this.expect('TO');
    return { name, value: this.stringText() };
  }

  /** Returns the text of a token in upper case, for words that are not keywords. */
  protected wordAt(offset: number): string {
    const at = this.index + offset;
    return this.source.slice(this.tokens.starts[at], this.tokens.ends[at]).toUpperCase();
  }
}
