/** The first part of MariaDB's grammar: names, collations, data types and functions. */

import { findCharset, sqlErrors, type TableInfo } from '../../engine/index.ts';
import type { CastType, DataType, Expression, Identifier } from '../ast.ts';
import { RewritingParser } from '../rewriting-parser.ts';
import type { ParserMode } from '../sql-mode.ts';
import { TOKEN } from '../tokens.ts';
import { plainType } from '../type-parser.ts';
import { DEFAULT_COLLATIONS, fromMariaDbCollation } from './collations.ts';

export interface MariaDbContext {
  readonly mode: ParserMode;
  /** MariaDB's `character_set_collations`. */
  readonly defaultCollations?: Readonly<Record<string, string>> | undefined;
  /** Returns a table as it is before the statement. `database` is undefined for the default database. */
  table(database: string | undefined, name: string): TableInfo | undefined;
  /** Returns whether a table of the database has a check of this name. */
  hasCheck(database: string | undefined, name: string): boolean;
  /** Returns whether MySQL takes the expression for a truth value. */
  isCondition(expression: Expression): boolean;
}

/** MySQL reserves these words and MariaDB does not. The first ones begin a function in both. */
const FUNCTION_WORDS = `CUME_DIST DATABASE DENSE_RANK FIRST_VALUE JSON_TABLE LAG LAST_VALUE LEAD NTH_VALUE NTILE
  PERCENT_RANK RANK ROW SCHEMA`.split(/\s+/);
const OTHER_WORDS =
  `CUBE EMPTY FUNCTION GENERATED GET GROUPING GROUPS IO_AFTER_GTIDS IO_BEFORE_GTIDS LATERAL MASTER_BIND
  MASTER_SSL_VERIFY_SERVER_CERT OF OPTIMIZER_COSTS OPTION STORED SYSTEM VIRTUAL WINDOW`.split(/\s+/);
const RESERVED_IN_MYSQL: ReadonlySet<string> = new Set([...FUNCTION_WORDS, ...OTHER_WORDS]);
/** Without a parenthesis after them, the other words are no keywords in MariaDB. */
const KEYWORDS = /^(DATABASE|SCHEMA|ROW|EMPTY|FUNCTION|GENERATED|GET|OPTION|STORED|SYSTEM|VIRTUAL)$/;
const BEFORE_INDEX_NAME = /^(KEY|INDEX|UNIQUE|FULLTEXT|SPATIAL|EXISTS)$/;

/** The types that become ASCII strings with their text. Row events are decoded by the same lengths. */
export const MARIADB_TEXT_TYPES = {
  UUID: { name: 'char', length: 36 },
  INET6: { name: 'varchar', length: 39 },
  INET4: { name: 'varchar', length: 15 },
} as const;

/** MariaDB's names of functions, which it also prints in place of the usual ones. */
const FUNCTION_SYNONYMS: ReadonlyMap<string, string> = new Map([
  ['NVL', 'ifnull'],
  ['LENGTHB', 'length'],
]);

export class MariaDbNameParser extends RewritingParser {
  /** The changes that the user may notice. */
  readonly notes = new Set<string>();
  protected readonly context: MariaDbContext;
  #classifiedTokens = 0;
  #lastCharset = { name: '', token: Number.NEGATIVE_INFINITY };

  constructor(source: string, context: MariaDbContext) {
    super(source, context.mode, (word) => RESERVED_IN_MYSQL.has(word));
    this.context = context;
    this.#unreserveWords();
  }

  /** Lets the words of the new tokens be names, unless their neighbors show that they are keywords. */
  #unreserveWords(): void {
    const { types, symbols } = this.tokens;
    for (let i = this.#classifiedTokens; i < types.length; i++) {
      const word = symbols[i] ?? '';
      if (!RESERVED_IN_MYSQL.has(word)) continue;
      const mayBeCall = FUNCTION_WORDS.includes(word) && symbols[i + 1] === '(';
      if (mayBeCall && !BEFORE_INDEX_NAME.test(symbols[i - 1] ?? '')) continue;
      if (word === 'WINDOW' && symbols[i + 2] === 'AS' && symbols[i + 3] === '(') continue;
      types[i] = TOKEN.word;
      if (!KEYWORDS.test(word)) symbols[i] = '';
    }
    this.#classifiedTokens = types.length;
  }

  protected override expectSemicolon(): void {
    super.expectSemicolon();
    this.#unreserveWords();
  }

  protected override identifier(): Identifier {
    return RESERVED_IN_MYSQL.has(this.symbol) ? this.takeIdentifier() : super.identifier();
  }

  protected isWords(...words: readonly string[]): boolean {
    return words.every((word, i) => this.upperCaseWord(this.index + i) === word);
  }

  /** If the words come next, consumes them and writes `replacement` in their place. */
  protected replaceWords(words: string, replacement = ''): boolean {
    const [from, list] = [this.index, words.split(' ')];
    if (!this.isWords(...list)) return false;
    this.index += list.length;
    this.replaceTokens(from, replacement);
    return true;
  }

  /** Leaves out `count` words after the next keyword, and moves that keyword to the last of them, where parsing goes on. */
  protected dropModifier(count: number): void {
    const { symbols, types } = this.tokens;
    const [from, keyword] = [this.index, this.symbol];
    this.index += count;
    [symbols[this.index], types[this.index]] = [keyword, TOKEN.reserved];
    this.replaceTokens(from, '');
    this.replaceTokens(this.index, keyword, this.index + 1);
  }

  /** Throws 1235 if the words come next. */
  protected refuseWords(words: string, what = words): void {
    if (this.isWords(...words.split(' '))) throw sqlErrors.notSupportedYet(`MariaDB's ${what}`);
  }

  /* ------------------------------------------------------------------ collations */

  #mysqlCollation(given: string): string {
    const { name, note } = fromMariaDbCollation(given);
    if (note !== undefined) this.notes.add(note);
    return name;
  }

  /** Returns the collation to add to a character set that is named without one, if MySQL would choose another. */
  protected impliedCollation(charset: string | undefined): string | undefined {
    if (charset === undefined) return undefined;
    const given = this.context.defaultCollations?.[charset] ?? DEFAULT_COLLATIONS[charset];
    const name = given && this.#mysqlCollation(given);
    return name === findCharset(charset)?.defaultCollation ? undefined : name;
  }

  protected addImpliedCollation(charset: string | undefined, after = this.index - 1): void {
    const collation = this.impliedCollation(charset);
    if (collation !== undefined) this.insertAfter(after, ` COLLATE ${collation}`);
  }

  /** Gives the result of a conversion its collation. The cursor is on the closing parenthesis. */
  #collateConversion(charset: string | undefined): void {
    if (this.is(')') && !this.peekIs(1, 'COLLATE')) this.addImpliedCollation(charset, this.index);
  }

  protected override charsetName(): string {
    const isConversion = this.peekIs(-1, 'USING');
    const name = super.charsetName();
    this.#lastCharset = { name, token: this.index };
    if (isConversion) this.#collateConversion(name);
    return name;
  }

  protected override collationName(): string {
    const from = this.index;
    const written = super.collationName();
    // A uca1400 collation may be named without its character set. `DEFAULT COLLATE =` can lie between the two.
    const charset = from - this.#lastCharset.token <= 3 ? this.#lastCharset.name : 'utf8mb4';
    const name = this.#mysqlCollation(written.replace(/^(?=uca1400_)/, `${charset}_`));
    if (name !== written) this.replaceTokens(from, name);
    return name;
  }

  /* ------------------------------------------------------------------ types and functions */

  /** Returns the type that MySQL has in place of one of MariaDB's own, or undefined if another type comes next. */
  protected ownType(): DataType | undefined {
    const word = this.upperCaseWord(this.index);
    // MariaDB's JSON keeps the text as it was written.
    if (this.replaceWords('JSON', 'longtext CHARACTER SET utf8mb4 COLLATE utf8mb4_bin'))
      return { ...plainType('longtext', undefined), charset: 'utf8mb4', collation: 'utf8mb4_bin' };
    if (!Object.hasOwn(MARIADB_TEXT_TYPES, word)) return undefined;
    const { name, length } = MARIADB_TEXT_TYPES[word as keyof typeof MARIADB_TEXT_TYPES];
    this.replaceWords(word, `${name}(${length}) CHARACTER SET ascii`);
    this.notes.add(
      `the type ${word} becomes ${name.toUpperCase()}(${length}), which neither validates nor normalizes values, and sorts them as text`,
    );
    return { ...plainType(name, length), charset: 'ascii' };
  }

  protected override castType(): CastType {
    const type = super.castType();
    if (!type.binaryCollation && !this.peekIs(-2, 'COLLATE')) this.#collateConversion(type.charset);
    return type;
  }

  protected override namedFunction(start: number): Expression {
    const synonym = FUNCTION_SYNONYMS.get(this.upperCaseWord(this.index));
    if (synonym !== undefined) this.replaceTokens(this.index, synonym, this.index + 1);
    return super.namedFunction(start);
  }
}
