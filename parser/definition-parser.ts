/** Parses the parts of a table definition: columns, keys, constraints, table options and partitions. */

import type { DataType, Expression, Identifier, ReturningClause } from './ast.ts';
import type {
  CheckConstraint,
  ColumnDefinition,
  ColumnOption,
  ForeignKeyReference,
  IndexOptions,
  IndexType,
  KeyPart,
  PartitionDefinition,
  Partitioning,
  PartitionMethod,
  PartitionValues,
  PlacementPolicyReference,
  ReferenceAction,
  TableConstraint,
  TableOption,
} from './ast-ddl.ts';
import { DmlParser } from './dml-parser.ts';
import { syntaxError } from './syntax-error.ts';
import type { Mutable } from './token-reader.ts';
import { TOKEN } from './tokens.ts';

/**
 * The keywords of the table options whose value is one number, word or string. The AST joins the keywords with
 * underscores.
 */
const GENERIC_TABLE_OPTIONS: readonly (readonly string[])[] = [
  ['MAX_ROWS'],
  ['MIN_ROWS'],
  ['AVG_ROW_LENGTH'],
  ['PASSWORD'],
  ['PACK_KEYS'],
  ['STATS_AUTO_RECALC'],
  ['STATS_PERSISTENT'],
  ['STATS_SAMPLE_PAGES'],
  ['STATS_BUCKETS'],
  ['STATS_TOPN'],
  ['STATS_COL_CHOICE'],
  ['STATS_COL_LIST'],
  ['STATS_SAMPLE_RATE'],
  ['CHECKSUM'],
  ['TABLE_CHECKSUM'],
  ['DELAY_KEY_WRITE'],
  ['ROW_FORMAT'],
  ['INSERT_METHOD'],
  ['DATA', 'DIRECTORY'],
  ['INDEX', 'DIRECTORY'],
  ['TABLESPACE'],
  ['STORAGE'],
  ['CONNECTION'],
  ['KEY_BLOCK_SIZE'],
  ['ENGINE_ATTRIBUTE'],
  ['SECONDARY_ENGINE_ATTRIBUTE'],
  ['SECONDARY_ENGINE'],
  ['AUTOEXTEND_SIZE'],
  ['COMPRESSION'],
  ['ENCRYPTION'],
  ['NODEGROUP'],
  ['SHARD_ROW_ID_BITS'],
  ['PRE_SPLIT_REGIONS'],
  ['AUTO_ID_CACHE'],
  ['AUTO_RANDOM_BASE'],
  ['TTL_ENABLE'],
  ['TTL_JOB_INTERVAL'],
  ['IGNORE_LIMITS'],
];

/** A node of the syntax tree, or the name of a clause that has none. 'extension' is syntax that MySQL 8.0 does not have. */
export type ClauseKey =
  | object
  | 'extension'
  | 'altered-table'
  | 'algorithm'
  | 'batch'
  | 'returning'
  | 'lock'
  | 'encryption'
  | 'read-only'
  | 'obsolete-engine'
  | 'vector-type'
  | 'vector-cast'
  | 'granted-object'
  | 'current-user';

/** The tokens of a clause: `from` is the index of its first one, `to` the index after its last. */
export interface Clause {
  readonly key: ClauseKey;
  readonly from: number;
  readonly to: number;
}

export class DefinitionParser extends DmlParser {
  #clauses: Clause[] | undefined;

  /** Makes the parser add the position of each clause to `clauses`, for `DdlTextEditor`. */
  recordClauses(clauses: Clause[]): void {
    this.#clauses = clauses;
  }

  /** Records the tokens from `from` up to the cursor as the clause `key`, and returns `key`. */
  protected recordClause<Key extends ClauseKey | undefined>(from: number, key: Key): Key {
    if (key !== undefined && from < this.index) this.#clauses?.push({ key, from, to: this.index });
    return key;
  }

  /** Records the tokens that `parse` consumes, if any, as the clause `key`. */
  protected parseAndRecordClause<T>(key: ClauseKey | undefined, parse: () => T): T {
    const from = this.index;
    const parsed = parse();
    this.recordClause(from, key);
    return parsed;
  }

  protected override takeIdentifier(): Identifier {
    return this.recordClause(this.index, super.takeIdentifier());
  }

  protected override returningClause(): ReturningClause | undefined {
    const from = this.index;
    const clause = super.returningClause();
    this.recordClause(from, 'returning');
    return clause;
  }

  protected override vectorDimension(clause?: 'vector-type' | 'vector-cast'): number | undefined {
    return this.parseAndRecordClause(clause, () => super.vectorDimension());
  }

  /** Parses MariaDB's IF EXISTS or IF NOT EXISTS in a position where MySQL does not allow it. */
  protected acceptExistenceClause(kind: 'exists' | 'not-exists'): boolean {
    return this.parseAndRecordClause('extension', () => (kind === 'exists' ? this.ifExists() : this.ifNotExists()));
  }

  /* ------------------------------------------------------------------ columns */

  protected columnDefinition(): ColumnDefinition {
    return this.recordClause(this.index, this.columnDefinitionOf(this.columnName()));
  }

  /** Parses a column name. MySQL accepts db.t.c and t.c in a definition, and uses only the last part. */
  protected columnName(): Identifier {
    return this.columnReference().name;
  }

  protected columnDefinitionOf(name: Identifier): ColumnDefinition {
    const isSerial = this.is('SERIAL');
    const type: DataType = this.dataType();
    const implied: ColumnOption[] = isSerial
      ? [{ kind: 'not-null' }, { kind: 'auto-increment' }, { kind: 'unique' }]
      : [];
    const options = implied.concat(this.zeroOrMore(() => this.recordClause(this.index, this.columnOption())));
    const last = options.findLast((option) => option.kind === 'collate');
    return { name, type: last === undefined ? type : { ...type, collation: last.collation }, options };
  }

  protected columnOption(): ColumnOption | undefined {
    if (this.accept('NULL')) return { kind: 'null' };
    if (this.acceptAll('NOT', 'NULL')) return { kind: 'not-null' };
    if (this.accept('DEFAULT')) return this.defaultValue();
    if (this.accept('AUTO_INCREMENT')) return { kind: 'auto-increment' };
    if (this.accept('COMMENT')) return { kind: 'comment', text: this.concatenatedStrings() };
    if (this.accept('COLLATE')) return { kind: 'collate', collation: this.collationName() };
    if (this.accept('ON')) {
      this.expect('UPDATE');
      return { kind: 'on-update-now', fractionDigits: this.#parseCurrentTimestampPrecision() };
    }
    if (this.acceptAll('SERIAL', 'DEFAULT', 'VALUE')) return { kind: 'serial-default' };
    if (this.acceptAll('PRIMARY', 'KEY') || this.accept('KEY'))
      return { kind: 'primary-key', clustered: this.#parseClustered(), ...this.#parseIndexScope() };
    if (this.accept('UNIQUE')) {
      this.accept('KEY');
      return { kind: 'unique', ...this.#parseIndexScope() };
    }
    if (this.is('REFERENCES')) return { kind: 'references', references: this.#parseReferences() };
    if (this.isAny('CHECK', 'CONSTRAINT'))
      return this.#parseCheck(this.accept('CONSTRAINT') && !this.is('CHECK') ? this.identifier() : undefined);
    if (this.isAny('GENERATED', 'AS')) return this.#parseGeneratedColumn();
    if (this.accept('COLUMN_FORMAT'))
      return { kind: 'column-format', format: this.expectKeyword('FIXED', 'DYNAMIC', 'DEFAULT') };
    if (this.accept('STORAGE')) return { kind: 'storage', storage: this.expectKeyword('DISK', 'MEMORY', 'DEFAULT') };
    const secondary = this.acceptOption('SECONDARY_ENGINE_ATTRIBUTE');
    if (secondary || this.acceptOption('ENGINE_ATTRIBUTE'))
      return { kind: 'engine-attribute', text: this.stringText(), secondary };
    if (this.accept('VISIBLE')) return { kind: 'visible' };
    if (this.accept('INVISIBLE')) return { kind: 'invisible' };
    if (this.acceptAll('VECTOR', 'FORMAT'))
      return { kind: 'vector-format', format: this.expectKeyword('TEXT', 'BINARY') };
    if (this.accept('SRID')) return { kind: 'srid', srid: this.integer() };
    return this.is('AUTO_RANDOM') ? this.#parseAutoRandom() : undefined;
  }

  /** Parses the value after DEFAULT: a signed literal, NOW, or an expression in parentheses. */
  protected defaultValue(): { readonly kind: 'default'; readonly value: Expression; readonly parenthesised: boolean } {
    if (this.is('(')) return { kind: 'default', value: this.expressionInParentheses(), parenthesised: true };
    const { start } = this;
    const minus = this.accept('-');
    if (!minus) this.accept('+');
    const literal = this.literal();
    if (literal !== undefined) {
      const { end } = this;
      const value: Expression = minus ? { kind: 'unary', operator: '-', operand: literal, start, end } : literal;
      return { kind: 'default', value, parenthesised: false };
    }
    return { kind: 'default', value: this.bitExpression(), parenthesised: false };
  }

  /** Parses CURRENT_TIMESTAMP or a synonym, and returns its fractional precision. */
  #parseCurrentTimestampPrecision(): number {
    const call = this.expression();
    if (call.kind !== 'call' || call.name !== 'now') throw this.unexpected();
    const [digits] = call.args;
    return digits?.kind === 'integer' ? Number(digits.value) : 0;
  }

  #parseClustered(): boolean | undefined {
    const word = this.parseAndRecordClause('extension', () => this.acceptOneOf('CLUSTERED', 'NONCLUSTERED'));
    return word && word === 'CLUSTERED';
  }

  /** Parses an optional GLOBAL or LOCAL. */
  #parseIndexScope(): { readonly global: boolean } | undefined {
    const word = this.parseAndRecordClause('extension', () => this.acceptOneOf('GLOBAL', 'LOCAL'));
    return word && { global: word === 'GLOBAL' };
  }

  #parseCheck(name: Identifier | undefined): CheckConstraint {
    this.expect('CHECK');
    const expression = this.expressionInParentheses();
    return { kind: 'check', name, expression, enforced: this.acceptEnforcement() ?? true };
  }

  /** Parses an optional ENFORCED or NOT ENFORCED. */
  protected acceptEnforcement(): boolean | undefined {
    if (this.accept('ENFORCED')) return true;
    return this.acceptAll('NOT', 'ENFORCED') ? false : undefined;
  }

  #parseGeneratedColumn(): ColumnOption {
    if (this.accept('GENERATED')) this.expect('ALWAYS');
    this.expect('AS');
    const expression = this.expressionInParentheses();
    const stored = this.acceptOneOf('STORED', 'VIRTUAL') === 'STORED';
    return { kind: 'generated', expression, stored };
  }

  #parseAutoRandom(): ColumnOption {
    const isInComment = isInTidbComment(this.source, this.start);
    this.expect('AUTO_RANDOM');
    const { length: shardBits, scale: rangeBits } = this.optionalPrecision();
    return { kind: 'auto-random', shardBits, rangeBits, isInComment };
  }

  /* ------------------------------------------------------------------ keys and constraints */

  /** True where a key, constraint or check begins rather than a column. */
  protected get isConstraint(): boolean {
    if (this.is('VECTOR')) return this.peekIs(1, 'INDEX') || this.peekIs(1, 'KEY') || this.peekIs(1, '(');
    return this.isAny('CONSTRAINT', 'PRIMARY', 'UNIQUE', 'INDEX', 'KEY', 'FULLTEXT', 'SPATIAL', 'FOREIGN', 'CHECK');
  }

  protected constraint(): TableConstraint {
    return this.recordClause(this.index, this.#parseConstraint());
  }

  #parseConstraint(): TableConstraint {
    let symbol: Identifier | undefined;
    if (this.accept('CONSTRAINT') && !this.isAny('PRIMARY', 'UNIQUE', 'FOREIGN', 'CHECK')) symbol = this.identifier();
    if (this.is('CHECK')) return this.#parseCheck(symbol);
    if (this.is('FOREIGN')) return this.#parseForeignKey(symbol);
    if (this.acceptAll('PRIMARY', 'KEY')) return this.#parseIndex('primary', symbol);
    const type = this.indexType();
    if (this.acceptOneOf('INDEX', 'KEY') === undefined && type === 'index') throw this.unexpected();
    return this.#parseIndex(type, type === 'unique' ? symbol : undefined);
  }

  protected indexType(): IndexType {
    const type = this.acceptKeyword('UNIQUE', 'FULLTEXT', 'SPATIAL', 'VECTOR') ?? 'index';
    if (type === 'vector') this.recordClause(this.index - 1, 'extension');
    return type;
  }

  #parseIndex(type: IndexType | 'primary', symbol: Identifier | undefined): TableConstraint {
    const ifNotExists = this.acceptExistenceClause('not-exists');
    const isNamed = this.isIdentifier() && !(this.is('TYPE') && !this.peekIs(1, '('));
    const name = isNamed ? this.identifier() : undefined;
    const using = this.indexUsing();
    const parts = this.keyParts();
    const options = this.indexOptions(using);
    return { kind: 'index', type, name: name ?? symbol, ifNotExists, parts, options };
  }

  /** Parses an optional `USING BTREE`, or its older spelling with TYPE. */
  protected indexUsing(): IndexOptions['using'] {
    if (this.acceptOneOf('USING', 'TYPE') === undefined) return undefined;
    return this.#acceptName('hnsw') ? 'hnsw' : this.expectKeyword('BTREE', 'HASH', 'RTREE');
  }

  /** Accepts a word that is too common as a name to be a keyword, which would change the digests of statements. */
  #acceptName(name: string): boolean {
    const isNext = this.isIdentifier() && this.tokenText.replaceAll('`', '').toLowerCase() === name;
    if (isNext) this.index++;
    return isNext;
  }

  #parseVectorIndexOption(options: Mutable<IndexOptions>): void {
    if (this.#acceptName('distance')) {
      this.accept('=');
      options.distance = this.identifierOrText().toLowerCase();
    } else if (this.#acceptName('m')) {
      this.accept('=');
      options.neighbors = this.type === TOKEN.string ? Number(this.stringText()) : this.integer();
    } else if (this.#acceptName('add_columnar_replica_on_demand')) this.recordClause(this.index - 1, 'extension');
  }

  protected keyParts(): KeyPart[] {
    let count = 0;
    return this.listInParentheses(() => (count++ > 0 && this.#skipIgnoredKeyPart() ? [] : this.#parseKeyPart())).flat();
  }

  /** The binlog marks the parts that only MySQL's key has with IGNORE in a comment. */
  #skipIgnoredKeyPart(): boolean {
    if (!this.is('IGNORE') || !isInTidbComment(this.source, this.start)) return false;
    const from = this.index++;
    this.identifier();
    this.recordClause(from, 'extension');
    return true;
  }

  #parseKeyPart(): KeyPart {
    if (this.is('(')) {
      const expression = this.expressionInParentheses();
      return { kind: 'expression', expression, descending: this.acceptOneOf('ASC', 'DESC') === 'DESC' };
    }
    const name = this.identifier();
    const length = this.optionalLength();
    return { kind: 'column', name, length, descending: this.acceptOneOf('ASC', 'DESC') === 'DESC' };
  }

  protected indexOptions(using: IndexOptions['using']): IndexOptions {
    const options: Mutable<IndexOptions> = {
      using,
      comment: undefined,
      parser: undefined,
      visible: undefined,
      clustered: undefined,
      global: undefined,
    };
    while (this.#parseIndexOption(options));
    return options;
  }

  #parseIndexOption(options: Mutable<IndexOptions>): boolean {
    const { index: from, symbol } = this;
    if (this.isAny('USING', 'TYPE')) options.using = this.indexUsing();
    else if (this.accept('COMMENT')) options.comment = this.concatenatedStrings();
    else if (this.acceptOneOf('VISIBLE', 'INVISIBLE')) options.visible = symbol === 'VISIBLE';
    else if (this.isAny('CLUSTERED', 'NONCLUSTERED')) options.clustered = this.#parseClustered();
    else if (this.isAny('GLOBAL', 'LOCAL')) options.global = this.#parseIndexScope()?.global;
    else if (this.accept('WITH')) {
      this.expect('PARSER');
      options.parser = this.identifier().name;
    } else if (this.acceptOption('KEY_BLOCK_SIZE')) this.integer();
    else if (this.acceptOption('ENGINE_ATTRIBUTE') || this.acceptOption('SECONDARY_ENGINE_ATTRIBUTE'))
      this.stringText();
    else this.#parseVectorIndexOption(options);
    return this.index > from;
  }

  #parseForeignKey(symbol: Identifier | undefined): TableConstraint {
    this.expect('FOREIGN', 'KEY');
    this.acceptExistenceClause('not-exists');
    const indexName = this.is('(') ? undefined : this.identifier();
    const columns = this.identifiersInParentheses();
    const references = this.#parseReferences();
    return { kind: 'foreign-key', name: symbol, indexName, columns, references };
  }

  #parseReferences(): ForeignKeyReference {
    this.expect('REFERENCES');
    const table = this.recordClause(this.index, this.tableName());
    const columns = this.optionalIdentifiersInParentheses();
    const match = this.accept('MATCH') ? this.expectKeyword('FULL', 'PARTIAL', 'SIMPLE') : undefined;
    let onDelete: ReferenceAction | undefined;
    let onUpdate: ReferenceAction | undefined;
    while (this.accept('ON')) {
      if (this.expectOneOf('DELETE', 'UPDATE') === 'DELETE') onDelete = this.referenceAction();
      else onUpdate = this.referenceAction();
    }
    return { table, columns, match, onDelete, onUpdate };
  }

  protected referenceAction(): ReferenceAction {
    if (this.accept('RESTRICT')) return 'restrict';
    if (this.accept('CASCADE')) return 'cascade';
    if (this.acceptAll('NO', 'ACTION')) return 'no action';
    this.expect('SET');
    return this.expectOneOf('NULL', 'DEFAULT') === 'NULL' ? 'set null' : 'set default';
  }

  /* ------------------------------------------------------------------ table options */

  /** Parses table options, which are separated by spaces or commas. */
  protected tableOptions(): TableOption[] {
    const options: TableOption[] = [];
    for (;;) {
      const before = this.index;
      if (options.length > 0) this.accept(',');
      const option = this.tableOption();
      if (option === undefined) {
        this.index = before;
        return options;
      }
      options.push(option);
    }
  }

  protected tableOption(): TableOption | undefined {
    return this.recordClause(this.index, this.#parseTableOption());
  }

  #parseTableOption(): TableOption | undefined {
    const before = this.index;
    const isDefault = this.accept('DEFAULT');
    if (this.acceptCharset()) {
      this.accept('=');
      return { kind: 'charset', charset: this.accept('DEFAULT') ? 'default' : this.charsetName() };
    }
    if (this.acceptOption('COLLATE')) return { kind: 'collate', collation: this.collationName() };
    if (isDefault) {
      this.index = before;
      return undefined;
    }
    const isObsolete = this.acceptOption('TYPE');
    if (isObsolete || this.acceptOption('ENGINE')) {
      const name = this.identifierOrText();
      if (isObsolete) this.recordClause(before, 'obsolete-engine');
      return { kind: 'engine', name };
    }
    if (this.acceptOption('COMMENT')) return { kind: 'comment', text: this.concatenatedStrings() };
    if (this.acceptOption('AUTO_INCREMENT')) return { kind: 'auto-increment', value: this.wideInteger() };
    if (this.acceptOption('UNION'))
      return { kind: 'union', tables: this.listInParentheses(() => this.tableName(), 'may be empty') };
    if (!this.accept('TTL')) return this.#parseGenericTableOption();
    this.expect('=');
    return { kind: 'ttl', isInComment: isInTidbComment(this.source, this.start), expression: this.bitExpression() };
  }

  #parseGenericTableOption(): TableOption | undefined {
    if (this.acceptAll('START', 'TRANSACTION')) return { kind: 'other', name: 'start_transaction', value: undefined };
    if (this.is('PLACEMENT')) return { kind: 'placement-policy', policy: this.placementPolicy() };
    for (const words of GENERIC_TABLE_OPTIONS) {
      if (!words.every((word, i) => this.tokens.symbols[this.index + i] === word)) continue;
      this.index += words.length;
      this.accept('=');
      return { kind: 'other', name: words.join('_').toLowerCase(), value: this.#parseOptionValue() };
    }
    return undefined;
  }

  /** Parses PLACEMENT POLICY [=] name | 'name' | DEFAULT | SET DEFAULT. */
  protected placementPolicy(): PlacementPolicyReference {
    const isInComment = isInTidbComment(this.source, this.start);
    this.expect('PLACEMENT', 'POLICY');
    this.accept('=');
    this.accept('SET');
    const name = this.accept('DEFAULT') ? undefined : this.identifierOrText();
    return { name: name?.toLowerCase() === 'default' ? undefined : name, isInComment };
  }

  #parseOptionValue(): string | number | bigint | undefined {
    const { type } = this;
    if (type === TOKEN.integer) return this.wideInteger();
    if (type === TOKEN.decimal || type === TOKEN.float) {
      const literal = this.literal();
      return literal?.kind === 'decimal' || literal?.kind === 'float' ? Number(literal.text) : undefined;
    }
    if (type === TOKEN.string) return this.concatenatedStrings();
    if (this.accept('DEFAULT')) return undefined;
    if (type === TOKEN.reserved && this.isAny('NULL', 'ALL')) return this.takeIdentifier().name.toLowerCase();
    return this.identifier().name.toLowerCase();
  }

  /* ------------------------------------------------------------------ partitions */

  protected partitioning(): Partitioning {
    this.expect('PARTITION', 'BY');
    const method = this.#parsePartitionMethod();
    let subpartition: Partitioning['subpartition'];
    const count = this.accept('PARTITIONS') ? this.integer() : undefined;
    if (this.acceptAll('SUBPARTITION', 'BY')) {
      if (!this.isAny('LINEAR', 'HASH', 'KEY')) throw this.unexpected();
      const inner = this.#parsePartitionMethod();
      subpartition = { method: inner, count: this.accept('SUBPARTITIONS') ? this.integer() : undefined };
    }
    const { start } = this;
    const definitions = this.is('(') ? this.partitionDefinitions() : [];
    const problem =
      definitions.length === 0 ? undefined : partitioningErrorMessage({ method, count, subpartition, definitions });
    if (problem !== undefined) throw syntaxError(this.source, start, problem);
    const from = this.index;
    if (!this.acceptAll('UPDATE', 'INDEXES')) return { method, count, subpartition, definitions };
    const updatedIndexes = this.listInParentheses(() => ({
      name: this.accept('PRIMARY') ? 'PRIMARY' : this.identifier().name,
      global: this.expectOneOf('GLOBAL', 'LOCAL') === 'GLOBAL',
    }));
    this.recordClause(from, 'extension');
    return { method, count, subpartition, definitions, updatedIndexes };
  }

  #parsePartitionMethod(): PartitionMethod {
    const linear = this.accept('LINEAR');
    if (this.accept('HASH')) return { kind: 'hash', linear, expression: this.expressionInParentheses() };
    if (this.accept('KEY')) {
      const algorithm = this.acceptAll('ALGORITHM', '=') ? this.integer() : undefined;
      const columns = this.listInParentheses(() => this.identifier(), 'may be empty');
      return { kind: 'key', linear, algorithm, columns };
    }
    if (linear) throw this.unexpected();
    if (this.acceptOneOf('SYSTEM_TIME') !== undefined) return { kind: 'system-time' };
    const kind = this.expectKeyword('RANGE', 'LIST');
    if (this.acceptOneOf('COLUMNS', 'FIELDS') === undefined)
      return { kind, expression: this.expressionInParentheses() };
    return { kind: `${kind}-columns`, columns: this.identifiersInParentheses() };
  }

  protected partitionDefinitions(): PartitionDefinition[] {
    return this.listInParentheses(() => this.#parsePartitionDefinition());
  }

  #parsePartitionDefinition(): PartitionDefinition {
    this.expect('PARTITION');
    const name = this.identifier();
    const values = this.#parsePartitionValues();
    const options = this.zeroOrMore(() => this.tableOption());
    const subpartitions = this.is('(')
      ? this.listInParentheses(() => {
          this.expect('SUBPARTITION');
          const inner = this.type === TOKEN.string ? { name: this.stringText(), quoted: true } : this.identifier();
          return { name: inner, options: this.zeroOrMore(() => this.tableOption()) };
        })
      : [];
    return { name, values, options, subpartitions };
  }

  #parsePartitionValues(): PartitionValues | undefined {
    if (this.accept('DEFAULT')) return { kind: 'in', values: ['default'] };
    if (!this.accept('VALUES')) return undefined;
    if (this.accept('IN')) {
      // An item is a value, or (a, b) for LIST COLUMNS.
      const values = this.listInParentheses(() =>
        this.accept('DEFAULT') ? 'default' : this.recordClause(this.index, this.expression()),
      );
      return { kind: 'in', values };
    }
    this.expect('LESS', 'THAN');
    if (this.accept('MAXVALUE')) return { kind: 'less-than', values: ['maxvalue'] };
    const values = this.listInParentheses(() =>
      this.accept('MAXVALUE') ? 'maxvalue' : this.recordClause(this.index, this.bitExpression()),
    );
    return { kind: 'less-than', values };
  }
}

/** Returns the syntax error message that MySQL gives for inconsistent partition definitions, if any. */
function partitioningErrorMessage({ method, count, subpartition, definitions }: Partitioning): string | undefined {
  if (count !== undefined && count !== definitions.length) {
    return 'Wrong number of partitions defined, mismatch with previous setting';
  }
  const given = subpartition?.count ?? definitions[0]?.subpartitions.length ?? 0;
  const isWrong = ({ subpartitions: { length } }: PartitionDefinition): boolean => length > 0 && length !== given;
  if (subpartition !== undefined && definitions.some(isWrong)) {
    return 'Wrong number of subpartitions defined, mismatch with previous setting';
  }
  const isRange = method.kind === 'range' || method.kind === 'range-columns';
  const isList = method.kind === 'list' || method.kind === 'list-columns';
  const clause = isRange
    ? 'RANGE PARTITIONING requires definition of VALUES LESS THAN'
    : 'LIST PARTITIONING requires definition of VALUES IN';
  if ((isRange || isList) && definitions.some(({ values }) => values === undefined)) {
    return `Syntax error: ${clause} for each partition`;
  }
  const width = 'columns' in method ? method.columns.length : 1;
  for (const { values } of definitions) {
    if (values?.kind === 'less-than' && method.kind === 'range-columns' && values.values.length !== width) {
      return 'Inconsistency in usage of column lists for partitioning';
    }
    if (values?.kind !== 'in' || !isList) continue;
    const rows = values.values.map((value) => value !== 'default' && value.kind === 'row');
    if (width === 1 && rows.includes(true)) {
      return 'Row expressions in VALUES IN only allowed for multi-field column partitioning';
    }
    if (width > 1 && rows.includes(false)) return 'Inconsistency in usage of column lists for partitioning';
  }
  return undefined;
}

/** Whether the offset `at` is inside a comment that only TiDB and Shoal execute. */
export function isInTidbComment(source: string, at: number): boolean {
  const comment = source.lastIndexOf('/*T!', at);
  return comment >= 0 && comment > source.lastIndexOf('*/', at);
}
