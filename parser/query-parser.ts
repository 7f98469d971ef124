/** Parses queries: SELECT, set operations, WITH, VALUES, TABLE, table references and windows. */

import { binaryToText, sqlErrors } from '../engine/index.ts';
import type {
  BaseTable,
  CommonTableExpression,
  DelimitedFileFormat,
  DerivedTable,
  Expression,
  FrameBound,
  GroupBy,
  GroupingSet,
  Hint,
  Identifier,
  IndexHint,
  IntoClause,
  JsonTable,
  JsonTableColumn,
  Limit,
  LockingClause,
  NamedWindow,
  OrderItem,
  QueryBody,
  QueryExpression,
  Select,
  SelectItem,
  SetOperation,
  TableReference,
  TableSample,
  WindowFrame,
  WindowSpecification,
  WithClause,
} from './ast.ts';
import { ExpressionParser } from './expression-parser.ts';
import { parseHints } from './hint-text.ts';
import { JOINS_PER_LEVEL, MAX_JOINED_TABLES, MAX_SET_OPERATIONS, UNION_GROUP_SIZE } from './limits.ts';
import {
  checkGroupingSetCount,
  concatenateGroupingSets,
  crossProductOfSets,
  cubeSets,
  rollupSets,
} from './query/grouping-sets.ts';
import { JoinChain, type JoinOperator, joinOf } from './query/join-chain.ts';
import { isSameUnion } from './query/unions.ts';
import { nameOfAlias, resultColumnName } from './result-name.ts';
import { misplacedInto, nestingTooDeep, repeatedInto } from './syntax-error.ts';
import type { Mutable, TokenSymbol } from './token-reader.ts';
import { TOKEN } from './tokens.ts';

const INTERSECT_PRECEDENCE = 2;
/** The tokens that may follow a table in FROM. */
const TOKENS_AFTER_TABLE = [
  ')', ',', 'WHERE', 'ON', 'USING', 'JOIN', 'INNER', 'CROSS', 'LEFT', 'RIGHT', 'NATURAL', 'STRAIGHT_JOIN', 'GROUP',
  'HAVING', 'WINDOW', 'ORDER', 'LIMIT', 'UNION', 'INTO', 'FOR', 'SET',
] as const; // biome-ignore format: a list of words
const TOKENS_AFTER_ALIAS = [
  ...TOKENS_AFTER_TABLE, '}', 'USE', 'IGNORE', 'FORCE', 'TABLESAMPLE', 'EXCEPT', 'INTERSECT', 'LOCK', 'WITH', 'PARTITION',
] as const; // biome-ignore format: a list of words
const UNION_PRECEDENCE = 1;

/** The SELECT options that do not affect the result. */
const IGNORED_SELECT_OPTIONS = [
  'HIGH_PRIORITY',
  'SQL_SMALL_RESULT',
  'SQL_BIG_RESULT',
  'SQL_BUFFER_RESULT',
  'SQL_NO_CACHE',
  'SQL_CACHE',
] as const;

export const DEFAULT_FORMAT: DelimitedFileFormat = {
  fieldsTerminatedBy: undefined,
  fieldsEnclosedBy: undefined,
  fieldsOptionallyEnclosed: false,
  fieldsEscapedBy: undefined,
  linesStartingBy: undefined,
  linesTerminatedBy: undefined,
};

export class QueryParser extends ExpressionParser {
  /** An INTO clause that appeared before FROM, until the enclosing query takes it. */
  #intoBeforeFrom: IntoClause | undefined;
  /** The statement may end with a RETURNING clause. */
  protected acceptsReturning = false;

  /* ------------------------------------------------------------------ query expressions */

  /** Parses [WITH …] body [ORDER BY] [LIMIT] [INTO] [locking]. */
  protected query(): QueryExpression {
    this.enterNesting();
    const { start } = this;
    const clause = this.is('WITH') ? this.withClause() : undefined;
    const query = this.queryAfterWith(start, clause);
    this.leaveNesting();
    return query;
  }

  protected queryAfterWith(start: number, clause: WithClause | undefined): QueryExpression {
    const body = this.#parseSetOperations(UNION_PRECEDENCE);
    let into = this.#takeIntoBeforeFrom();
    const orderBy = this.acceptAll('ORDER', 'BY') ? this.orderItems() : [];
    const limit = this.limitClause();
    if (into === undefined && this.is('INTO')) into = this.#parseInto();
    const locking = this.#parseLockingClauses();
    if (into === undefined && this.is('INTO')) into = this.#parseInto();
    if (into !== undefined && this.is('INTO')) throw repeatedInto();
    const query = { kind: 'query', with: clause, body, orderBy, limit, locking, into, start, end: this.end } as const;
    return body.kind === 'query' && hasNoOuterClauses(query) ? body : query;
  }

  #takeIntoBeforeFrom(): IntoClause | undefined {
    const into = this.#intoBeforeFrom;
    this.#intoBeforeFrom = undefined;
    return into;
  }

  protected withClause(): WithClause {
    this.expect('WITH');
    const recursive = this.accept('RECURSIVE');
    return { recursive, tables: this.commaList(() => this.#parseCommonTableExpression()) };
  }

  #parseCommonTableExpression(): CommonTableExpression {
    const name = this.identifier();
    const columns = this.optionalIdentifiersInParentheses();
    this.expect('AS');
    const query = this.queryInParentheses();
    return { name, columns, query };
  }

  #parseSetOperations(minimum: number): QueryBody {
    let left = this.#parseQueryPrimary();
    let count = 0;
    /** The number of operands in the last group of `left` (see `unions.ts`). */
    let grouped = 0;
    for (;;) {
      const level = this.is('INTERSECT') ? INTERSECT_PRECEDENCE : this.isAny('UNION', 'EXCEPT') ? UNION_PRECEDENCE : 0;
      if (level < minimum) return left;
      if (this.#takeIntoBeforeFrom() !== undefined || (left.kind === 'query' && left.into !== undefined))
        throw misplacedInto();
      const operator = this.expectKeyword('INTERSECT', 'UNION', 'EXCEPT');
      const all = this.accept('ALL');
      if (!all) this.accept('DISTINCT');
      const right = this.#parseSetOperations(level + 1);
      const { end } = this;
      const operation: SetOperation = { kind: 'set-operation', operator, all, left, right, start: left.start, end };
      if (count >= UNION_GROUP_SIZE && grouped < UNION_GROUP_SIZE && isSameUnion(left, operation)) {
        left = { ...left, right: { ...operation, left: left.right, start: left.right.start }, end };
        grouped++;
      } else {
        if (++count > MAX_SET_OPERATIONS) throw nestingTooDeep();
        left = operation;
        grouped = 1;
      }
    }
  }

  #parseQueryPrimary(): QueryBody {
    const { start } = this;
    if (this.accept('SELECT')) return this.#parseSelect(start);
    if (this.accept('VALUES')) return this.#parseValues(start);
    if (this.accept('TABLE')) return { kind: 'table-query', table: this.tableName(), start, end: this.end };
    const inner = this.inParentheses(() => this.query());
    return hasNoOuterClauses(inner) ? inner.body : inner;
  }

  #parseValues(start: number): QueryBody {
    const rows = this.commaList(() => {
      this.expect('ROW');
      return this.rowValues();
    });
    return { kind: 'values', rows, start, end: this.end };
  }

  /** Parses the parenthesised values of one row, each of which may be DEFAULT. */
  protected rowValues(): Expression[] {
    this.expect('(');
    if (this.accept(')')) return [];
    const values = [this.valueOrDefault()];
    while (this.accept(',')) values.push(this.valueOrDefault());
    this.expect(')');
    return values;
  }

  protected valueOrDefault(): Expression {
    if (this.is('DEFAULT') && !this.peekIs(1, '(')) {
      const { start } = this;
      this.index++;
      return { kind: 'default', column: undefined, start, end: this.end };
    }
    const isAlone = this.peekIs(1, ',') || this.peekIs(1, ')');
    return (isAlone ? this.literal() : undefined) ?? this.expression();
  }

  /* ------------------------------------------------------------------ SELECT */

  #parseSelect(start: number): Select {
    const hints = this.hints();
    const options = this.#parseSelectOptions();
    const items = this.selectItems();
    const into = this.is('INTO') ? this.#parseInto() : undefined;
    const hasFrom = this.accept('FROM');
    const from = hasFrom && !this.accept('DUAL') ? this.tableReferences() : [];
    const where = this.accept('WHERE') ? this.expression() : undefined;
    const groupBy = this.acceptAll('GROUP', 'BY') ? this.#parseGroupBy() : undefined;
    const having = this.accept('HAVING') ? this.expression() : undefined;
    const windows = this.accept('WINDOW') ? this.commaList(() => this.#parseNamedWindow()) : [];
    const qualify = this.accept('QUALIFY') ? this.expression() : undefined;
    if (into !== undefined) this.#intoBeforeFrom = into;
    return {
      kind: 'select',
      hints,
      ...options,
      items,
      from,
      where,
      groupBy,
      having,
      windows,
      ...(qualify && { qualify }),
      start,
      end: this.end,
    };
  }

  #parseSelectOptions(): Pick<Select, 'distinct' | 'straightJoin' | 'calcFoundRows' | 'options'> {
    let distinct = false;
    let all = false;
    let straightJoin = false;
    let calcFoundRows = false;
    const options: string[] = [];
    for (;;) {
      if (this.acceptOneOf('DISTINCT', 'DISTINCTROW') !== undefined) distinct = true;
      else if (this.accept('STRAIGHT_JOIN')) straightJoin = true;
      else if (this.accept('SQL_CALC_FOUND_ROWS')) calcFoundRows = true;
      else if (this.accept('ALL')) all = true;
      else {
        const option = this.symbol === '' ? undefined : this.acceptOneOf(...IGNORED_SELECT_OPTIONS);
        if (all && distinct) throw sqlErrors.wrongUsage('ALL', 'DISTINCT');
        if (option === undefined) return { distinct, straightJoin, calcFoundRows, options };
        options.push(option.toLowerCase());
      }
    }
  }

  protected hints(): Hint[] {
    if (this.type !== TOKEN.hint) return [];
    const text = binaryToText(this.source.slice(this.start + 3, this.tokens.ends[this.index]! - 2));
    this.index++;
    return parseHints(text);
  }

  protected selectItems(): SelectItem[] {
    return this.commaList(() => this.selectItem());
  }

  protected selectItem(): SelectItem {
    const wildcard = this.#parseWildcard();
    if (wildcard !== undefined) return wildcard;
    const firstToken = this.index;
    const expression = this.expression();
    const lastToken = this.index - 1;
    const alias = this.#startsReturning() ? undefined : this.selectAlias();
    const name =
      alias === undefined
        ? resultColumnName(expression, this.tokens, firstToken, lastToken, this.mode)
        : nameOfAlias(alias.name);
    return { kind: 'expression', expression, alias, name };
  }

  #parseWildcard(): SelectItem | undefined {
    const { start } = this;
    if (this.accept('*')) return { kind: 'wildcard', schema: undefined, table: undefined, start, end: this.end };
    if (!this.isIdentifier() || !this.peekIs(1, '.')) return undefined;
    const hasSchema = !this.peekIs(2, '*');
    if (hasSchema && !(this.peekIs(3, '.') && this.peekIs(4, '*'))) return undefined;
    const schema = hasSchema ? this.identifier() : undefined;
    if (hasSchema) this.index++;
    const table = this.identifier();
    this.index += 2;
    return { kind: 'wildcard', schema, table, start, end: this.end };
  }

  #parseGroupBy(): GroupBy {
    const items: OrderItem[] = [];
    const first = this.index;
    let isPlain = true;
    const elements = this.commaList(() => {
      const sets = this.#parseGroupingElement(items);
      isPlain &&= sets === undefined;
      return sets ?? [[items.push(this.#parseOrderItem()) - 1]];
    });
    if (isPlain) {
      if (this.acceptAll('WITH', 'CUBE')) return { items, rollup: false, sets: cubeSets(elements.flat()) };
      const rollup = this.acceptAll('WITH', 'ROLLUP');
      if (rollup) checkGroupingSetCount(items.length + 1);
      return { items, rollup };
    }
    const sets = crossProductOfSets(elements);
    const isRollup = elements.length === 1 && this.peekIs(first - this.index, 'ROLLUP');
    return isRollup && sets.length === items.length + 1 ? { items, rollup: true } : { items, rollup: false, sets };
  }

  /** Parses ROLLUP, CUBE, GROUPING SETS or `()`, if one comes next, and adds its expressions to `items`. */
  #parseGroupingElement(items: OrderItem[]): readonly GroupingSet[] | undefined {
    const list = <T>(item: () => T): T[] => {
      const parsed = this.nested(() => this.commaList(item));
      this.expect(')');
      return parsed;
    };
    const set = (): GroupingSet => {
      const { expression, descending } = this.#parseOrderItem();
      const members = expression.kind === 'row' ? expression.items : [expression];
      return members.map((member) => items.push({ expression: member, descending }) - 1);
    };
    const opens = (...symbols: readonly TokenSymbol[]): boolean =>
      symbols.every((symbol, i) => this.peekIs(i, symbol)) && this.acceptAll(...symbols);
    if (opens('(', ')')) return [[]];
    if (opens('ROLLUP', '(')) return rollupSets(list(set));
    if (opens('CUBE', '(')) return cubeSets(list(set));
    if (opens('GROUPING', 'SETS', '('))
      return concatenateGroupingSets(list(() => this.#parseGroupingElement(items) ?? [set()]));
    return undefined;
  }

  protected orderItems(): OrderItem[] {
    return this.commaList(() => this.#parseOrderItem());
  }

  #parseOrderItem(): OrderItem {
    const expression = this.expression();
    return { expression, descending: this.acceptOneOf('ASC', 'DESC') === 'DESC' };
  }

  protected limitClause(): Limit | undefined {
    if (!this.accept('LIMIT')) return undefined;
    const first = this.limitValue();
    if (this.accept(',')) return { count: this.limitValue(), offset: first };
    if (this.accept('OFFSET')) return { count: first, offset: this.limitValue() };
    return { count: first, offset: undefined };
  }

  protected limitValue(): Expression {
    const { type } = this;
    if (type === TOKEN.integer || type === TOKEN.hex || type === TOKEN.parameter) return this.literal()!;
    return this.columnReference();
  }

  #parseLockingClauses(): LockingClause[] {
    const clauses: LockingClause[] = [];
    for (;;) {
      if (this.acceptAll('LOCK', 'IN', 'SHARE', 'MODE')) {
        clauses.push({ strength: 'share', tables: [], wait: 'wait', waitSeconds: undefined, legacy: true });
      } else if (this.accept('FOR')) clauses.push(this.#parseLockingClause());
      else return clauses;
    }
  }

  #parseLockingClause(): LockingClause {
    const strength = this.expectKeyword('UPDATE', 'SHARE');
    const tables = this.accept('OF') ? this.tableNames() : [];
    let wait: LockingClause['wait'] = 'wait';
    let waitSeconds: number | undefined;
    if (this.accept('NOWAIT')) wait = 'nowait';
    else if (this.acceptAll('SKIP', 'LOCKED')) wait = 'skip locked';
    else if (this.accept('WAIT')) waitSeconds = this.integer();
    return { strength, tables, wait, waitSeconds, legacy: false };
  }

  #parseInto(): IntoClause {
    this.expect('INTO');
    if (this.accept('DUMPFILE')) return { kind: 'dumpfile', file: this.stringText() };
    if (this.accept('OUTFILE')) {
      const file = this.stringText();
      if (this.acceptFormat('parquet')) return { kind: 'parquet', file };
      const charset = this.acceptCharset() ? this.charsetName() : undefined;
      return { kind: 'outfile', file, charset, format: this.dataFormat() };
    }
    const targets = this.commaList(() =>
      this.type === TOKEN.userVariable
        ? this.userVariable()
        : ({ kind: 'local-variable', name: this.identifier() } as const),
    );
    return { kind: 'variables', targets };
  }

  /** Parses an optional `FORMAT name` or `FORMAT 'name'`. Any other format is a syntax error. */
  protected acceptFormat(name: string): boolean {
    if (!this.accept('FORMAT')) return false;
    if (this.identifierOrText().toLowerCase() === name) return true;
    this.index--;
    throw this.unexpected();
  }

  /** Parses the FIELDS and LINES clauses of LOAD DATA and INTO OUTFILE. */
  protected dataFormat(): DelimitedFileFormat {
    const format: Mutable<DelimitedFileFormat> = { ...DEFAULT_FORMAT };
    if (this.acceptOneOf('FIELDS', 'COLUMNS') !== undefined) {
      for (;;) {
        if (this.acceptAll('TERMINATED', 'BY')) format.fieldsTerminatedBy = this.literalText();
        else if (this.acceptAll('OPTIONALLY', 'ENCLOSED', 'BY')) {
          format.fieldsOptionallyEnclosed = true;
          format.fieldsEnclosedBy = this.literalText();
        } else if (this.acceptAll('ENCLOSED', 'BY')) format.fieldsEnclosedBy = this.literalText();
        else if (this.acceptAll('ESCAPED', 'BY')) format.fieldsEscapedBy = this.literalText();
        else break;
      }
    }
    if (this.accept('LINES')) {
      for (;;) {
        if (this.acceptAll('STARTING', 'BY')) format.linesStartingBy = this.literalText();
        else if (this.acceptAll('TERMINATED', 'BY')) format.linesTerminatedBy = this.literalText();
        else break;
      }
    }
    return format;
  }

  /** Parses a string, or a hex or bit literal as a string. */
  protected literalText(): string {
    if (this.type === TOKEN.string) return this.concatenatedStrings();
    const literal = this.literal();
    if (literal?.kind !== 'bytes') throw this.unexpected();
    return Buffer.from(literal.bytes).toString('utf8');
  }

  /* ------------------------------------------------------------------ windows */

  #parseNamedWindow(): NamedWindow {
    const name = this.identifier();
    this.expect('AS');
    return { name, specification: this.windowSpecification() };
  }

  protected windowSpecification(): WindowSpecification {
    this.expect('(');
    const name = this.isIdentifier() && !this.isAny('GROUPS') ? this.identifier() : undefined;
    const partitionBy = this.acceptAll('PARTITION', 'BY') ? this.expressionList() : [];
    const orderBy = this.acceptAll('ORDER', 'BY') ? this.orderItems() : [];
    const frame = this.isAny('ROWS', 'RANGE', 'GROUPS') ? this.#parseFrame() : undefined;
    this.expect(')');
    return { name, partitionBy, orderBy, frame };
  }

  #parseFrame(): WindowFrame {
    const unit = this.expectKeyword('ROWS', 'RANGE', 'GROUPS');
    if (!this.accept('BETWEEN'))
      return { unit, start: this.#parseFrameBound(), end: undefined, exclusion: this.#parseFrameExclusion() };
    const start = this.#parseFrameBound();
    this.expect('AND');
    return { unit, start, end: this.#parseFrameBound(), exclusion: this.#parseFrameExclusion() };
  }

  #parseFrameBound(): FrameBound {
    if (this.acceptAll('CURRENT', 'ROW')) return { kind: 'current-row' };
    if (this.accept('UNBOUNDED')) return { kind: `unbounded-${this.expectKeyword('PRECEDING', 'FOLLOWING')}` };
    const isInterval = this.accept('INTERVAL');
    const value = isInterval ? this.expression() : this.#parseFrameValue();
    const unit = isInterval ? this.intervalUnit() : undefined;
    return { kind: this.expectKeyword('PRECEDING', 'FOLLOWING'), value, unit };
  }

  /** Parses a numeric literal or a `?` placeholder. */
  #parseFrameValue(): Expression {
    const isNumber = [TOKEN.integer, TOKEN.decimal, TOKEN.float, TOKEN.parameter].some((type) => type === this.type);
    if (!isNumber) throw this.unexpected();
    return this.literal()!;
  }

  #parseFrameExclusion(): WindowFrame['exclusion'] {
    if (!this.accept('EXCLUDE')) return undefined;
    if (this.acceptAll('CURRENT', 'ROW')) return 'current row';
    if (this.acceptAll('NO', 'OTHERS')) return 'no others';
    return this.expectKeyword('GROUP', 'TIES');
  }

  /* ------------------------------------------------------------------ table references */

  protected tableReferences(): TableReference[] {
    return this.commaList(() => this.tableReference());
  }

  /** Parses a table factor and its joins. */
  protected tableReference(): TableReference {
    let table = this.#parseTableFactor();
    const chain = new JoinChain(table);
    for (;;) {
      const left = table;
      const followsFull = this.is('JOIN') && this.peekIs(-1, 'FULL') && !this.peekIs(-2, 'AS');
      const operator = this.#parseJoinOperator();
      if (operator === undefined) break;
      if (chain.joins + 1 >= MAX_JOINED_TABLES) throw sqlErrors.tooManyTables(MAX_JOINED_TABLES);
      if (chain.joins % JOINS_PER_LEVEL === 0) this.enterNesting();
      table = this.#parseTableFactor();
      chain.push(operator, table, this.end);
      while (chain.hasOpenJoin) {
        if (this.accept('ON')) {
          const first = this.index;
          const on = this.expression();
          if (followsFull && left.kind === 'table' && this.#conditionIgnoresAlias(left, first))
            chain.reinterpretAliasAsFullJoin(left);
          chain.attachCondition(on, [], this.end);
        } else if (this.accept('USING')) {
          const using = this.identifiersInParentheses();
          chain.attachCondition(undefined, using, this.end);
        } else break;
      }
    }
    for (let i = 0; i < chain.joins; i += JOINS_PER_LEVEL) this.leaveNesting();
    if (!chain.isComplete) throw this.unexpected();
    return chain.finish();
  }

  /**
   * In MySQL, FULL in `a FULL JOIN b` is an alias. It is a keyword only if the tokens from `first` on qualify a column
   * with the table's own name and none with the alias, which MySQL would refuse.
   */
  #conditionIgnoresAlias({ table, alias }: BaseTable, first: number): boolean {
    const end = this.index;
    const qualifiers = new Set<string>();
    for (this.index = first; this.index < end; this.index++)
      if (this.isIdentifier() && this.peekIs(1, '.')) qualifiers.add(this.identifier().name);
    this.index = end;
    return alias !== undefined && qualifiers.has(table.name.name) && !qualifiers.has(alias.name);
  }

  #parseJoinOperator(): JoinOperator | undefined {
    if (this.accept('STRAIGHT_JOIN')) return { type: 'straight', natural: false };
    if (this.is('FULL') && !this.peekIs(1, 'OUTER') && !this.peekIs(1, 'JOIN')) return undefined;
    const natural = this.accept('NATURAL');
    const type = !natural && this.accept('CROSS') ? 'cross' : this.acceptKeyword('INNER', 'LEFT', 'RIGHT', 'FULL');
    if (type === undefined && !natural && !this.is('JOIN')) return undefined;
    if (type === 'left' || type === 'right' || type === 'full') this.accept('OUTER');
    this.expect('JOIN');
    return { type: type ?? 'inner', natural };
  }

  #parseTableFactor(): TableReference {
    const { start } = this;
    if (this.is('('))
      return this.isQueryAt(this.index) ? this.#parseDerivedTable(start, false) : this.#parseJoinInParentheses();
    if (this.accept('LATERAL')) {
      if (!this.isQueryAt(this.index)) throw this.unexpected();
      return this.#parseDerivedTable(start, true);
    }
    if (this.is('JSON_TABLE')) return this.#parseJsonTable(start);
    if (this.is('{')) return this.#parseOdbcJoin();
    return this.baseTable();
  }

  #parseDerivedTable(start: number, lateral: boolean): DerivedTable {
    const query = this.queryInParentheses();
    const hasAs = this.accept('AS');
    if (!hasAs && !this.isIdentifier()) {
      throw this.atEnd || this.isAny(...TOKENS_AFTER_TABLE) ? sqlErrors.derivedMustHaveAlias() : this.unexpected();
    }
    const alias = this.identifier();
    const columns = this.optionalIdentifiersInParentheses();
    return { kind: 'derived-table', query, alias, columns, lateral, start, end: this.end };
  }

  /** Parses (t1, t2 JOIN t3 …). Commas inside parentheses are cross joins. */
  #parseJoinInParentheses(): TableReference {
    this.enterNesting();
    const references = this.inParentheses(() => this.tableReferences());
    this.leaveNesting();
    return references.reduce((left, right) => joinOf({ type: 'cross', natural: false }, left, right, right.end));
  }

  /** Parses the ODBC escape { OJ t1 LEFT JOIN t2 ON … }. */
  #parseOdbcJoin(): TableReference {
    this.expect('{');
    this.identifier();
    const reference = this.tableReference();
    this.expect('}');
    return reference;
  }

  protected baseTable(): BaseTable {
    const { start } = this;
    const table = this.tableName();
    const partitions = this.partitionList();
    const asOf = this.acceptAll('AS', 'OF', 'TIMESTAMP') ? this.expression() : undefined;
    let sample = this.#parseTableSample();
    const hasAs = this.accept('AS');
    const alias = hasAs || this.#isAlias() ? this.identifier() : undefined;
    const indexHints = this.#parseIndexHints();
    sample ??= this.#parseTableSample();
    return { kind: 'table', table, alias, partitions, indexHints, asOf, sample, start, end: this.end };
  }

  /** FULL and QUALIFY are not reserved. They are keywords where an alias could not be followed by the next token. */
  #isAlias(): boolean {
    if (this.is('FULL')) return !this.peekIs(1, 'OUTER');
    return this.is('QUALIFY') ? this.#mayFollowAlias(1) : this.isIdentifier() && !this.#startsReturning();
  }

  #mayFollowAlias(offset: number): boolean {
    if (this.peekIs(offset, 'LEFT') || this.peekIs(offset, 'RIGHT')) return !this.peekIs(offset + 1, '(');
    return this.peekType(offset) === TOKEN.end || TOKENS_AFTER_ALIAS.some((symbol) => this.peekIs(offset, symbol));
  }

  /** RETURNING is not reserved either. It remains an alias wherever the statement can continue after one. */
  #startsReturning(): boolean {
    if (!this.acceptsReturning || !this.is('RETURNING')) return false;
    // The next word may begin a clause or be the name of a returned column.
    if (this.peekIs(1, 'FULL')) return !this.peekIs(2, 'OUTER') && !this.peekIs(2, 'JOIN');
    if (this.peekIs(1, 'TABLESAMPLE')) return !this.peekIs(2, '(') && !this.peekIs(3, '(');
    if (this.peekIs(1, 'QUALIFY')) return this.#mayFollowAlias(2) || this.peekIs(2, 'AS');
    return !this.peekIs(1, 'FROM') && !this.#mayFollowAlias(1);
  }

  /** Parses an optional PARTITION (p0, p1). */
  protected partitionList(): Identifier[] {
    return this.peekIs(1, '(') && this.accept('PARTITION') ? this.identifiersInParentheses() : [];
  }

  #parseTableSample(): TableSample | undefined {
    if (!this.is('TABLESAMPLE') || !(this.peekIs(1, '(') || this.peekIs(2, '('))) return undefined;
    this.index++;
    const method = this.acceptKeyword('SYSTEM', 'BERNOULLI', 'REGIONS');
    this.expect('(');
    const percentage = this.is(')') ? undefined : this.expression();
    if (percentage !== undefined) this.accept('ROWS');
    this.expect(')');
    return { method, percentage };
  }

  #parseIndexHints(): IndexHint[] {
    const hints: IndexHint[] = [];
    for (;;) {
      const action = this.acceptKeyword('USE', 'FORCE', 'IGNORE');
      if (action === undefined) return hints;
      this.expectOneOf('INDEX', 'KEY');
      let scope: IndexHint['scope'];
      if (this.accept('FOR')) {
        const target = this.expectOneOf('JOIN', 'ORDER', 'GROUP');
        if (target !== 'JOIN') this.expect('BY');
        scope = ({ JOIN: 'join', ORDER: 'order by', GROUP: 'group by' } as const)[target];
      }
      const indexes = this.listInParentheses(() => this.indexName(), 'may be empty');
      hints.push({ action, scope, indexes });
    }
  }

  /** Parses an index name, which may be the reserved word PRIMARY. */
  protected indexName(): Identifier {
    return this.is('PRIMARY') ? this.takeIdentifier() : this.identifier();
  }

  /* ------------------------------------------------------------------ JSON_TABLE */

  #parseJsonTable(start: number): JsonTable {
    this.expect('JSON_TABLE', '(');
    const document = this.expression();
    this.expect(',');
    const path = this.concatenatedStrings();
    const columns = this.#parseJsonColumns();
    this.expect(')');
    this.accept('AS');
    const alias = this.identifier();
    return { kind: 'json-table', document, path, columns, alias, start, end: this.end };
  }

  #parseJsonColumns(): JsonTableColumn[] {
    this.expect('COLUMNS');
    return this.listInParentheses(() => this.#parseJsonColumn());
  }

  #parseJsonColumn(): JsonTableColumn {
    if (this.is('NESTED') && (this.peekIs(1, 'PATH') || this.peekType(1) === TOKEN.string)) {
      this.index++;
      this.accept('PATH');
      const path = this.concatenatedStrings();
      return { kind: 'nested', path, columns: this.nested(() => this.#parseJsonColumns()) };
    }
    const name = this.identifier();
    if (this.acceptAll('FOR', 'ORDINALITY')) return { kind: 'ordinality', name };
    const type = this.dataType();
    const isExists = this.accept('EXISTS');
    this.expect('PATH');
    const path = this.concatenatedStrings();
    const { onEmpty, onError } = this.onEmptyAndOnError();
    return { kind: isExists ? 'exists' : 'value', name, type, path, onEmpty, onError };
  }
}

/** Returns whether a query has no clauses of its own, so that its parentheses are redundant. */
function hasNoOuterClauses(query: QueryExpression): boolean {
  return (
    query.with === undefined &&
    query.orderBy.length === 0 &&
    query.limit === undefined &&
    query.locking.length === 0 &&
    query.into === undefined
  );
}
