/** Parses data types: column types and the target types of CAST. */

import {
  type CastType,
  type CastTypeName,
  type DataType,
  type DataTypeName,
  SIMPLE_CAST_TYPES,
  SPATIAL_TYPES,
} from './ast.ts';
import { isCharacterSetName } from './charset-names.ts';
import type { Keyword } from './keywords.ts';
import { LiteralParser } from './literal-parser.ts';
import { unknownCharacterSet } from './syntax-error.ts';
import { TOKEN } from './tokens.ts';

const INTEGER_TYPES = ['TINYINT', 'SMALLINT', 'MEDIUMINT', 'INT', 'BIGINT'] as const;
const TEMPORAL_TYPES = ['YEAR', 'DATE', 'DATETIME', 'TIMESTAMP', 'TIME'] as const;
const BINARY_TYPES = ['BIT', 'BINARY', 'VARBINARY', 'TINYBLOB', 'BLOB', 'MEDIUMBLOB', 'LONGBLOB'] as const;
const TEXT_TYPES = ['CHAR', 'VARCHAR', 'TINYTEXT', 'TEXT', 'MEDIUMTEXT', 'LONGTEXT'] as const;

const TYPE_SYNONYMS: Readonly<Partial<Record<Keyword, readonly Keyword[]>>> = {
  TINYINT: ['INT1'],
  SMALLINT: ['INT2'],
  MEDIUMINT: ['INT3', 'MIDDLEINT'],
  INT: ['INT4', 'INTEGER'],
  BIGINT: ['INT8'],
  DECIMAL: ['DEC', 'NUMERIC', 'FIXED'],
  FLOAT: ['FLOAT4'],
  DOUBLE: ['FLOAT8', 'REAL'],
  CHAR: ['CHARACTER'],
  VARCHAR: ['VARCHARACTER'],
  GEOMETRYCOLLECTION: ['GEOMCOLLECTION'],
};

type CharsetAttributes = Pick<DataType, 'charset' | 'binaryCollation' | 'collation'>;

const NO_CHARSET: CharsetAttributes = { charset: undefined, binaryCollation: false, collation: undefined };

export class TypeParser extends LiteralParser {
  /** Parses a column's type with its attributes, up to the column options. */
  protected dataType(): DataType {
    if (this.is('VECTOR')) return plainType('vector', this.vectorDimension('vector-type'));
    if (this.#acceptVectorFallbackType('LONGBLOB'))
      return { ...plainType('vector', this.vectorDimension()), followsBlob: true };
    const word = this.symbol;
    const integer = this.#acceptTypeName(...INTEGER_TYPES);
    if (integer !== undefined) return this.#parseNumeric(integer, this.optionalLength(), undefined);
    const real = this.#acceptTypeName('DECIMAL', 'FLOAT', 'DOUBLE');
    if (real !== undefined) return this.#parseRealType(real, word);
    // These types have an optional length and nothing else, except that YEAR is also a number.
    const sized = this.acceptKeyword(...TEMPORAL_TYPES, ...BINARY_TYPES, 'JSON');
    if (sized === 'year') return this.#parseNumeric(sized, this.optionalLength(), undefined);
    if (sized !== undefined) return plainType(sized, this.optionalLength());
    const text = this.#acceptTypeName(...TEXT_TYPES);
    if (text !== undefined) return this.#parseTextType(text);
    const spatial = this.#acceptTypeName(...SPATIAL_TYPES);
    if (spatial !== undefined) return plainType(spatial, undefined);
    if (this.acceptOneOf('BOOL', 'BOOLEAN')) return plainType('tinyint', 1);
    if (this.accept('SERIAL')) return { ...plainType('bigint', undefined), unsigned: true };
    if (this.isAny('NATIONAL', 'NCHAR', 'NVARCHAR')) return this.#parseNationalType();
    return this.accept('LONG') ? this.#parseLongType() : this.#parseEnumType(this.expectKeyword('ENUM', 'SET'));
  }

  /** Like `acceptKeyword`, but also accepts the synonyms of each type. */
  #acceptTypeName<K extends Keyword>(...names: readonly K[]): Lowercase<K> | undefined {
    const found = names.find((name) => this.acceptOneOf<Keyword>(name, ...(TYPE_SYNONYMS[name] ?? [])));
    return found?.toLowerCase() as Lowercase<K> | undefined;
  }

  /** The binlog has a type that MySQL 8.0 knows, followed by VECTOR in a comment that only Shoal executes. */
  #acceptVectorFallbackType(type: 'LONGBLOB' | 'BINARY'): boolean {
    return this.peekIs(1, 'VECTOR') && !this.peekIs(2, ':') && this.accept(type);
  }

  /** Parses VECTOR[<FLOAT>][(n)]. A subclass records its position as `_clause`. */
  protected vectorDimension(_clause?: 'vector-type' | 'vector-cast'): number | undefined {
    this.expect('VECTOR');
    if (this.accept('<')) {
      this.expectOneOf('FLOAT', 'FLOAT4');
      this.expect('>');
    }
    return this.optionalLength();
  }

  #parseNumeric(name: DataTypeName, length: number | undefined, scale: number | undefined): DataType {
    const words = this.zeroOrMore(() => this.acceptOneOf('UNSIGNED', 'ZEROFILL', 'SIGNED'));
    const zerofill = words.includes('ZEROFILL');
    return { ...plainType(name, length), scale, unsigned: zerofill || words.includes('UNSIGNED'), zerofill };
  }

  #parseRealType(name: DataTypeName, word: string): DataType {
    if (name === 'double') this.accept('PRECISION');
    const real = word === 'REAL' && this.mode.realAsFloat ? 'float' : name;
    const { length, scale } = this.optionalPrecision();
    if (real !== 'float' || length === undefined || scale !== undefined) return this.#parseNumeric(real, length, scale);
    // The precision exceeds that of DOUBLE. It is rejected later, where the column's name is known for the error
    // message.
    if (length > 53) return this.#parseNumeric(real, length, undefined);
    return this.#parseNumeric(length > 24 ? 'double' : real, undefined, undefined);
  }

  #parseTextType(name: DataTypeName): DataType {
    const varying = name === 'char' && this.accept('VARYING');
    const length = this.optionalLength();
    return { ...plainType(varying ? 'varchar' : name, length), ...this.charsetAttributes() };
  }

  /** Parses NATIONAL CHAR, NATIONAL VARCHAR, NCHAR, NCHAR VARYING, NVARCHAR and their synonyms. */
  #parseNationalType(): DataType {
    const first = this.expectOneOf('NATIONAL', 'NCHAR', 'NVARCHAR');
    let varying = first === 'NVARCHAR';
    if (first === 'NATIONAL') {
      const second = this.expectOneOf('CHAR', 'CHARACTER', 'VARCHAR', 'VARCHARACTER');
      varying = second.startsWith('VAR');
    } else if (first === 'NCHAR' && this.acceptOneOf('VARCHAR', 'VARCHARACTER') !== undefined) varying = true;
    if (!varying) varying = this.accept('VARYING');
    const length = this.optionalLength();
    const binaryCollation = this.accept('BINARY');
    return { ...plainType(varying ? 'varchar' : 'char', length), charset: 'utf8mb3', binaryCollation };
  }

  /** LONG, LONG VARCHAR, LONG CHAR VARYING are mediumtext; LONG VARBINARY is mediumblob. */
  #parseLongType(): DataType {
    if (this.accept('VARBINARY')) return plainType('mediumblob', undefined);
    if (this.acceptOneOf('CHAR', 'CHARACTER') !== undefined) this.expect('VARYING');
    else this.acceptOneOf('VARCHAR', 'VARCHARACTER');
    return { ...plainType('mediumtext', undefined), ...this.charsetAttributes() };
  }

  #parseEnumType(name: 'enum' | 'set'): DataType {
    const elements = this.listInParentheses(() => this.textOrBytes());
    return { ...plainType(name, undefined), elements, ...this.charsetAttributes() };
  }

  /** Parses a string, hexadecimal or bit literal, and returns it as text. */
  protected textOrBytes(): string {
    const literal = this.literal();
    if (literal?.kind === 'string') return literal.value;
    if (literal?.kind === 'bytes') return Buffer.from(literal.bytes).toString('utf8');
    throw this.unexpected();
  }

  /** Parses CHARACTER SET x, CHARSET x, ASCII, UNICODE, BYTE, BINARY and COLLATE in any order. */
  protected charsetAttributes(): CharsetAttributes {
    let { charset, binaryCollation, collation } = NO_CHARSET;
    for (;;) {
      if (this.accept('ASCII')) charset = 'latin1';
      else if (this.accept('UNICODE')) charset = 'ucs2';
      else if (this.accept('BYTE')) charset = 'binary';
      else if (this.accept('BINARY')) binaryCollation = true;
      else if (this.acceptCharset()) charset = this.charsetName();
      else if (this.accept('COLLATE')) collation = this.collationName();
      else return { charset, binaryCollation, collation };
    }
  }

  protected acceptCharset(): boolean {
    return this.accept('CHARSET') || this.acceptAll('CHARACTER', 'SET') || this.acceptAll('CHAR', 'SET');
  }

  /** Parses a character set name and returns it in lower case. Throws error 1115 if it is unknown. */
  protected charsetName(): string {
    if (this.accept('BINARY')) return 'binary';
    if (this.accept('ASCII')) return 'ascii';
    const name = this.identifierOrText().toLowerCase();
    if (!isCharacterSetName(name)) throw unknownCharacterSet(name);
    return name === 'utf8' ? 'utf8mb3' : name;
  }

  protected collationName(): string {
    if (this.accept('BINARY')) return 'binary';
    return this.identifierOrText().toLowerCase();
  }

  /** Parses an optional (n). */
  protected optionalLength(): number | undefined {
    return this.is('(') ? this.inParentheses(() => this.integer()) : undefined;
  }

  /** Parses an optional (n) or (n, m). */
  protected optionalPrecision(): { readonly length: number | undefined; readonly scale: number | undefined } {
    if (!this.accept('(')) return { length: undefined, scale: undefined };
    const length = this.integer();
    const scale = this.accept(',') ? this.integer() : undefined;
    this.expect(')');
    return { length, scale };
  }

  protected castType(): CastType {
    const type = this.#parseBaseCastType();
    return this.accept('ARRAY') ? { ...type, array: true } : type;
  }

  #parseBaseCastType(): CastType {
    if (this.is('VECTOR')) return plainCast('vector', this.vectorDimension('vector-cast'));
    if (this.#acceptVectorFallbackType('BINARY')) return plainCast('vector', this.vectorDimension());
    const word = this.symbol;
    const name = this.acceptKeyword(...SIMPLE_CAST_TYPES) ?? this.#acceptTypeName(...SPATIAL_TYPES);
    if (name !== undefined) {
      if (name === 'double') this.accept('PRECISION');
      return plainCast(name, this.optionalLength());
    }
    if (this.accept('REAL')) return plainCast(this.mode.realAsFloat ? 'float' : 'double');
    if (this.acceptOneOf('SIGNED', 'UNSIGNED') !== undefined) {
      this.acceptOneOf('INT', 'INTEGER');
      return plainCast(word === 'SIGNED' ? 'signed' : 'unsigned');
    }
    if (this.acceptOneOf('DECIMAL', 'DEC', 'NUMERIC') !== undefined) return this.#parseDecimalCast();
    if (this.accept('NCHAR')) {
      return { ...plainCast('char', this.optionalLength()), charset: 'utf8mb3' };
    }
    const national = this.accept('NATIONAL');
    if (this.acceptOneOf('CHAR', 'CHARACTER') === undefined) throw this.unexpected();
    const length = this.optionalLength();
    const { charset, binaryCollation } = this.charsetAttributes();
    return { ...plainCast('char', length), charset: national ? 'utf8mb3' : charset, binaryCollation };
  }

  #parseDecimalCast(): CastType {
    const { length, scale } = this.optionalPrecision();
    return plainCast('decimal', length, scale);
  }

  /** Parses a string and joins adjacent ones, as for JSON paths and separators. */
  protected concatenatedStrings(): string {
    if (this.type !== TOKEN.string) throw this.unexpected();
    return this.stringLiteral(undefined, this.start).value;
  }
}

export function plainType(name: DataTypeName, length: number | undefined): DataType {
  return { name, length, scale: undefined, unsigned: false, zerofill: false, ...NO_CHARSET, elements: [] };
}

export function plainCast(name: CastTypeName, length?: number, scale?: number): CastType {
  return { name, length, scale, charset: undefined, binaryCollation: false, array: false };
}
