/** Parses literals, `?` placeholders and variables. */

import { binaryToText } from '../engine/index.ts';
import {
  type BytesLiteral,
  type Expression,
  INTERVAL_UNITS,
  type IntervalUnit,
  type Literal,
  type ParameterMarker,
  type StringLiteral,
  type SystemVariable,
  type TemporalLiteral,
  type UserVariable,
  type VariableScope,
} from './ast.ts';
import { isCharacterSetName } from './charset-names.ts';
import { bytesLiteral, numberLiteral, stringLiteral } from './literal-nodes.ts';
import { unquoteString, variableName } from './literal-text.ts';
import type { ParserMode } from './sql-mode.ts';
import { TokenReader } from './token-reader.ts';
import { TOKEN, type TokenList } from './tokens.ts';

/** The byte offsets of the literals that the normaliser found in the same source, in ascending order. */
export interface ParameterizedLiteralOffsets {
  readonly count: number;
  readonly starts: { readonly [index: number]: number };
}

const UNITS = new Map(INTERVAL_UNITS.map((unit) => [unit.toUpperCase(), unit]));

/** The prefix of unit names such as SQL_TSI_DAY. */
const TSI_PREFIX = 'SQL_TSI_';

export class LiteralParser extends TokenReader {
  readonly #parameterizedLiterals: ParameterizedLiteralOffsets | undefined;
  #slotCursor = 0;
  #parameterCount = 0;

  constructor(tokens: TokenList, mode: ParserMode, slots: ParameterizedLiteralOffsets | undefined) {
    super(tokens, mode);
    this.#parameterizedLiterals = slots;
  }

  /** Returns the slot of the literal at byte offset `start`, or −1. */
  protected slotAt(start: number): number {
    const slots = this.#parameterizedLiterals;
    if (slots === undefined) return -1;
    if (this.#slotCursor > 0 && slots.starts[this.#slotCursor - 1]! >= start) this.#slotCursor = 0;
    while (this.#slotCursor < slots.count && slots.starts[this.#slotCursor]! < start) this.#slotCursor++;
    return this.#slotCursor < slots.count && slots.starts[this.#slotCursor] === start ? this.#slotCursor : -1;
  }

  /**
   * Parses a literal (including NULL, TRUE and FALSE), a placeholder or a user variable. Returns undefined for any
   * other token.
   */
  protected literal(): Expression | undefined {
    const start = this.start;
    switch (this.type) {
      case TOKEN.integer:
      case TOKEN.decimal:
      case TOKEN.float:
        return this.#parseNumber(start);
      case TOKEN.string:
      case TOKEN.nationalString:
        return this.stringLiteral(undefined, start);
      case TOKEN.hex:
      case TOKEN.bit:
        return this.#parseBytes(start, undefined);
      case TOKEN.parameter:
        return this.#parseParameter(start);
      case TOKEN.userVariable:
        return this.userVariable();
      case TOKEN.word:
        return this.#parseLiteralAfterWord(start);
      case TOKEN.reserved:
        return this.#parseKeywordLiteral(start);
      default:
        return undefined;
    }
  }

  #parseKeywordLiteral(start: number): Literal | undefined {
    if (this.accept('NULL')) return { kind: 'null', slot: this.slotAt(start), start, end: this.end };
    if (this.accept('TRUE')) return { kind: 'boolean', value: true, slot: this.slotAt(start), start, end: this.end };
    if (this.accept('FALSE')) return { kind: 'boolean', value: false, slot: this.slotAt(start), start, end: this.end };
    return undefined;
  }

  #parseNumber(start: number): Literal {
    const literal = numberLiteral(this.source, this.type, this.slotAt(start), start, this.tokens.ends[this.index]!);
    this.index++;
    return literal;
  }

  /** Parses a string literal and joins adjacent ones. The first determines whether it is national. */
  protected stringLiteral(charset: string | undefined, start: number): StringLiteral {
    const slot = charset === undefined ? this.slotAt(this.start) : -1;
    const national = this.type === TOKEN.nationalString;
    let raw = '';
    do {
      const open = this.start + (this.type === TOKEN.nationalString ? 1 : 0);
      raw += unquoteString(this.source, open, this.tokens.ends[this.index]!, this.mode);
      this.index++;
    } while (this.type === TOKEN.string);
    return stringLiteral(raw, charset, national, slot, start, this.end);
  }

  #parseBytes(start: number, charset: string | undefined): BytesLiteral {
    const notation = this.type === TOKEN.hex ? 'hex' : 'bit';
    const text = this.tokenText;
    this.index++;
    return bytesLiteral(text, notation, charset, start, this.end);
  }

  #parseParameter(start: number): ParameterMarker {
    this.index++;
    return { kind: 'parameter', index: this.#parameterCount++, start, end: this.end };
  }

  /** Parses a literal with an introducer (`_utf8mb4'…'`) or a temporal literal (DATE'…'). */
  #parseLiteralAfterWord(start: number): Literal | undefined {
    const next = this.peekType(1);
    if (next !== TOKEN.string && next !== TOKEN.hex && next !== TOKEN.bit) return undefined;
    if (next === TOKEN.string) {
      const type = this.acceptKeyword('DATE', 'TIME', 'TIMESTAMP');
      if (type !== undefined) return this.temporalLiteral(start, type);
    }
    const word = this.source.slice(start, this.tokens.ends[this.index]!);
    if (!word.startsWith('_') || !isCharacterSetName(word.slice(1))) return undefined;
    this.index++;
    const charset = word.slice(1).toLowerCase();
    return next === TOKEN.string ? this.stringLiteral(charset, start) : this.#parseBytes(start, charset);
  }

  protected temporalLiteral(start: number, type: TemporalLiteral['type']): TemporalLiteral {
    return { kind: 'temporal', type, value: this.stringText(), start, end: this.end };
  }

  protected userVariable(): UserVariable {
    const start = this.start;
    if (this.type !== TOKEN.userVariable) throw this.unexpected();
    const end = this.tokens.ends[this.index]!;
    this.index++;
    const name = binaryToText(variableName(this.source, start, end, this.mode));
    return { kind: 'user-variable', name, start, end };
  }

  /** Parses a system variable. The cursor is on `@@`. */
  protected systemVariable(): SystemVariable {
    const start = this.start;
    this.expect('@@');
    const scope = this.variableScope('.');
    const name = this.systemVariableName();
    return { kind: 'system-variable', scope, name, start, end: this.end };
  }

  /**
   * Parses an optional GLOBAL, SESSION, LOCAL, PERSIST or PERSIST_ONLY. `follow` is the dot after it, or undefined for
   * SET GLOBAL x.
   */
  protected variableScope(follow: '.' | undefined): VariableScope | undefined {
    if (follow !== undefined ? !this.peekIs(1, follow) : !this.isIdentifier(1)) return undefined;
    const word = this.acceptKeyword('GLOBAL', 'SESSION', 'LOCAL', 'PERSIST', 'PERSIST_ONLY');
    if (word === undefined) return undefined;
    if (follow !== undefined) this.expect(follow);
    return word === 'local' ? 'session' : word;
  }

  /** Parses name or component.name, and returns it in lower case. */
  protected systemVariableName(): string {
    let { name } = this.identifier();
    if (this.accept('.')) name += `.${this.identifier().name}`;
    return name.toLowerCase();
  }

  protected intervalUnit(): IntervalUnit {
    const symbol = this.symbol;
    const unit = UNITS.get(symbol.startsWith(TSI_PREFIX) ? symbol.slice(TSI_PREFIX.length) : symbol);
    if (unit === undefined) throw this.unexpected();
    this.index++;
    return unit;
  }
}
