/** Parses ALTER TABLE. */

import { assert } from '../base/index.ts';
import type { Identifier, TableName } from './ast.ts';
import type { AlterTable, AlterTableAction, ColumnPosition, PartitionNames } from './ast-ddl.ts';
import type { AnalyzeTable, TableMaintenance } from './ast-utility.ts';
import { DefinitionParser, isInTidbComment } from './definition-parser.ts';

const ALGORITHMS = { DEFAULT: 'default', INSTANT: 'instant', INPLACE: 'inplace', COPY: 'copy' } as const;
const LOCKS = { DEFAULT: 'default', NONE: 'none', SHARED: 'shared', EXCLUSIVE: 'exclusive' } as const;

export class AlterTableParser extends DefinitionParser {
  #algorithm: AlterTable['algorithm'];
  #lock: AlterTable['lock'];

  protected alterTable(start: number): AlterTable | AnalyzeTable | TableMaintenance {
    this.expect('TABLE');
    const from = this.index;
    const table = this.tableName();
    this.clause(from, 'altered-table');
    this.#algorithm = undefined;
    this.#lock = undefined;
    const actions: AlterTableAction[] = [];
    if (!this.atEnd) {
      do this.#parseAlterListItem(actions);
      while (this.accept(','));
      if (this.is('PARTITION')) actions.push({ kind: 'partition-by', partitioning: this.partitioning() });
      else if (this.acceptAll('REMOVE', 'PARTITIONING')) actions.push({ kind: 'remove-partitioning' });
    }
    const [action] = actions;
    if (action?.kind === 'maintain-partition' && action.operation !== 'rebuild' && actions.length === 1) {
      return this.#parsePartitionMaintenance(table, action, start);
    }
    return { kind: 'alter-table', table, actions, algorithm: this.#algorithm, lock: this.#lock, start, end: this.end };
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
    const common = { isLocal: false, tables: [table], start, end: this.end };
    if (operation === 'analyze') {
      const named = partitions === 'all' ? [] : partitions;
      return {
        ...common,
        kind: 'analyze-table',
        partitions: named,
        columns: [],
        indexes: [],
        histogram: undefined,
        options: [],
      };
    }
    assert(operation !== 'rebuild', 'REBUILD PARTITION is a change of the table');
    return { ...common, kind: 'table-maintenance', operation, partitions, options: [] };
  }

  #parseAlterListItem(actions: AlterTableAction[]): void {
    if (this.#acceptAlgorithmOrLock()) return;
    const from = this.index;
    const parsed = this.#parseActions();
    if (parsed.length === 1) this.clause(from, parsed[0]);
    for (const action of parsed) actions.push(action);
  }

  /** Parses one action, or several for ADD with a parenthesised list. */
  #parseActions(): AlterTableAction[] {
    if (this.accept('ADD')) return this.#parseAddAction();
    if (this.accept('DROP')) return [this.#parseDropAction()];
    if (this.is('PARTITION') && this.peekIs(1, 'BY'))
      return [{ kind: 'partition-by', partitioning: this.partitioning() }];
    if (this.accept('PARTITION'))
      return [{ kind: 'partition-placement', partition: this.identifier(), policy: this.placementPolicy() }];
    const options = this.tableOptions();
    return [options.length > 0 ? { kind: 'options', options } : this.#parseChangeColumn()];
  }

  /** Parses ALGORITHM= and LOCK=. Returns whether there was one. */
  #acceptAlgorithmOrLock(): boolean {
    const { algorithm, lock } = this.algorithmAndLock();
    if (algorithm !== undefined) this.#algorithm = algorithm;
    if (lock !== undefined) this.#lock = lock;
    return algorithm !== undefined || lock !== undefined;
  }

  protected algorithmAndLock(): { readonly algorithm: AlterTable['algorithm']; readonly lock: AlterTable['lock'] } {
    let algorithm: AlterTable['algorithm'];
    let lock: AlterTable['lock'];
    for (;;) {
      const from = this.index;
      if (this.acceptOption('ALGORITHM')) {
        algorithm = this.#parseKeywordChoice(ALGORITHMS);
        this.clause(from, 'algorithm');
      } else if (this.acceptOption('LOCK')) {
        lock = this.#parseKeywordChoice(LOCKS);
        this.clause(from, 'lock');
      } else return { algorithm, lock };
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
    if (this.is('PARTITION')) return [this.#parseAddPartition()];
    if (this.isConstraint) return [{ kind: 'add-constraint', constraint: this.constraint() }];
    if (this.is('STATS_EXTENDED')) return [this.#parseActionAsText()];
    this.accept('COLUMN');
    const ifNotExists = this.condition('not-exists');
    if (!this.is('('))
      return [
        { kind: 'add-column', ifNotExists, column: this.columnDefinition(), position: this.#parseColumnPosition() },
      ];
    const element = (): AlterTableAction =>
      this.isConstraint
        ? { kind: 'add-constraint', constraint: this.constraint() }
        : { kind: 'add-column', ifNotExists, column: this.columnDefinition(), position: undefined };
    return this.listInParentheses(() => this.clause(this.index, element()));
  }

  #parseAddPartition(): AlterTableAction {
    this.expect('PARTITION');
    const ifNotExists = this.condition('not-exists');
    this.accept('NO_WRITE_TO_BINLOG');
    if (this.accept('PARTITIONS')) {
      return { kind: 'add-partition', ifNotExists, definitions: [], count: this.integer() };
    }
    return { kind: 'add-partition', ifNotExists, definitions: this.partitionDefinitions(), count: undefined };
  }

  #parseColumnPosition(): ColumnPosition {
    if (this.accept('FIRST')) return this.clause(this.index - 1, { kind: 'first' } as const);
    return this.accept('AFTER') ? { kind: 'after', column: this.identifier() } : undefined;
  }

  #parseDropAction(): AlterTableAction {
    switch (this.symbol) {
      case 'PRIMARY': {
        const isInComment = isInTidbComment(this.source, this.start);
        this.expect('PRIMARY', 'KEY');
        // The binlog names the ordinary index that MySQL has in place of a global primary key.
        if (isInComment && this.isIdentifier()) this.identifier();
        return { kind: 'drop-primary-key' };
      }
      case 'FOREIGN': {
        this.expect('FOREIGN', 'KEY');
        const ifExists = this.condition('exists');
        return { kind: 'drop-foreign-key', ifExists, name: this.identifier() };
      }
      case 'INDEX':
      case 'KEY': {
        this.index++;
        const ifExists = this.condition('exists');
        return { kind: 'drop-index', ifExists, name: this.indexName() };
      }
      case 'CHECK':
      case 'CONSTRAINT': {
        const check = this.symbol === 'CHECK';
        this.index++;
        return { kind: 'drop-constraint', check, name: this.indexName() };
      }
      case 'PARTITION': {
        this.index++;
        const ifExists = this.condition('exists');
        return { kind: 'drop-partition', ifExists, partitions: this.identifierList() };
      }
      case 'STATS_EXTENDED':
        return this.#parseActionAsText();
      default: {
        this.accept('COLUMN');
        const ifExists = this.condition('exists');
        const name = this.identifier();
        this.acceptOneOf('RESTRICT', 'CASCADE');
        return { kind: 'drop-column', ifExists, name };
      }
    }
  }

  /* ------------------------------------------------------------------ everything else */

  #parseChangeColumn(): AlterTableAction {
    switch (this.symbol) {
      case 'MODIFY': {
        this.index++;
        this.accept('COLUMN');
        const ifExists = this.condition('exists');
        const column = this.columnDefinition();
        return { kind: 'modify-column', ifExists, column, position: this.#parseColumnPosition() };
      }
      case 'CHANGE': {
        this.index++;
        this.accept('COLUMN');
        const ifExists = this.condition('exists');
        const from = this.columnName();
        const column = this.columnDefinition();
        return { kind: 'change-column', ifExists, from, column, position: this.#parseColumnPosition() };
      }
      case 'RENAME':
        this.index++;
        return this.#parseRenameAction();
      case 'ALTER':
        this.index++;
        return this.#parseAlterAction();
      case 'CONVERT': {
        this.expect('CONVERT', 'TO');
        if (!this.acceptCharset()) throw this.unexpected();
        const charset = this.accept('DEFAULT') ? undefined : this.charsetName();
        const collation = this.accept('COLLATE') ? this.collationName() : undefined;
        return { kind: 'convert-charset', charset, collation };
      }
      case 'ORDER':
        this.expect('ORDER', 'BY');
        return { kind: 'order-by', items: this.orderItems() };
      case 'SET':
        return this.tiflashReplica();
      default:
        return this.#parseKeywordAction() ?? this.#parsePartitionAction();
    }
  }

  #parseRenameAction(): AlterTableAction {
    if (this.accept('COLUMN')) return { kind: 'rename-column', ...this.renaming(() => this.identifier()) };
    if (this.acceptOneOf('INDEX', 'KEY')) return { kind: 'rename-index', ...this.renaming(() => this.indexName()) };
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
      const enforced = this.enforcement();
      if (enforced === undefined) throw this.unexpected();
      return { kind: 'set-constraint-enforcement', check: word === 'CHECK', name, enforced };
    }
    this.accept('COLUMN');
    const column = this.identifier();
    if (this.acceptAll('DROP', 'DEFAULT')) return { kind: 'drop-default', column };
    this.expect('SET');
    if (this.acceptAll('VECTOR', 'FORMAT'))
      return {
        kind: 'set-vector-format',
        column,
        format: this.expectOneOf('TEXT', 'BINARY') === 'TEXT' ? 'text' : 'binary',
      };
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
    const word = this.expectKeyword(
      'TRUNCATE',
      'COALESCE',
      'REORGANIZE',
      'EXCHANGE',
      'ANALYZE',
      'CHECK',
      'OPTIMIZE',
      'REBUILD',
      'REPAIR',
    );
    this.expect('PARTITION');
    this.acceptOneOf('NO_WRITE_TO_BINLOG', 'LOCAL');
    switch (word) {
      case 'truncate':
        return { kind: 'truncate-partition', partitions: this.#parsePartitionNames() };
      case 'coalesce':
        return { kind: 'coalesce-partition', count: this.integer() };
      case 'reorganize':
        return this.#parseReorganizePartition();
      case 'exchange':
        return this.#parseExchangePartition();
      default: {
        const partitions = this.#parsePartitionNames();
        while (this.acceptOneOf('QUICK', 'FAST', 'MEDIUM', 'EXTENDED', 'CHANGED', 'USE_FRM') !== undefined);
        return { kind: 'maintain-partition', operation: word, partitions };
      }
    }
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
