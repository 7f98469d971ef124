/**
 * The top-level parser, which selects the grammar rule from a statement's first keywords. It also parses session
 * statements such as EXPLAIN, PREPARE, CALL and SIGNAL.
 */

import type { Expression } from './ast.ts';
import type {
  GetDiagnostics,
  HandlerRead,
  HandlerStatement,
  PrepareStatement,
  SignalStatement,
} from './ast-utility.ts';
import { BINDABLE_FIRST_TOKENS } from './binding-parser.ts';
import type { Keyword } from './keywords.ts';
import { ProgramParser } from './program-parser.ts';
import type { BatchStatement, Statement } from './statement.ts';
import { TOKEN } from './tokens.ts';

/** The first keywords of the statements that are recognised but have no AST of their own. They are kept as text. */
const OTHER_COMMANDS: readonly (readonly Keyword[])[] = [
  ['INSTALL', 'PLUGIN'],
  ['INSTALL', 'COMPONENT'],
  ['UNINSTALL', 'PLUGIN'],
  ['UNINSTALL', 'COMPONENT'],
  ['CLONE', 'INSTANCE'],
  ['CLONE', 'LOCAL'],
  ['IMPORT', 'TABLE'],
  ['IMPORT', 'INTO'],
  ['RESTORE', 'POINT'],
  ['FLASHBACK', 'CLUSTER'],
  ['PLAN', 'REPLAYER'],
  ['PAUSE', 'BACKUP'],
  ['RESUME', 'BACKUP'],
  ['CANCEL', 'IMPORT'],
  ['CALIBRATE', 'RESOURCE'],
  ['QUERY', 'WATCH'],
  ['TRACE', 'SELECT'],
  ['TRACE', 'FORMAT'],
];

/** The one-word commands. STATUS is a command of the mysql client, which some clients send to the server. */
const LONE_COMMANDS = new Set<string>(['SHUTDOWN', 'RESTART', 'STATUS'] satisfies Keyword[]);

/** The object types after CREATE, ALTER or DROP that Shoal does not support. */
const UNSUPPORTED_OBJECT_TYPES = new Set<string>([
  'SERVER',
  'TABLESPACE',
  'UNDO',
  'LOGFILE',
  'SPATIAL',
  'LIBRARY',
  'INSTANCE',
  'GLOBAL',
  'SESSION',
  'BINDING',
  'STATISTICS',
  'STATS',
  'IMPORT',
  'RANGE',
  'JSON',
  'MATERIALIZED',
  'EXTERNAL',
  'OR',
  'USER',
] satisfies Keyword[]);

/** The condition information items that SIGNAL may set. */
const SIGNAL_ITEMS: ReadonlySet<string> = new Set([
  'class_origin',
  'subclass_origin',
  'message_text',
  'mysql_errno',
  'constraint_catalog',
  'constraint_schema',
  'constraint_name',
  'catalog_name',
  'schema_name',
  'table_name',
  'column_name',
  'cursor_name',
]);

/** The condition and statement information items that GET DIAGNOSTICS may read. */
const CONDITION_ITEMS: ReadonlySet<string> = new Set([...SIGNAL_ITEMS, 'returned_sqlstate']);
const STATEMENT_DIAGNOSTICS_ITEMS: ReadonlySet<string> = new Set(['number', 'row_count']);

export class StatementParser extends ProgramParser {
  /** Parses all tokens as one statement. Throws error 1064 at the first unexpected token. */
  wholeStatement(): Statement {
    const statement = this.anyStatement();
    if (!this.atEnd || this.tokens.isInComment) throw this.unexpected();
    return statement;
  }

  wholeExpression(): Expression {
    const expression = this.expression();
    if (!this.atEnd) throw this.unexpected();
    return expression;
  }

  protected anyStatement(): Statement {
    switch (this.symbol) {
      case 'SELECT':
      case 'TABLE':
      case 'VALUES':
      case '(':
        return this.query();
      case 'WITH':
        return this.#parseWithStatement();
      case 'INSERT':
      case 'REPLACE':
        return this.insert();
      case 'UPDATE':
        return this.update(this.start, undefined);
      case 'DELETE':
        return this.delete(this.start, undefined);
      case 'SET':
        return this.setBinding() ?? this.set();
      case 'BEGIN':
        return this.begin();
      case 'COMMIT':
      case 'ROLLBACK':
        return this.endTransaction();
      case 'SHOW':
        return this.show();
      default:
        return (
          this.#parseDdlStatement() ??
          this.#parseSessionStatement() ??
          this.queryWatch() ??
          this.#parseAdministration() ??
          this.#parseCommandAsText()
        );
    }
  }

  /** Parses a query, UPDATE or DELETE that starts with WITH. */
  #parseWithStatement(): Statement {
    const { start } = this;
    const clause = this.withClause();
    if (this.is('UPDATE')) return this.update(start, clause);
    if (this.is('DELETE')) return this.delete(start, clause);
    return this.queryAfterWith(start, clause);
  }

  /* ------------------------------------------------------------------ DDL and accounts */

  #parseDdlStatement(): Statement | undefined {
    const { start } = this;
    if (this.isPlacement) return this.placementStatement();
    switch (this.symbol) {
      case 'CREATE':
        this.index++;
        if (this.accept('USER')) return this.createUser(start);
        if (this.accept('ROLE')) return this.role(start, 'create-role');
        if (this.acceptAll('RESOURCE', 'GROUP')) return this.resourceGroup(start, 'create');
        return this.binding(start, 'create') ?? this.createObject(start) ?? this.#otherObject(start, 'CREATE');
      case 'ALTER':
        this.index++;
        if (this.accept('USER')) return this.alterUser(start);
        if (this.acceptAll('RESOURCE', 'GROUP')) return this.resourceGroup(start, 'alter');
        return this.alterObject(start) ?? this.#otherObject(start, 'ALTER');
      case 'DROP':
        this.index++;
        if (this.is('PREPARE')) return this.#parseDeallocate(start);
        if (this.accept('USER')) {
          const ifExists = this.ifExists();
          return { kind: 'drop-user', ifExists, accounts: this.accountNames(), start, end: this.end };
        }
        if (this.accept('ROLE')) return this.role(start, 'drop-role');
        if (this.acceptAll('RESOURCE', 'GROUP')) return this.resourceGroup(start, 'drop');
        return this.binding(start, 'drop') ?? this.dropObject(start) ?? this.#otherObject(start, 'DROP');
      case 'RENAME':
        this.index++;
        return this.accept('USER') ? this.renameUser(start) : this.renameTable(start);
      case 'TRUNCATE':
        return this.truncate();
      case 'FLASHBACK':
        return this.#parseFlashback(start);
      case 'RECOVER':
        return this.#parseRecover(start);
      case 'GRANT':
        return this.grant();
      case 'REVOKE':
        return this.revoke();
      default:
        return undefined;
    }
  }

  #parseFlashback(start: number): Statement | undefined {
    if (this.acceptAll('FLASHBACK', 'DATABASE') || this.acceptAll('FLASHBACK', 'SCHEMA')) {
      const name = this.identifier();
      const isRenamed = this.accept('TO');
      if (isRenamed && this.#isPointInTime()) return this.#parseUnsupported(start, 'FLASHBACK DATABASE TO TIMESTAMP');
      return { kind: 'flashback-database', name, to: isRenamed ? this.identifier() : undefined, start, end: this.end };
    }
    if (!this.acceptAll('FLASHBACK', 'TABLE')) return undefined;
    const tables = this.commaList(() => this.tableName());
    const hasTarget = this.accept('TO');
    if (hasTarget && this.#isPointInTime()) {
      const time = this.accept('TIMESTAMP') ? this.expression() : this.#parseTsoTimestamp();
      return { kind: 'flashback-to-timestamp', tables, time, start, end: this.end };
    }
    const [table] = tables;
    if (table === undefined || tables.length > 1) throw this.unexpected();
    return { kind: 'flashback-table', table, to: hasTarget ? this.tableName() : undefined, start, end: this.end };
  }

  /** Without a value after it, each of the words is a new name. */
  #isPointInTime(): boolean {
    return this.isAny('TIMESTAMP', 'TSO') && this.peekType(1) !== TOKEN.end && !this.peekIs(1, '.');
  }

  #parseTsoTimestamp(): string {
    this.expect('TSO');
    const { start } = this;
    this.index++;
    const digits = this.text(start, this.end);
    if (/^\d+$/.test(digits)) return digits;
    this.index--;
    throw this.unexpected();
  }

  #parseRecover(start: number): Statement {
    this.index++;
    this.expect('TABLE');
    if (this.acceptAll('BY', 'JOB')) return this.#parseUnsupported(start, 'RECOVER TABLE BY JOB');
    return { kind: 'flashback-table', table: this.tableName(), to: undefined, start, end: this.end };
  }

  #parseUnsupported(start: number, command: string): Statement {
    this.skipToEnd();
    return { kind: 'other', command, text: this.text(start, this.end), start, end: this.end };
  }

  #otherObject(start: number, verb: string): Statement {
    if (!UNSUPPORTED_OBJECT_TYPES.has(this.symbol)) throw this.unexpected();
    return this.#parseUnsupported(start, `${verb} ${this.symbol}`);
  }

  #parseCommandAsText(): Statement {
    const { start } = this;
    if (LONE_COMMANDS.has(this.symbol) && this.peekType(1) === TOKEN.end)
      return this.#parseUnsupported(start, this.symbol);
    for (const words of OTHER_COMMANDS)
      if (this.acceptAll(...words)) return this.#parseUnsupported(start, words.join(' '));
    throw this.unexpected();
  }

  /* ------------------------------------------------------------------ session */

  #parseSessionStatement(): Statement | undefined {
    const { start } = this;
    switch (this.symbol) {
      case 'USE':
        this.index++;
        return { kind: 'use', database: this.identifier(), start, end: this.end };
      case 'EXPLAIN':
      case 'DESCRIBE':
      case 'DESC':
        return this.#parseExplain();
      case 'PREPARE':
        return this.#parsePrepare();
      case 'EXECUTE': {
        this.index++;
        const name = this.identifier();
        const variables = this.accept('USING') ? this.commaList(() => this.userVariable()) : [];
        return { kind: 'execute', name, variables, start, end: this.end };
      }
      case 'DEALLOCATE':
        this.index++;
        return this.#parseDeallocate(start);
      case 'DO':
        this.index++;
        return { kind: 'do', expressions: this.#parseAliasedExpressions(), start, end: this.end };
      case 'CALL':
        return this.#parseCall();
      case 'KILL':
        return this.#parseKill();
      case 'SAVEPOINT':
      case 'RELEASE':
        return this.savepoint();
      case 'XA':
        return this.xa();
      case 'LOCK':
        return this.lock();
      case 'UNLOCK':
        return this.unlock();
      case 'SIGNAL':
      case 'RESIGNAL':
        return this.#parseSignal();
      case 'GET':
        return this.#parseGetDiagnostics();
      case 'HANDLER':
        return this.#parseHandler();
      case 'HELP':
        this.index++;
        return { kind: 'help', topic: this.identifierOrText(), start, end: this.end };
      default:
        return undefined;
    }
  }

  /** Parses the expressions of DO and CALL, whose aliases are accepted and ignored. */
  #parseAliasedExpressions(): Expression[] {
    return this.commaList(() => {
      const expression = this.expression();
      if (this.accept('AS') || this.isIdentifier()) this.identifierOrText();
      return expression;
    });
  }

  #parseExplain(): Statement {
    const { start } = this;
    this.expectOneOf('EXPLAIN', 'DESCRIBE', 'DESC');
    const analyze = this.accept('ANALYZE');
    const format = this.acceptAll('FORMAT', '=') ? this.identifierOrText().toLowerCase() : undefined;
    if (format === undefined && !this.accept('EXTENDED')) this.accept('PARTITIONS');
    const into = this.accept('INTO') ? this.userVariable().name : undefined;
    if (this.acceptAll('FOR', 'CONNECTION')) {
      const id = this.expression();
      return { kind: 'explain', analyze, format, into, target: { kind: 'connection', id }, start, end: this.end };
    }
    if (this.acceptAll('FOR', 'DATABASE') || this.acceptAll('FOR', 'SCHEMA')) this.identifier();
    const isTable = !analyze && format === undefined && this.isIdentifier() && !this.isAny('DO');
    if (isTable) return this.describeTable(start);
    const statement = this.#parseExplainable();
    return { kind: 'explain', analyze, format, into, target: { kind: 'statement', statement }, start, end: this.end };
  }

  #parseExplainable(): Statement {
    if (!this.isAny(...BINDABLE_FIRST_TOKENS, 'TABLE', 'VALUES', 'ALTER', 'DO', 'LOAD')) throw this.unexpected();
    this.enter();
    const statement = this.anyStatement();
    this.leave();
    return statement;
  }

  #parsePrepare(): PrepareStatement {
    const { start } = this;
    this.expect('PREPARE');
    const name = this.identifier();
    this.expect('FROM');
    const source: PrepareStatement['source'] =
      this.type === TOKEN.string ? { kind: 'text', text: this.joinedText() } : this.userVariable();
    return { kind: 'prepare', name, source, start, end: this.end };
  }

  #parseDeallocate(start: number): Statement {
    this.expect('PREPARE');
    return { kind: 'deallocate', name: this.identifier(), start, end: this.end };
  }

  #parseCall(): Statement {
    const { start } = this;
    this.expect('CALL');
    const procedure = this.tableName();
    let args: Expression[] = [];
    if (this.accept('(')) {
      args = this.is(')') ? [] : this.#parseAliasedExpressions();
      this.expect(')');
    }
    return { kind: 'call', procedure, args, start, end: this.end };
  }

  #parseKill(): Statement {
    const { start } = this;
    this.expect('KILL');
    this.accept('TIDB');
    const target = this.acceptOneOf('CONNECTION', 'QUERY') === 'QUERY' ? 'query' : 'connection';
    return { kind: 'kill', target, id: this.expression(), start, end: this.end };
  }

  #parseSignal(): SignalStatement {
    const { start } = this;
    const kind = this.expectOneOf('SIGNAL', 'RESIGNAL') === 'SIGNAL' ? 'signal' : 'resignal';
    let sqlState: string | undefined;
    if (this.accept('SQLSTATE')) {
      this.accept('VALUE');
      sqlState = this.stringText();
    }
    const condition = sqlState === undefined && this.isIdentifier() ? this.identifier() : undefined;
    if (kind === 'signal' && sqlState === undefined && condition === undefined) throw this.unexpected();
    const items = this.accept('SET') ? this.commaList(() => this.#parseSignalItem()) : [];
    return { kind, sqlState, condition, items, start, end: this.end };
  }

  /** Parses one item of SIGNAL … SET. Its value must be a literal or a variable. */
  #parseSignalItem(): SignalStatement['items'][number] {
    const name = this.#parseConditionItem(SIGNAL_ITEMS);
    this.expect('=');
    return { name, value: this.literal() ?? (this.is('@@') ? this.systemVariable() : this.columnReference()) };
  }

  #parseConditionItem(known: ReadonlySet<string>): string {
    const name = this.tokenText.toLowerCase();
    if (!known.has(name)) throw this.unexpected();
    this.index++;
    return name;
  }

  #parseGetDiagnostics(): GetDiagnostics {
    const { start } = this;
    this.expect('GET');
    const area = this.acceptOneOf('CURRENT', 'STACKED') === 'STACKED' ? 'stacked' : 'current';
    this.expect('DIAGNOSTICS');
    const condition = this.accept('CONDITION') ? this.expression() : undefined;
    const known = condition === undefined ? STATEMENT_DIAGNOSTICS_ITEMS : CONDITION_ITEMS;
    const items = this.commaList(() => {
      const target = this.type === TOKEN.userVariable ? this.userVariable() : this.identifier();
      this.expect('=');
      return { target, name: this.#parseConditionItem(known) };
    });
    return { kind: 'get-diagnostics', area, condition, items, start, end: this.end };
  }

  #parseHandler(): HandlerStatement {
    const { start } = this;
    this.expect('HANDLER');
    const table = this.tableName();
    const action = this.expectKeyword('OPEN', 'READ', 'CLOSE');
    const hasAs = action === 'open' && this.accept('AS');
    const alias = hasAs || (action === 'open' && this.isIdentifier()) ? this.identifier() : undefined;
    const read = action === 'read' ? this.#parseHandlerRead() : undefined;
    return { kind: 'handler', table, action, alias, read, start, end: this.end };
  }

  #parseHandlerRead(): HandlerRead {
    const step = this.acceptKeyword('FIRST', 'NEXT');
    const index = step === undefined ? this.indexName() : undefined;
    const to = step ?? this.#parseHandlerPosition();
    const where = this.accept('WHERE') ? this.#captureSourceText(() => this.expression()) : undefined;
    const behind = this.tokens.starts[this.index + 1] ?? this.end;
    const limit = this.limitClause() === undefined ? undefined : this.text(behind, this.end);
    return { index, to, where, limit };
  }

  #parseHandlerPosition(): HandlerRead['to'] {
    const step = this.acceptKeyword('FIRST', 'NEXT', 'PREV', 'LAST');
    if (step !== undefined) return step;
    const operator = this.expectOneOf('=', '<', '<=', '>', '>=');
    const values = this.listInParentheses(() => this.#captureSourceText(() => this.expression()));
    return { operator, values };
  }

  #captureSourceText(parse: () => unknown): string {
    const { start } = this;
    parse();
    return this.text(start, this.end);
  }

  /* ------------------------------------------------------------------ administration */

  #parseAdministration(): Statement | undefined {
    const { start } = this;
    switch (this.symbol) {
      case 'START':
        if (this.acceptAll('START', 'TRANSACTION')) return this.startTransaction(start);
        return this.replication();
      case 'STOP':
        return this.backup() ?? this.replication();
      case 'BACKUP':
      case 'RESTORE':
        return this.backup();
      case 'CHANGE':
        return this.replication();
      case 'ANALYZE':
        return this.analyze();
      case 'CHECK':
      case 'OPTIMIZE':
      case 'REPAIR':
      case 'CHECKSUM':
        return this.tableMaintenance();
      case 'FLUSH':
        return this.flush();
      case 'RESET':
        return this.reset();
      case 'PURGE':
        return this.purge();
      case 'BINLOG':
        this.index++;
        return { kind: 'binlog', text: this.joinedText(), start, end: this.end };
      case 'ADMIN':
        return this.admin();
      case 'SPLIT':
        return this.split();
      case 'BATCH':
        return this.#parseBatchDml();
      case 'CACHE':
        return this.keyCacheStatement();
      case 'LOAD':
        return this.peekIs(1, 'INDEX') ? this.keyCacheStatement() : this.#parseLoad();
      case 'IMPORT':
        return this.peekIs(1, 'INTO') ? this.importInto() : undefined;
      default:
        return undefined;
    }
  }

  #parseLoad(): Statement {
    if (this.peekIs(1, 'DATA') || this.peekIs(1, 'XML')) return this.loadData();
    if (!this.peekIs(1, 'STATS')) throw this.unexpected();
    return this.#parseUnsupported(this.start, 'LOAD');
  }

  #parseBatchDml(): BatchStatement {
    const { start, index: from } = this;
    this.expect('BATCH');
    const column = this.accept('ON') ? this.columnReference() : undefined;
    this.expect('LIMIT');
    const size = this.limitValue();
    const dryRun = this.acceptAll('DRY', 'RUN') ? (this.accept('QUERY') ? 'query' : 'statements') : undefined;
    if (dryRun === undefined) this.clause(from, 'batch');
    if (!this.isAny('INSERT', 'REPLACE', 'UPDATE', 'DELETE')) throw this.unexpected();
    const statement = this.anyStatement() as BatchStatement['statement'];
    const commentMarkers = this.commentMarkersIn(statement);
    return { kind: 'batch', column, size, dryRun, statement, commentMarkers, start, end: this.end };
  }
}
