/** Parses SHOW and DESCRIBE. */

import { AccountParser } from './account-parser.ts';
import type { Identifier, TableName } from './ast.ts';
import {
  ARGUMENTLESS_SHOW_FORMS,
  type DescribeTable,
  type ShowFilter,
  type ShowLimit,
  type ShowStatement,
  type ShowTarget,
} from './ast-utility.ts';
import { TOKEN } from './tokens.ts';

/** The first keywords of the forms that are accepted but kept as text. */
const UNPARSED_SHOW_KEYWORDS = [
  'IMPORT',
  'IMPORTS',
  'STATS_EXTENDED',
  'STATS_LOCKED',
  'COLUMN_STATS_USAGE',
  'HISTOGRAMS_IN_FLIGHT',
  'PARSE_TREE',
] as const;

export abstract class ShowParser extends AccountParser {
  protected show(start: number): ShowStatement {
    const what = this.#parseTarget();
    const filter = this.#parseFilter();
    return { kind: 'show', what, filter, start, end: this.end };
  }

  #parseFilter(): ShowFilter | undefined {
    if (this.accept('LIKE')) return { kind: 'like', pattern: this.concatenatedStrings() };
    if (this.accept('WHERE')) return { kind: 'where', condition: this.expression() };
    return undefined;
  }

  #parseTarget(): ShowTarget {
    if (this.acceptAll('REPLICA', 'STATUS')) return { kind: 'replica status', channel: this.channel() };
    if (this.acceptAll('SLAVE', 'STATUS')) return { kind: 'slave status', channel: this.channel() };
    for (const [kind, ...words] of ARGUMENTLESS_SHOW_FORMS) {
      if (!this.acceptAll(...words)) continue;
      return kind === 'placement' && this.accept('FOR') ? this.#parseShowPlacement() : { kind };
    }
    if (this.isAny('FULL', 'EXTENDED', 'TABLES', 'COLUMNS', 'FIELDS', 'PROCESSLIST', 'INDEX', 'INDEXES', 'KEYS'))
      return this.#parseExtendedOrFull();
    if (this.isAny('GLOBAL', 'SESSION', 'LOCAL', 'BINDINGS', 'VARIABLES', 'STATUS')) return this.#parseScopedListing();
    if (this.accept('CREATE')) return this.#parseShowCreate();
    if (this.accept('GRANTS')) return this.#parseGrants();
    const target = this.#parseWarningOrErrorCount() ?? this.#parseObjectListing() ?? this.#parseUncommonTarget();
    return target ?? this.#parseTargetAsText();
  }

  /* ------------------------------------------------------------------ listings */

  #parseExtendedOrFull(): ShowTarget {
    const extended = this.accept('EXTENDED');
    const full = this.accept('FULL');
    if (this.accept('PROCESSLIST')) return { kind: 'processlist', full };
    if (this.accept('TABLES')) return { kind: 'tables', full, extended, database: this.#parseDatabase() };
    if (this.acceptOneOf('INDEX', 'INDEXES', 'KEYS')) return { kind: 'index', extended, table: this.#parseTableFrom() };
    this.expectOneOf('COLUMNS', 'FIELDS');
    return { kind: 'columns', full, extended, table: this.#parseTableFrom() };
  }

  /** Parses an optional FROM db or IN db. */
  #parseDatabase(): Identifier | undefined {
    return this.acceptOneOf('FROM', 'IN') === undefined ? undefined : this.identifier();
  }

  /** Parses FROM t [FROM db]. */
  #parseTableFrom(): TableName {
    this.expectOneOf('FROM', 'IN');
    const table = this.tableName();
    const database = this.#parseDatabase();
    return database === undefined ? table : { schema: database, name: table.name };
  }

  #parseScopedListing(): ShowTarget {
    const scope = this.globalOrSession();
    if (this.accept('BINDINGS')) return { kind: 'bindings', scope: scope ?? 'session' };
    return { kind: this.expectKeyword('VARIABLES', 'STATUS'), scope };
  }

  protected globalOrSession(): 'global' | 'session' | undefined {
    return this.accept('LOCAL') ? 'session' : this.acceptKeyword('GLOBAL', 'SESSION');
  }

  #parseObjectListing(): ShowTarget | undefined {
    if (this.is('TABLE') && !this.peekIs(1, 'STATUS')) return this.#parseShowTable();
    if (this.acceptAll('TABLE', 'STATUS')) return { kind: 'table status', database: this.#parseDatabase() };
    if (this.accept('TRIGGERS')) return { kind: 'triggers', database: this.#parseDatabase() };
    if (this.accept('EVENTS')) return { kind: 'events', database: this.#parseDatabase() };
    if (this.acceptAll('OPEN', 'TABLES')) return { kind: 'open tables', database: this.#parseDatabase() };
    if (this.acceptAll('STORAGE', 'ENGINES') || this.accept('ENGINES')) return { kind: 'engines' };
    if (this.accept('WARNINGS')) return { kind: 'warnings', limit: this.#parseLimit() };
    if (this.accept('ERRORS')) return { kind: 'errors', limit: this.#parseLimit() };
    return undefined;
  }

  #parseLimit(): ShowLimit | undefined {
    if (!this.accept('LIMIT')) return undefined;
    const first = this.integer();
    if (this.accept(',')) return { offset: first, count: this.integer() };
    return { count: first, offset: this.accept('OFFSET') ? this.integer() : 0 };
  }

  /** Parses COUNT(*) WARNINGS or COUNT(*) ERRORS. */
  #parseWarningOrErrorCount(): ShowTarget | undefined {
    if (this.source.slice(this.start, this.start + 5).toUpperCase() !== 'COUNT' || !this.peekIs(1, '('))
      return undefined;
    this.index++;
    this.expect('(', '*', ')');
    return { kind: this.expectOneOf('WARNINGS', 'ERRORS') === 'WARNINGS' ? 'warning count' : 'error count' };
  }

  /** Parses SHOW TABLE t [PARTITION (…)] [INDEX i] REGIONS or SHOW TABLE t NEXT_ROW_ID. */
  #parseShowTable(): ShowTarget {
    this.expect('TABLE');
    const table = this.tableName();
    if (this.accept('NEXT_ROW_ID')) return { kind: 'table next_row_id', table };
    const partitions = this.partitionList();
    const index = this.accept('INDEX') ? this.indexName() : undefined;
    this.expect('REGIONS');
    return { kind: 'table regions', table, partitions, index };
  }

  /* ------------------------------------------------------------------ SHOW CREATE and GRANTS */

  #parseShowCreate(): ShowTarget {
    if (this.acceptOneOf('DATABASE', 'SCHEMA') !== undefined) {
      const ifNotExists = this.ifNotExists();
      return { kind: 'create database', ifNotExists, database: this.identifier() };
    }
    if (this.accept('USER')) {
      return { kind: 'create user', account: this.accountName() };
    }
    if (this.acceptAll('RESOURCE', 'GROUP')) {
      return { kind: 'create resource group', name: this.accept('DEFAULT') ? 'default' : this.identifier().name };
    }
    if (this.acceptAll('PLACEMENT', 'POLICY')) {
      return { kind: 'create placement policy', policy: this.identifier() };
    }
    const table = this.acceptKeyword('TABLE', 'VIEW', 'SEQUENCE');
    if (table !== undefined) return { kind: `create ${table}`, table: this.tableName() };
    const program = this.expectKeyword('PROCEDURE', 'FUNCTION', 'TRIGGER', 'EVENT', 'LIBRARY');
    return { kind: `create ${program}`, name: this.tableName() };
  }

  /** Parses the rest of SHOW PLACEMENT FOR DATABASE d | TABLE t [PARTITION p]. */
  #parseShowPlacement(): ShowTarget {
    if (this.acceptOneOf('DATABASE', 'SCHEMA') !== undefined) {
      return { kind: 'placement of database', database: this.identifier() };
    }
    this.expect('TABLE');
    const table = this.tableName();
    return { kind: 'placement of table', table, partition: this.accept('PARTITION') ? this.identifier() : undefined };
  }

  #parseGrants(): ShowTarget {
    if (!this.accept('FOR')) return { kind: 'grants', account: undefined, using: [] };
    const name = this.accountName();
    const account = name.kind === 'current-user' ? undefined : name;
    return { kind: 'grants', account, using: this.accept('USING') ? this.accountNames() : [] };
  }

  /* ------------------------------------------------------------------ logs, engines, profiles */

  #parseUncommonTarget(): ShowTarget | undefined {
    if (this.acceptAll('BINLOG', 'EVENTS')) return this.#parseLogEvents('binlog events');
    if (this.acceptAll('RELAYLOG', 'EVENTS')) return this.#parseLogEvents('relaylog events');
    if (this.accept('ENGINE')) {
      const engine = this.accept('ALL') ? 'all' : this.identifierOrText();
      return { kind: 'engine', engine, about: this.expectKeyword('STATUS', 'MUTEX', 'LOGS') };
    }
    if (this.acceptAll('PROCEDURE', 'CODE')) return { kind: 'procedure code', name: this.tableName() };
    if (this.acceptAll('FUNCTION', 'CODE')) return { kind: 'function code', name: this.tableName() };
    return this.accept('PROFILE') ? this.#parseProfile() : undefined;
  }

  #parseLogEvents(kind: 'binlog events' | 'relaylog events'): ShowTarget {
    const file = this.accept('IN') ? this.stringText() : undefined;
    const position = this.accept('FROM') ? this.wideInteger() : undefined;
    const limit = this.#parseLimit();
    return { kind, file, position, limit, channel: this.channel() };
  }

  /** Parses an optional FOR CHANNEL 'x'. */
  protected channel(): string | undefined {
    return this.acceptAll('FOR', 'CHANNEL') ? this.identifierOrText() : undefined;
  }

  #parseProfile(): ShowTarget {
    while (this.isAny('ALL', 'BLOCK', 'CONTEXT', 'CPU', 'IPC', 'MEMORY', 'PAGE', 'SOURCE', 'SWAPS')) {
      this.index++;
      this.acceptOneOf('IO', 'SWITCHES', 'FAULTS');
      this.accept(',');
    }
    if (this.acceptAll('FOR', 'QUERY')) this.integer();
    return { kind: 'profile', limit: this.#parseLimit() };
  }

  /** Keeps TiDB's remaining forms as text, up to a LIKE or WHERE filter. */
  #parseTargetAsText(): ShowTarget {
    const from = this.start;
    this.expectOneOf(...UNPARSED_SHOW_KEYWORDS);
    while (!this.atEnd && !this.isAny('LIKE', 'WHERE')) {
      const type = this.peekType(0);
      if (type === TOKEN.invalid || type === TOKEN.operator) throw this.unexpected();
      this.index++;
    }
    return { kind: 'other', text: this.text(from, this.end).toUpperCase() };
  }

  /* ------------------------------------------------------------------ DESCRIBE */

  /** Parses the rest of DESCRIBE t, DESC t column or EXPLAIN t. The cursor is on the table name. */
  protected describeTable(start: number): DescribeTable {
    const table = this.tableName();
    const column = this.atEnd ? undefined : this.identifierOrText();
    return { kind: 'describe-table', table, column, start, end: this.end };
  }
}
