/**
 * Parses CREATE, ALTER, DROP, RENAME and TRUNCATE for databases, tables, indexes, views, stored programs and sequences.
 */

import { sqlErrors } from '../engine/index.ts';
import { AlterTableParser } from './alter-table-parser.ts';
import type { TableName } from './ast.ts';
import type {
  AccountName,
  AlterProgram,
  ColumnDefinition,
  CreateIndex,
  CreateProgram,
  CreateTable,
  CreateTableLike,
  CreateView,
  DatabaseOptions,
  IndexOptions,
  RenameTable,
  SequenceStatement,
  TableConstraint,
  TruncateTable,
} from './ast-ddl.ts';
import type { EventDefinition, ProgramDefinition, RoutineCharacteristics } from './ast-program.ts';
import type { AnalyzeTable, TableMaintenance } from './ast-utility.ts';
import { isFunctionKeyword } from './function-names.ts';
import type { DdlStatement } from './statement.ts';
import type { Mutable } from './token-reader.ts';

type ProgramType = CreateProgram['type'];

/** The clauses between CREATE and the object type. */
type CreateModifiers = Pick<CreateView, 'algorithm' | 'definer' | 'security'> & Pick<CreateProgram, 'orReplace'>;

export abstract class DdlParser extends AlterTableParser {
  protected abstract accountName(): AccountName;
  protected abstract programDefinition(type: ProgramType): ProgramDefinition;
  protected abstract routineCharacteristics(): RoutineCharacteristics;
  protected abstract eventChanges(): EventDefinition;

  /* ------------------------------------------------------------------ CREATE */

  /** Parses the rest of a CREATE of a schema object. Returns undefined, without advancing, for any other object. */
  protected createObject(start: number): DdlStatement | undefined {
    if (this.acceptOneOf('DATABASE', 'SCHEMA') !== undefined) {
      const ifNotExists = this.ifNotExists();
      const name = this.identifier();
      return { kind: 'create-database', ifNotExists, name, options: this.databaseOptions(), start, end: this.end };
    }
    if (this.is('TABLE') || (this.is('TEMPORARY') && this.peekIs(1, 'TABLE'))) return this.#parseCreateTable(start);
    if (this.is('GLOBAL') && this.peekIs(1, 'TEMPORARY')) {
      this.index++;
      this.recordClause(this.index - 1, 'extension');
      return this.#parseCreateTable(start);
    }
    // CREATE SPATIAL REFERENCE SYSTEM does not create an index.
    if (this.is('SPATIAL') && this.peekIs(1, 'REFERENCE')) return undefined;
    if (this.isAny('INDEX', 'UNIQUE', 'FULLTEXT', 'SPATIAL', 'VECTOR')) return this.#parseCreateIndex(start);
    if (this.is('SEQUENCE')) return this.#parseSequenceStatement(start, 'create');
    if (
      this.isAny('OR', 'ALGORITHM', 'DEFINER', 'SQL', 'VIEW', 'PROCEDURE', 'FUNCTION', 'TRIGGER', 'EVENT', 'AGGREGATE')
    ) {
      return this.#parseCreateWithModifiers(start);
    }
    return undefined;
  }

  protected databaseOptions(): DatabaseOptions {
    const options: Mutable<DatabaseOptions> = {
      charset: undefined,
      collation: undefined,
      encryption: undefined,
      readOnly: undefined,
      placementPolicy: undefined,
    };
    for (;;) {
      const from = this.index;
      this.accept('DEFAULT');
      if (this.acceptCharset()) {
        this.accept('=');
        options.charset = this.charsetName();
      } else if (this.acceptOption('COLLATE')) {
        options.collation = this.collationName();
      } else if (this.acceptOption('ENCRYPTION')) {
        options.encryption = this.stringText().toLowerCase() === 'y';
        this.recordClause(from, 'encryption');
      } else if (this.acceptAll('READ', 'ONLY')) {
        this.accept('=');
        options.readOnly = this.#parseReadOnlyValue(options.readOnly);
        this.recordClause(from, 'read-only');
      } else if (this.is('PLACEMENT')) {
        options.placementPolicy = this.recordClause(from, this.placementPolicy());
      } else return options;
    }
  }

  /** `earlier` is the value of an earlier READ ONLY option of the same statement. */
  #parseReadOnlyValue(earlier: boolean | undefined): boolean {
    const value = this.accept('DEFAULT') ? false : this.integer() !== 0;
    if (earlier === !value) throw sqlErrors.conflictingDeclarations('READ ONLY=0', 'READ ONLY=1');
    return value;
  }

  #parseCreateTable(start: number): CreateTable | CreateTableLike {
    const temporary = this.accept('TEMPORARY');
    this.expect('TABLE');
    const ifNotExists = this.ifNotExists();
    // MySQL always reads a name such as SUM before a parenthesis as a function call.
    const isCall = this.peekIs(1, '(') && (this.isAdjacentToNext || this.mode.ignoreSpace);
    if (isCall && isFunctionKeyword(this.tokenText.toLowerCase())) throw this.unexpected();
    const table = this.tableName();
    const like = this.#parseLikeTable();
    if (like !== undefined) {
      return { kind: 'create-table-like', temporary, ifNotExists, table, like, start, end: this.end };
    }
    const { columns, constraints } = this.#parseTableElements();
    const options = this.tableOptions();
    const partitioning = this.is('PARTITION') ? this.partitioning() : undefined;
    const deletesRowsOnCommit = this.parseAndRecordClause('extension', () => this.#parseOnCommitClause()) === 'DELETE';
    const as = this.#parseTableSelect();
    if (columns.length === 0 && as === undefined) throw this.unexpected();
    return {
      kind: 'create-table',
      temporary,
      ifNotExists,
      table,
      columns,
      constraints,
      options,
      partitioning,
      deletesRowsOnCommit,
      as,
      start,
      end: this.end,
    };
  }

  /** Parses TiDB's ON COMMIT DELETE ROWS or ON COMMIT PRESERVE ROWS. */
  #parseOnCommitClause(): 'DELETE' | 'PRESERVE' | undefined {
    if (!this.acceptAll('ON', 'COMMIT')) return undefined;
    const word = this.expectOneOf('DELETE', 'PRESERVE');
    this.expect('ROWS');
    return word;
  }

  /** Parses an optional LIKE t or (LIKE t). */
  #parseLikeTable(): TableName | undefined {
    if (this.accept('LIKE')) return this.tableName();
    if (!this.acceptAll('(', 'LIKE')) return undefined;
    const like = this.tableName();
    this.expect(')');
    return like;
  }

  #parseTableElements(): Pick<CreateTable, 'columns' | 'constraints'> {
    const columns: ColumnDefinition[] = [];
    const constraints: TableConstraint[] = [];
    if (this.isQueryAt(this.index) || !this.accept('(')) return { columns, constraints };
    do {
      if (this.isConstraint) constraints.push(this.constraint());
      else columns.push(this.columnDefinition());
    } while (this.accept(','));
    this.expect(')');
    return { columns, constraints };
  }

  #parseTableSelect(): CreateTable['as'] {
    const duplicates = this.acceptKeyword('IGNORE', 'REPLACE');
    const hasAs = this.accept('AS');
    const isQuery = this.isAny('SELECT', 'WITH', 'VALUES', 'TABLE', '(');
    if (!isQuery && !hasAs && duplicates === undefined) return undefined;
    return { duplicates, query: this.query() };
  }

  #parseCreateIndex(start: number): CreateIndex {
    const type = this.indexType();
    this.expect('INDEX');
    const ifNotExists = this.acceptExistenceClause('not-exists');
    const name = this.identifier();
    const using = this.indexUsing();
    this.expect('ON');
    const table = this.tableName();
    const parts = this.keyParts();
    const options: IndexOptions = this.indexOptions(using);
    const modifiers = this.algorithmAndLock();
    return { kind: 'create-index', type, ifNotExists, name, table, parts, options, ...modifiers, start, end: this.end };
  }

  #parseCreateWithModifiers(start: number): DdlStatement {
    const prefix = this.parseCreateModifiers();
    if (this.accept('VIEW')) return this.createView(start, prefix.orReplace ? 'create or replace' : 'create', prefix);
    this.accept('AGGREGATE');
    const type: ProgramType = this.expectKeyword('PROCEDURE', 'FUNCTION', 'TRIGGER', 'EVENT');
    const ifNotExists = this.ifNotExists();
    const name = this.tableName();
    const { orReplace, definer } = prefix;
    const from = this.start;
    const definition = this.programDefinition(type);
    const { end } = this;
    const body = this.text(from, end);
    return { kind: 'create-program', type, orReplace, definer, ifNotExists, name, definition, body, start, end };
  }

  protected parseCreateModifiers(): CreateModifiers {
    const orReplace = this.acceptAll('OR', 'REPLACE');
    let algorithm: CreateModifiers['algorithm'];
    let definer: AccountName | undefined;
    let security: CreateModifiers['security'];
    for (;;) {
      if (this.accept('ALGORITHM')) {
        this.expect('=');
        algorithm = this.expectKeyword('UNDEFINED', 'MERGE', 'TEMPTABLE');
      } else if (this.accept('DEFINER')) {
        this.expect('=');
        definer = this.accountName();
      } else if (this.acceptAll('SQL', 'SECURITY')) {
        security = this.expectKeyword('DEFINER', 'INVOKER');
      } else return { orReplace, algorithm, definer, security };
    }
  }

  protected createView(start: number, mode: CreateView['mode'], prefix: CreateModifiers): CreateView {
    const ifNotExists = mode === 'create' && this.ifNotExists();
    const view = this.tableName();
    const columns = this.optionalIdentifiersInParentheses();
    this.expect('AS');
    const query = this.query();
    let checkOption: CreateView['checkOption'];
    if (this.accept('WITH')) {
      checkOption = this.acceptOneOf('CASCADED', 'LOCAL') === 'LOCAL' ? 'local' : 'cascaded';
      this.expect('CHECK', 'OPTION');
    }
    const { orReplace: _, ...options } = prefix;
    const { end } = this;
    return { kind: 'create-view', mode, ...options, ifNotExists, view, columns, query, checkOption, start, end };
  }

  /* ------------------------------------------------------------------ ALTER */

  /** Parses the rest of an ALTER of a schema object. Returns undefined, without advancing, for any other object. */
  protected alterObject(start: number): DdlStatement | AnalyzeTable | TableMaintenance | undefined {
    if (this.accept('TABLE')) return this.alterTable(start);
    if (this.acceptOneOf('DATABASE', 'SCHEMA')) {
      const isNamed = this.isIdentifier() && !this.isAny('CHARSET', 'ENCRYPTION', 'PLACEMENT');
      const name = isNamed ? this.identifier() : undefined;
      const hasOptions = !this.is('SET');
      const options = this.databaseOptions();
      const replicas = hasOptions ? {} : { tiflashReplicas: this.tiflashReplica().count };
      return { kind: 'alter-database', name, options, ...replicas, start, end: this.end };
    }
    if (this.is('SEQUENCE')) return this.#parseSequenceStatement(start, 'alter');
    if (this.isAny('PROCEDURE', 'FUNCTION')) return this.#parseAlterProgram(start, undefined);
    if (!this.isAny('ALGORITHM', 'DEFINER', 'SQL', 'VIEW', 'EVENT')) return undefined;
    const prefix = this.parseCreateModifiers();
    if (this.is('EVENT')) return this.#parseAlterProgram(start, prefix.definer);
    this.expect('VIEW');
    return this.createView(start, 'alter', prefix);
  }

  #parseAlterProgram(start: number, definer: AccountName | undefined): AlterProgram {
    const type = this.expectKeyword('PROCEDURE', 'FUNCTION', 'EVENT');
    const name = this.tableName();
    const from = this.start;
    const changes = type === 'event' ? this.eventChanges() : this.routineCharacteristics();
    const body = this.text(from, this.end);
    if (type === 'event' && body === '') throw this.unexpected();
    return { kind: 'alter-program', type, definer, name, changes, body, start, end: this.end };
  }

  /* ------------------------------------------------------------------ DROP, RENAME, TRUNCATE */

  /** Parses the rest of a DROP of a schema object. Returns undefined, without advancing, for any other object. */
  protected dropObject(start: number): DdlStatement | undefined {
    if (this.acceptOneOf('DATABASE', 'SCHEMA'))
      return { kind: 'drop-database', ifExists: this.ifExists(), name: this.identifier(), start, end: this.end };
    if (this.isAny('TEMPORARY', 'TABLE', 'TABLES')) {
      const temporary = this.accept('TEMPORARY');
      this.expectOneOf('TABLE', 'TABLES');
      const ifExists = this.ifExists();
      return { kind: 'drop-table', temporary, ifExists, tables: this.#parseDroppedNames(), start, end: this.end };
    }
    if (this.accept('VIEW'))
      return { kind: 'drop-view', ifExists: this.ifExists(), views: this.#parseDroppedNames(), start, end: this.end };
    if (this.accept('INDEX')) {
      const ifExists = this.acceptExistenceClause('exists');
      const name = this.indexName();
      this.expect('ON');
      const table = this.tableName();
      return { kind: 'drop-index', ifExists, name, table, ...this.algorithmAndLock(), start, end: this.end };
    }
    if (this.is('SEQUENCE')) return this.#parseSequenceStatement(start, 'drop');
    const type = this.acceptKeyword('PROCEDURE', 'FUNCTION', 'TRIGGER', 'EVENT');
    if (type === undefined) return undefined;
    return { kind: 'drop-program', type, ifExists: this.ifExists(), name: this.tableName(), start, end: this.end };
  }

  #parseDroppedNames(): TableName[] {
    const names = this.tableNames();
    this.acceptOneOf('RESTRICT', 'CASCADE');
    return names;
  }

  /** Parses the rest of RENAME TABLE, after RENAME. */
  protected renameTable(start: number): RenameTable {
    this.expectOneOf('TABLE', 'TABLES');
    const renames = this.commaList(() => this.parseRenamePair(() => this.tableName()));
    return { kind: 'rename-table', renames, start, end: this.end };
  }

  protected truncate(start: number): TruncateTable {
    this.accept('TABLE');
    return { kind: 'truncate-table', table: this.tableName(), start, end: this.end };
  }

  /* ------------------------------------------------------------------ sequences */

  #parseSequenceStatement(start: number, action: SequenceStatement['action']): SequenceStatement {
    this.expect('SEQUENCE');
    this.ifNotExists();
    this.ifExists();
    const names = this.tableNames();
    while (this.#acceptSequenceOption());
    if (this.acceptOption('COMMENT')) this.concatenatedStrings();
    return { kind: 'sequence', action, names, start, end: this.end };
  }

  /** Checks only the syntax of an option, because sequences are not supported. */
  #acceptSequenceOption(): boolean {
    if (this.accept('NO')) {
      this.expectOneOf('MINVALUE', 'MAXVALUE', 'CACHE', 'CYCLE');
      return true;
    }
    if (this.acceptOneOf('NOMINVALUE', 'NOMAXVALUE', 'NOCACHE', 'NOCYCLE', 'CYCLE') !== undefined) return true;
    const word = this.acceptOneOf('START', 'RESTART', 'INCREMENT', 'MINVALUE', 'MAXVALUE', 'CACHE');
    if (word === undefined) return false;
    if (word === 'INCREMENT') this.accept('BY');
    else if (word === 'START' || word === 'RESTART') this.accept('WITH');
    this.accept('=');
    if (this.isAny('-', '+') || /^\d/.test(this.tokenText)) this.wideInteger();
    return true;
  }
}
