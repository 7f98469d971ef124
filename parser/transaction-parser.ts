/** Parses transaction control, XA, LOCK and SET statements. */

import type { Expression, UserVariable, VariableScope } from './ast.ts';
import type {
  EndTransaction,
  LockTables,
  SetAssignment,
  SetStatement,
  SetTransaction,
  StartTransaction,
  UtilityStatement,
  XaStatement,
} from './ast-utility.ts';
import { ShowParser } from './show-parser.ts';
import { TOKEN } from './tokens.ts';

const MAX_XID_PART_BYTES = 64;
const MAX_XID_FORMAT_ID = 2 ** 63;

export abstract class TransactionParser extends ShowParser {
  /* ------------------------------------------------------------------ transactions */

  protected begin(): StartTransaction {
    const { start } = this;
    this.expect('BEGIN');
    this.accept('WORK');
    const mode = this.acceptKeyword('PESSIMISTIC', 'OPTIMISTIC');
    const { end } = this;
    return {
      kind: 'start-transaction',
      consistentSnapshot: false,
      access: undefined,
      mode,
      asOf: undefined,
      start,
      end,
    };
  }

  /** Parses the rest of START TRANSACTION. */
  protected startTransaction(start: number): StartTransaction {
    let consistentSnapshot = false;
    let access: StartTransaction['access'];
    let asOf: Expression | undefined;
    do {
      if (this.acceptAll('WITH', 'CONSISTENT', 'SNAPSHOT')) consistentSnapshot = true;
      else if (this.is('READ')) access = this.#parseAccessMode();
      else break;
      if (this.acceptAll('AS', 'OF', 'TIMESTAMP')) asOf = this.expression();
    } while (this.accept(','));
    return { kind: 'start-transaction', consistentSnapshot, access, mode: undefined, asOf, start, end: this.end };
  }

  /** Parses READ ONLY or READ WRITE. */
  #parseAccessMode(): 'read only' | 'read write' {
    this.expect('READ');
    return this.expectOneOf('ONLY', 'WRITE') === 'ONLY' ? 'read only' : 'read write';
  }

  /** Parses COMMIT or ROLLBACK [WORK] [AND [NO] CHAIN] [[NO] RELEASE], and ROLLBACK TO. */
  protected endTransaction(): UtilityStatement {
    const { start } = this;
    const kind = this.expectOneOf('COMMIT', 'ROLLBACK') === 'COMMIT' ? 'commit' : 'rollback';
    this.accept('WORK');
    if (kind === 'rollback' && this.accept('TO')) {
      this.accept('SAVEPOINT');
      return { kind: 'rollback-to-savepoint', name: this.identifier(), start, end: this.end };
    }
    let chain: EndTransaction['chain'];
    let release: EndTransaction['release'];
    if (this.accept('AND')) {
      chain = !this.accept('NO');
      this.expect('CHAIN');
    }
    if (this.acceptAll('NO', 'RELEASE')) release = false;
    else if (chain !== true && this.accept('RELEASE')) release = true;
    return { kind, chain, release, start, end: this.end };
  }

  protected savepoint(start: number): UtilityStatement {
    if (this.accept('SAVEPOINT')) return { kind: 'savepoint', name: this.identifier(), start, end: this.end };
    this.expect('RELEASE', 'SAVEPOINT');
    return { kind: 'release-savepoint', name: this.identifier(), start, end: this.end };
  }

  /** Parses the rest of LOCK TABLES or LOCK INSTANCE FOR BACKUP. */
  protected lock(start: number): UtilityStatement {
    if (this.acceptAll('INSTANCE', 'FOR', 'BACKUP')) return { kind: 'lock-instance', start, end: this.end };
    this.expectOneOf('TABLES', 'TABLE');
    const tables: LockTables['tables'] = this.commaList(() => this.#parseTableLock());
    return { kind: 'lock-tables', tables, start, end: this.end };
  }

  #parseTableLock(): LockTables['tables'][number] {
    const table = this.tableName();
    const hasAs = this.accept('AS');
    const isAlias = hasAs || (this.isIdentifier() && !this.is('LOCAL'));
    const alias = isAlias ? this.identifier() : undefined;
    if (this.accept('READ')) return { table, alias, mode: this.accept('LOCAL') ? 'read local' : 'read' };
    this.accept('LOW_PRIORITY');
    this.expect('WRITE');
    return { table, alias, mode: 'write' };
  }

  protected unlock(start: number): UtilityStatement {
    const word = this.expectOneOf('TABLES', 'TABLE', 'INSTANCE');
    return { kind: word === 'INSTANCE' ? 'unlock-instance' : 'unlock-tables', start, end: this.end };
  }

  protected xa(start: number): XaStatement {
    const word = this.expectKeyword('START', 'BEGIN', 'END', 'PREPARE', 'COMMIT', 'ROLLBACK', 'RECOVER');
    const action = word === 'begin' ? 'start' : word;
    const xid = action === 'recover' ? undefined : this.#parseXid();
    return { kind: 'xa', action, xid, option: this.#parseXaOption(), start, end: this.end };
  }

  #parseXaOption(): XaStatement['option'] {
    if (this.acceptAll('ONE', 'PHASE')) return 'one phase';
    if (this.acceptAll('CONVERT', 'XID')) return 'convert xid';
    if (this.accept('SUSPEND')) return this.acceptAll('FOR', 'MIGRATE') ? 'suspend for migrate' : 'suspend';
    return this.acceptKeyword('JOIN', 'RESUME');
  }

  #parseXid(): NonNullable<XaStatement['xid']> {
    const gtrid = this.#parseXidPart();
    const bqual = this.accept(',') ? this.#parseXidPart() : '';
    const formatId = this.accept(',') ? this.#parseFormatId() : 1;
    if (formatId > MAX_XID_FORMAT_ID) throw this.unexpected();
    return { gtrid, bqual, formatId };
  }

  #parseXidPart(): string {
    const bytes = Buffer.from(this.literalBytes());
    if (bytes.length > MAX_XID_PART_BYTES) throw this.unexpected();
    return bytes.toString('latin1');
  }

  #parseFormatId(): number {
    if (this.type === TOKEN.integer) return this.integer();
    const literal = this.literal();
    if (literal?.kind !== 'bytes') throw this.unexpected();
    return literal.bytes.reduce((value, byte) => value * 256 + byte, 0);
  }

  /* ------------------------------------------------------------------ SET */

  protected set(): UtilityStatement {
    const { start } = this;
    this.expect('SET');
    if (this.is('PASSWORD') && (this.peekIs(1, 'FOR') || this.peekIs(1, '=') || this.peekIs(1, 'TO'))) {
      this.index++;
      return this.setPassword(start);
    }
    if (this.is('ROLE') && !this.peekIs(1, '=') && !this.peekIs(1, ':=')) {
      this.index++;
      return { kind: 'set-role', roles: this.roleSelection(), start, end: this.end };
    }
    if (this.acceptAll('DEFAULT', 'ROLE')) return this.setDefaultRole(start);
    if (this.acceptAll('RESOURCE', 'GROUP')) return this.#parseResourceGroup(start);
    if (this.is('CONFIG') && !this.peekIs(1, '=') && !this.peekIs(1, ':=')) return this.#parseSetConfig(start);
    return this.#parseSetTransaction(start) ?? this.#parseSetVariables(start);
  }

  #parseResourceGroup(start: number): UtilityStatement {
    const name = this.is('DEFAULT') ? this.takeIdentifier() : this.identifier();
    const threads = this.accept('FOR') ? this.commaList(() => this.integer()) : [];
    return { kind: 'set-resource-group', name, threads, start, end: this.end };
  }

  /** Parses SET CONFIG. The setting's name may contain dots and dashes, and may be quoted. */
  #parseSetConfig(start: number): UtilityStatement {
    this.expect('CONFIG');
    const target = this.identifierOrText();
    const first = this.start;
    while (!this.is('=') && !this.atEnd) this.index++;
    const name = this.source.slice(first, this.end).replaceAll('`', '').trim();
    this.expect('=');
    if (!/^[\w.-]+$/.test(name)) throw this.unexpected();
    return { kind: 'set-config', target, name, value: this.#parseAssignedValue(), start, end: this.end };
  }

  #parseSetTransaction(start: number): SetTransaction | undefined {
    const scoped = this.isAny('GLOBAL', 'SESSION', 'LOCAL') && this.peekIs(1, 'TRANSACTION');
    if (!scoped && !(this.is('TRANSACTION') && !this.peekIs(1, '='))) return undefined;
    const scope = this.globalOrSession();
    this.expect('TRANSACTION');
    let isolation: SetTransaction['isolation'];
    let access: SetTransaction['access'];
    let asOf: Expression | undefined;
    do {
      if (this.acceptAll('ISOLATION', 'LEVEL')) isolation = this.#parseIsolationLevel();
      else access = this.#parseAccessMode();
      if (this.acceptAll('AS', 'OF', 'TIMESTAMP')) asOf = this.expression();
    } while (this.accept(','));
    return { kind: 'set-transaction', scope, isolation, access, asOf, start, end: this.end };
  }

  #parseIsolationLevel(): NonNullable<SetTransaction['isolation']> {
    if (this.acceptAll('REPEATABLE', 'READ')) return 'repeatable read';
    if (this.accept('SERIALIZABLE')) return 'serializable';
    this.expect('READ');
    return this.expectOneOf('COMMITTED', 'UNCOMMITTED') === 'COMMITTED' ? 'read committed' : 'read uncommitted';
  }

  #parseSetVariables(start: number): SetStatement {
    let scope: VariableScope | undefined;
    const assignments = this.commaList(() => {
      // A scope such as GLOBAL also applies to the following assignments.
      scope = this.variableScope(undefined) ?? scope;
      return this.#parseAssignment(scope);
    });
    return { kind: 'set', assignments, start, end: this.end };
  }

  #parseAssignment(scope: VariableScope | undefined): SetAssignment {
    if (this.is('NAMES') && !this.peekIs(1, '=') && !this.peekIs(1, ':=')) return this.#parseSetNames();
    if (this.acceptCharset()) {
      this.accept('=');
      // This statement accepts names that no other does, so they are validated when it is executed.
      const isName = this.isIdentifier() || this.type === TOKEN.string;
      return { kind: 'charset', charset: isName ? this.identifierOrText() : this.#parseCharsetOrDefault() };
    }
    if (this.type === TOKEN.userVariable) {
      const variable: UserVariable = this.userVariable();
      this.expectOneOf('=', ':=');
      return { kind: 'user-variable', name: variable.name, value: this.expression() };
    }
    if (this.is('@@')) {
      // A name with `@@` is never a variable of a stored program, so it gets an explicit scope.
      const { scope: own = 'session', name } = this.systemVariable();
      this.expectOneOf('=', ':=');
      return { kind: 'system-variable', scope: own, name, value: this.#parseAssignedValue() };
    }
    if (scope === undefined && this.peekIs(1, '.') && /^(new|old)$/i.test(this.tokenText)) {
      const row = this.identifier();
      this.expect('.');
      const column = this.identifier();
      this.expectOneOf('=', ':=');
      return { kind: 'row-variable', row, column, value: this.expression() };
    }
    const name = this.systemVariableName();
    this.expectOneOf('=', ':=');
    return { kind: 'system-variable', scope, name, value: this.#parseAssignedValue() };
  }

  #parseSetNames(): SetAssignment {
    this.expect('NAMES');
    const charset = this.#parseCharsetOrDefault();
    const collation = this.accept('COLLATE') && !this.accept('DEFAULT') ? this.collationName() : undefined;
    return { kind: 'names', charset, collation };
  }

  #parseCharsetOrDefault(): string | undefined {
    return this.accept('DEFAULT') ? undefined : this.charsetName();
  }

  /**
   * Parses DEFAULT, one of the keywords ON, ALL, BINARY, ROW and SYSTEM, or an expression. A bare name becomes a
   * string.
   */
  #parseAssignedValue(): Expression | 'default' {
    if (this.is('DEFAULT') && !this.peekIs(1, '(')) {
      this.index++;
      return 'default';
    }
    const { start } = this;
    const isWord = this.type === TOKEN.word || this.isAny('ON', 'ALL', 'BINARY', 'ROW', 'SYSTEM');
    const isAlone = this.peekIs(1, ',') || this.peekType(1) === TOKEN.end;
    if (!isWord || !isAlone) return this.expression();
    const value = this.takeIdentifier().name;
    const { end } = this;
    return { kind: 'string', value, national: false, charset: undefined, bytes: undefined, slot: -1, start, end };
  }
}
