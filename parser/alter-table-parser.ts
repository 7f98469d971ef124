/** Parses ALTER TABLE. */

import { assert } from '../base/index.ts';
import type { Identifier, TableName } from './ast.ts';
import type { AlterTable, AlterTableAction, ColumnPosition, PartitionNames } from './ast-ddl.ts';
import type { AnalyzeTable, TableMaintenance } from './ast-utility.ts';
import { DefinitionParser, isInTidbComment } from './definition-parser.ts';
import type { Mutable } from './token-reader.ts';

const ALGORITHMS = { DEFAULT: 'default', INSTANT: 'instant', INPLACE: 'inplace', COPY: 'copy' } as const;
const LOCKS = { DEFAULT: 'default', NONE: 'none', SHARED: 'shared', EXCLUSIVE: 'exclusive' } as const;

type AlgorithmAndLock = Mutable<Pick<AlterTable, 'algorithm' | 'lock'>>;

export class AlterTableParser extends DefinitionParser {
  protected alterTable(start: number): AlterTable | AnalyzeTable | TableMaintenance {
    const table = this.parseAndRecordClause('altered-table', () => this.tableName());
    const modifiers: AlgorithmAndLock = { algorithm: undefined, lock: undefined };
    const actions: AlterTableAction[] = [];
    if (!this.atEnd) {
      do this.#parseAlterListItem(actions, modifiers);
      while (this.accept(','));
      if (this.is('PARTITION')) actions.push({ kind: 'partition-by', partitioning: this.partitioning() });
      else if (this.acceptAll('REMOVE', 'PARTITIONING')) actions.push({ kind: 'remove-partitioning' });
    }
    const [action] = actions;
    if (action?.kind === 'maintain-partition' && action.operation !== 'rebuild' && actions.length === 1) {
      return this.#parsePartitionMaintenance(table, action, start);
    }
    return { kind: 'alter-table', table, actions, ...modifiers, start, end: this.end };
  }

  /**
   * Converts ANALYZE, CHECK, OPTIMIZE or REPAIR PARTITION to a maintenance statement, which returns rows and changes no
   * schema.
   */
  #parsePartitionMaintenance(
    table: TableName,
    { operation, partitions }: Extract<AlterTableAction, { readonly kind: 'maintain-partition' }>,
    start: number,
  ): AnalyzeTable | TableMaintenance {
    const common = { isLocal: false, tables: [table], options: [], start, end: this.end };
    if (operation === 'analyze') {
      const named = partitions === 'all' ? [] : partitions;
      return { ...common, kind: 'analyze-table', partitions: named, columns: [], indexes: [], histogram: undefined };
    }
    assert(operation !== 'rebuild', 'REBUILD PARTITION is a change of the table');
    return { ...common, kind: 'table-maintenance', operation, partitions };
  }

  #parseAlterListItem(actions: AlterTableAction[], modifiers: AlgorithmAndLock): void {
    const from = this.index;
    this.algorithmAndLock(modifiers);
    if (this.index > from) return;
    const parsed = this.alterActions();
    if (parsed.length === 1) this.recordClause(from, parsed[0]);
    for (const action of parsed) actions.push(action);
  }

  /** Parses one action, or several for ADD with a parenthesised list. */
  protected alterActions(): AlterTableAction[] {
    if (this.accept('ADD')) return this.#parseAddAction();
    if (this.accept('DROP')) return [this.#parseDropAction()];
    if (this.is('PARTITION') && this.peekIs(1, 'BY'))
      return [{ kind: 'partition-by', partitioning: this.partitioning() }];
    if (this.accept('PARTITION'))
      return [{ kind: 'partition-placement', partition: this.identifier(), policy: this.placementPolicy() }];
    const options = this.tableOptions();
    return [options.length > 0 ? { kind: 'options', options } : this.#parseOtherAction()];
  }

  /** Parses any ALGORITHM= and LOCK= clauses into `found`, and returns it. */
  protected algorithmAndLock(found: AlgorithmAndLock = { algorithm: undefined, lock: undefined }): AlgorithmAndLock {
    for (;;) {
      const from = this.index;
      if (this.acceptOption('ALGORITHM')) {
        found.algorithm = this.#parseKeywordChoice(ALGORITHMS);
        this.recordClause(from, 'algorithm');
      } else if (this.acceptOption('LOCK')) {
        found.lock = this.#parseKeywordChoice(LOCKS);
        this.recordClause(from, 'lock');
      } else return found;
    }
  }

  /** Parses one of `choices`. The word need not be a keyword. */
  #parseKeywordChoice<T extends string>(choices: { readonly [word: string]: T }): T {
    const word = this.tokenText.toUpperCase();
    const choice = choices[word];
    if (choice === undefined) throw this.unexpected();
    this.index++;
    return choice;
  }

  /* ------------------------------------------------------------------ ADD and DROP */

  #parseAddAction(): AlterTableAction[] {
    if (this.accept('PARTITION')) return [this.#parseAddPartition()];
    if (this.isConstraint) return [{ kind: 'add-constraint', constraint: this.constraint() }];
    if (this.is('STATS_EXTENDED')) return [this.#parseActionAsText()];
    this.accept('COLUMN');
    const ifNotExists = this.acceptExistenceClause('not-exists');
    if (!this.is('('))
      return [
        { kind: 'add-column', ifNotExists, column: this.columnDefinition(), position: this.#parseColumnPosition() },
      ];
    const element = (): AlterTableAction =>
      this.isConstraint
        ? { kind: 'add-constraint', constraint: this.constraint() }
        : { kind: 'add-column', ifNotExists, column: this.columnDefinition(), position: undefined };
    return this.listInParentheses(() => this.recordClause(this.index, element()));
  }

  #parseAddPartition(): AlterTableAction {
    const ifNotExists = this.acceptExistenceClause('not-exists');
    this.accept('NO_WRITE_TO_BINLOG');
    if (this.accept('PARTITIONS')) {
      return { kind: 'add-partition', ifNotExists, definitions: [], count: this.integer() };
    }
    return { kind: 'add-partition', ifNotExists, definitions: this.partitionDefinitions(), count: undefined };
  }

  #parseColumnPosition(): ColumnPosition {
    if (this.accept('FIRST')) return this.recordClause(this.index - 1, { kind: 'first' } as const);
    return this.accept('AFTER') ? { kind: 'after', column: this.identifier() } : undefined;
  }

  #parseDropAction(): AlterTableAction {
    if (this.is('PRIMARY')) {
      const isInComment = isInTidbComment(this.source, this.start);
      this.expect('PRIMARY', 'KEY');
      // The binlog names the ordinary index that MySQL has in place of a global primary key.
      if (isInComment && this.isIdentifier()) this.identifier();
      return { kind: 'drop-primary-key' };
    }
    if (this.is('STATS_EXTENDED')) return this.#parseActionAsText();
    const word = this.acceptOneOf('CHECK', 'CONSTRAINT', 'FOREIGN', 'INDEX', 'KEY', 'PARTITION', 'COLUMN');
    if (word === 'CHECK' || word === 'CONSTRAINT')
      return { kind: 'drop-constraint', check: word === 'CHECK', name: this.indexName() };
    if (word === 'FOREIGN') this.expect('KEY');
    const ifExists = this.acceptExistenceClause('exists');
    if (word === 'FOREIGN') return { kind: 'drop-foreign-key', ifExists, name: this.identifier() };
    if (word === 'INDEX' || word === 'KEY') return { kind: 'drop-index', ifExists, name: this.indexName() };
    if (word === 'PARTITION') return { kind: 'drop-partition', ifExists, partitions: this.identifierList() };
    const name = this.identifier();
    this.acceptOneOf('RESTRICT', 'CASCADE');
    return { kind: 'drop-column', ifExists, name };
  }

  /* ------------------------------------------------------------------ everything else */

  #parseOtherAction(): AlterTableAction {
    const verb = this.acceptOneOf('MODIFY', 'CHANGE');
    if (verb !== undefined) {
      this.accept('COLUMN');
      const ifExists = this.acceptExistenceClause('exists');
      const from = verb === 'CHANGE' ? this.columnName() : undefined;
      const change = { ifExists, column: this.columnDefinition(), position: this.#parseColumnPosition() };
      return from === undefined ? { kind: 'modify-column', ...change } : { kind: 'change-column', from, ...change };
    }
    if (this.accept('RENAME')) return this.#parseRenameAction();
    if (this.accept('ALTER')) return this.#parseAlterAction();
    if (this.acceptAll('CONVERT', 'TO')) {
      if (!this.acceptCharset()) throw this.unexpected();
      const charset = this.accept('DEFAULT') ? undefined : this.charsetName();
      const collation = this.accept('COLLATE') ? this.collationName() : undefined;
      return { kind: 'convert-charset', charset, collation };
    }
    if (this.acceptAll('ORDER', 'BY')) return { kind: 'order-by', items: this.orderItems() };
    return this.is('SET') ? this.tiflashReplica() : (this.#parseKeywordAction() ?? this.#parsePartitionAction());
  }

  #parseRenameAction(): AlterTableAction {
    if (this.accept('COLUMN')) return { kind: 'rename-column', ...this.parseRenamePair(() => this.identifier()) };
    if (this.acceptOneOf('INDEX', 'KEY'))
      return { kind: 'rename-index', ...this.parseRenamePair(() => this.indexName()) };
    if (this.acceptOneOf('TO', 'AS') === undefined) this.accept('=');
    return { kind: 'rename-table', to: this.tableName() };
  }

  #parseAlterAction(): AlterTableAction {
    if (this.accept('INDEX')) {
      const index = this.indexName();
      return { kind: 'set-index-visibility', index, visible: this.#parseVisibility() };
    }
    const word = this.acceptOneOf('CHECK', 'CONSTRAINT');
    if (word !== undefined) {
      const name = this.identifier();
      const enforced = this.acceptEnforcement();
      if (enforced === undefined) throw this.unexpected();
      return { kind: 'set-constraint-enforcement', check: word === 'CHECK', name, enforced };
    }
    this.accept('COLUMN');
    const column = this.identifier();
    if (this.acceptAll('DROP', 'DEFAULT')) return { kind: 'drop-default', column };
    this.expect('SET');
    if (this.acceptAll('VECTOR', 'FORMAT'))
      return { kind: 'set-vector-format', column, format: this.expectKeyword('TEXT', 'BINARY') };
    if (!this.accept('DEFAULT')) return { kind: 'set-column-visibility', column, visible: this.#parseVisibility() };
    const { value, parenthesised } = this.defaultValue();
    return { kind: 'set-default', column, value, parenthesised };
  }

  #parseVisibility(): boolean {
    return this.expectOneOf('VISIBLE', 'INVISIBLE') === 'VISIBLE';
  }

  /** Parses SET TIFLASH REPLICA n [LOCATION LABELS 'a', 'b']. */
  protected tiflashReplica(): Extract<AlterTableAction, { readonly kind: 'set-tiflash-replica' }> {
    this.expect('SET', 'TIFLASH', 'REPLICA');
    const count = this.integer();
    const labels = this.acceptAll('LOCATION', 'LABELS') ? this.commaList(() => this.stringText()) : [];
    return { kind: 'set-tiflash-replica', count, labels };
  }

  #parseKeywordAction(): AlterTableAction | undefined {
    if (this.acceptAll('ENABLE', 'KEYS')) return { kind: 'enable-keys' };
    if (this.acceptAll('DISABLE', 'KEYS')) return { kind: 'disable-keys' };
    if (this.acceptAll('WITH', 'VALIDATION')) return { kind: 'validation', enabled: true };
    if (this.acceptAll('WITHOUT', 'VALIDATION')) return { kind: 'validation', enabled: false };
    if (this.acceptAll('REMOVE', 'PARTITIONING')) return { kind: 'remove-partitioning' };
    if (this.acceptAll('REMOVE', 'TTL')) return { kind: 'remove-ttl' };
    if (this.accept('FORCE')) return { kind: 'force' };
    if (this.accept('SECONDARY_LOAD')) return { kind: 'secondary-load' };
    if (this.accept('SECONDARY_UNLOAD')) return { kind: 'secondary-unload' };
    if (this.isAny('CACHE', 'NOCACHE')) return this.#parseActionAsText();
    const verb = this.acceptKeyword('DISCARD', 'IMPORT');
    if (verb === undefined) return undefined;
    const partitions = this.accept('PARTITION') ? this.#parsePartitionNames() : undefined;
    this.expect('TABLESPACE');
    return { kind: `${verb}-tablespace`, partitions };
  }

  #parseActionAsText(): AlterTableAction {
    const { start } = this;
    this.skipToEnd();
    return { kind: 'other', text: this.text(start, this.end) };
  }

  /* ------------------------------------------------------------------ partitions */

  #parsePartitionAction(): AlterTableAction {
    const operation = this.acceptKeyword('ANALYZE', 'CHECK', 'OPTIMIZE', 'REBUILD', 'REPAIR');
    const word = operation ?? this.expectKeyword('TRUNCATE', 'COALESCE', 'REORGANIZE', 'EXCHANGE');
    this.expect('PARTITION');
    this.acceptOneOf('NO_WRITE_TO_BINLOG', 'LOCAL');
    if (word === 'coalesce') return { kind: 'coalesce-partition', count: this.integer() };
    if (word === 'reorganize') return this.#parseReorganizePartition();
    if (word === 'exchange') return this.#parseExchangePartition();
    const partitions = this.#parsePartitionNames();
    if (word === 'truncate') return { kind: 'truncate-partition', partitions };
    this.zeroOrMore(() => this.checkOption());
    return { kind: 'maintain-partition', operation: word, partitions };
  }

  /** Parses an option of CHECK or REPAIR, if there is one. */
  protected checkOption(): string | undefined {
    return this.acceptKeyword('QUICK', 'FAST', 'MEDIUM', 'EXTENDED', 'CHANGED', 'USE_FRM');
  }

  #parsePartitionNames(): PartitionNames {
    return this.accept('ALL') ? 'all' : this.identifierList();
  }

  #parseReorganizePartition(): AlterTableAction {
    const partitions: Identifier[] = this.is('INTO') || this.atEnd ? [] : this.identifierList();
    const into = this.accept('INTO') ? this.partitionDefinitions() : [];
    return { kind: 'reorganize-partition', partitions, into };
  }

  #parseExchangePartition(): AlterTableAction {
    const partition = this.identifier();
    this.expect('WITH', 'TABLE');
    const table = this.tableName();
    const word = this.acceptOneOf('WITH', 'WITHOUT');
    if (word !== undefined) this.expect('VALIDATION');
    return { kind: 'exchange-partition', partition, table, validation: word !== 'WITHOUT' };
  }
}
