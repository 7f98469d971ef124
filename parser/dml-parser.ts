/** Parses DML statements: INSERT, REPLACE, UPDATE, DELETE, LOAD DATA and IMPORT INTO. */

import type {
  Assignment,
  ColumnReference,
  Delete,
  Expression,
  Identifier,
  ImportClauses,
  Insert,
  InsertSource,
  LoadData,
  ReturningClause,
  TableName,
  TableReference,
  Update,
  UserVariable,
  WithClause,
} from './ast.ts';
import { DEFAULT_FORMAT, QueryParser } from './query-parser.ts';
import { TOKEN } from './tokens.ts';

/** Ends the data of IMPORT INTO … FROM STREAM. The protocol has no other way to tell complete data from data that was cut short. */
export const STREAM_END_MARKER = '\n\\.\n';

/** The default file format of IMPORT INTO. */
const CSV = { ...DEFAULT_FORMAT, fieldsTerminatedBy: ',', fieldsEnclosedBy: '"', fieldsOptionallyEnclosed: true };

export class DmlParser extends QueryParser {
  /* ------------------------------------------------------------------ INSERT and REPLACE */

  protected insert(): Insert {
    const { start } = this;
    const replace = this.expectOneOf('INSERT', 'REPLACE') === 'REPLACE';
    const hints = this.hints();
    const words = { LOW_PRIORITY: 'low', HIGH_PRIORITY: 'high', DELAYED: 'delayed' } as const;
    const word = this.acceptOneOf('LOW_PRIORITY', 'HIGH_PRIORITY', 'DELAYED');
    const ignore = !replace && this.accept('IGNORE');
    this.accept('INTO');
    const table = this.tableName();
    const partitions = this.partitionList();
    this.acceptsReturning = true;
    const { columns, source } = this.#parseColumnsAndSource();
    const rowAlias = this.is('AS') ? this.#parseRowAlias() : undefined;
    const onDuplicateKeyUpdate =
      !replace && this.acceptAll('ON', 'DUPLICATE', 'KEY', 'UPDATE') ? this.assignments() : [];
    return {
      kind: 'insert',
      hints,
      replace,
      ignore,
      priority: word === undefined ? undefined : words[word],
      table,
      partitions,
      columns,
      source,
      rowAlias,
      onDuplicateKeyUpdate,
      ...this.returningClause(),
      start,
      end: this.end,
    };
  }

  protected returningClause(): ReturningClause | undefined {
    this.acceptsReturning = false;
    return this.accept('RETURNING') ? { returning: this.selectItems() } : undefined;
  }

  #parseColumnsAndSource(): { readonly columns: ColumnReference[] | undefined; readonly source: InsertSource } {
    if (this.accept('SET')) {
      const assignments = this.assignments();
      const row = assignments.map((assignment) => assignment.value);
      return {
        columns: assignments.map((assignment) => assignment.column),
        source: { kind: 'rows', plain: undefined, rows: [row] },
      };
    }
    const hasColumns = this.is('(') && !this.isQueryAt(this.index);
    const columns = hasColumns ? this.listInParentheses(() => this.columnReference(), 'may be empty') : undefined;
    return { columns, source: this.#parseInsertSource() };
  }

  #parseInsertSource(): InsertSource {
    const isRows = this.is('VALUE') || (this.is('VALUES') && !this.peekIs(1, 'ROW'));
    if (!isRows) return { kind: 'query', query: this.query() };
    this.index++;
    const plain = this.type === TOKEN.plainRows ? this.tokens.plainRows : undefined;
    if (plain !== undefined) this.index++;
    const rows = plain === undefined ? [this.rowValues()] : [];
    while (this.accept(',')) rows.push(this.rowValues());
    return { kind: 'rows', plain, rows };
  }

  #parseRowAlias(): { readonly name: Identifier; readonly columns: readonly Identifier[] } {
    this.expect('AS');
    return { name: this.identifier(), columns: this.optionalIdentifiersInParentheses() };
  }

  protected assignments(): Assignment[] {
    return this.commaList(() => {
      const column = this.columnReference();
      if (!this.accept('=')) this.expect(':=');
      return { column, value: this.valueOrDefault() };
    });
  }

  /* ------------------------------------------------------------------ UPDATE and DELETE */

  protected update(start: number, clause: WithClause | undefined): Update {
    this.expect('UPDATE');
    const hints = this.hints();
    this.accept('LOW_PRIORITY');
    const ignore = this.accept('IGNORE');
    const tables = this.tableReferences();
    this.expect('SET');
    const assignments = this.assignments();
    const tail = { ...this.#parseWhereOrderLimit(), ...this.returningClause() };
    return { kind: 'update', with: clause, hints, ignore, tables, assignments, ...tail, start, end: this.end };
  }

  #parseWhereOrderLimit(): Pick<Update, 'where' | 'orderBy' | 'limit'> {
    const where = this.#parseWhere();
    const orderBy = this.acceptAll('ORDER', 'BY') ? this.orderItems() : [];
    return { where, orderBy, limit: this.limitClause() };
  }

  #parseWhere(): Expression | undefined {
    return this.accept('WHERE') ? this.expression() : undefined;
  }

  protected delete(start: number, clause: WithClause | undefined): Delete {
    this.expect('DELETE');
    const hints = this.hints();
    let ignore = false;
    for (;;) {
      if (this.accept('IGNORE')) ignore = true;
      else if (!this.acceptOneOf('LOW_PRIORITY', 'QUICK')) break;
    }
    this.acceptsReturning = true;
    const { targets, from } = this.#parseDeleteTables();
    const tail =
      targets === undefined
        ? this.#parseWhereOrderLimit()
        : { where: this.#parseWhere(), orderBy: [], limit: undefined };
    const returning = this.returningClause();
    return { kind: 'delete', with: clause, hints, ignore, targets, from, ...tail, ...returning, start, end: this.end };
  }

  /** Parses the three forms `FROM t`, `t1, t2 FROM refs` and `FROM t1, t2 USING refs`. */
  #parseDeleteTables(): { readonly targets: TableName[] | undefined; readonly from: TableReference[] } {
    if (!this.accept('FROM')) {
      const targets = this.#parseDeleteTargets();
      this.expect('FROM');
      return { targets, from: this.tableReferences() };
    }
    const first = this.index;
    const targets = this.#parseDeleteTargets();
    if (this.accept('USING')) return { targets, from: this.tableReferences() };
    this.index = first;
    return { targets: undefined, from: [this.baseTable()] };
  }

  /** Parses table names, each optionally followed by `.*`. */
  #parseDeleteTargets(): TableName[] {
    return this.commaList(() => {
      const first = this.identifier();
      let name: TableName = { schema: undefined, name: first };
      if (this.is('.') && !this.peekIs(1, '*')) {
        this.index++;
        name = { schema: first, name: this.identifier() };
      }
      if (this.accept('.')) this.expect('*');
      return name;
    });
  }

  /* ------------------------------------------------------------------ LOAD DATA */

  protected loadData(): LoadData {
    const { start } = this;
    this.expect('LOAD');
    const isXml = this.expectOneOf('DATA', 'XML') === 'XML';
    this.acceptOneOf('LOW_PRIORITY', 'CONCURRENT');
    this.accept('FROM');
    const local = this.accept('LOCAL');
    this.expect('INFILE');
    const file = this.stringText();
    const isParquet = !isXml && this.acceptFormat('parquet');
    const duplicates = this.acceptKeyword('REPLACE', 'IGNORE');
    this.expect('INTO', 'TABLE');
    const table = this.tableName();
    const partitions = this.partitionList();
    // A Parquet file describes its own format.
    if (isParquet && this.isAny('CHARACTER', 'CHARSET', 'ROWS', 'FIELDS', 'COLUMNS', 'LINES', 'IGNORE'))
      throw this.unexpected();
    const charset = this.acceptCharset() ? this.charsetName() : undefined;
    const rowsIdentifiedBy = this.acceptAll('ROWS', 'IDENTIFIED', 'BY') ? this.literalText() : undefined;
    const fields = this.dataFormat();
    const ignoreLines = this.#parseIgnoreLines();
    const targets = this.#parseLoadTargets();
    return {
      kind: 'load-data',
      format: isXml ? 'xml' : isParquet ? 'parquet' : 'data',
      local,
      file,
      duplicates,
      table,
      partitions,
      charset,
      fields,
      rowsIdentifiedBy,
      ignoreLines,
      ...targets,
      start,
      end: this.end,
    };
  }

  /** Parses TiDB's IMPORT INTO … FROM 'file', and FROM STREAM. Returns undefined for FROM SELECT. */
  protected importInto(): LoadData | undefined {
    const { start, index } = this;
    this.expect('IMPORT', 'INTO');
    const table = this.tableName();
    const targets = this.#parseLoadTargets();
    this.expect('FROM');
    if (this.isAny('SELECT', 'WITH', '(')) {
      this.index = index;
      return undefined;
    }
    const isStream = this.accept('STREAM');
    const file = isStream ? '' : this.stringText();
    const format = this.accept('FORMAT') ? this.identifierOrText().toLowerCase() : undefined;
    const options = this.accept('WITH') ? this.commaList(() => this.#parseImportOption()) : [];
    return {
      kind: 'load-data',
      format: 'data',
      local: isStream,
      file,
      duplicates: undefined,
      table,
      partitions: [],
      charset: undefined,
      fields: CSV,
      rowsIdentifiedBy: undefined,
      ignoreLines: 0,
      ...targets,
      importClauses: { isStream, format, options },
      start,
      end: this.end,
    };
  }

  #parseImportOption(): ImportClauses['options'][number] {
    const name = this.identifier().name.toLowerCase();
    if (!this.accept('=')) return { name, value: undefined };
    return { name, value: this.type === TOKEN.string ? this.stringText() : this.integer() };
  }

  /** Parses an optional IGNORE n LINES. */
  #parseIgnoreLines(): number {
    if (!this.accept('IGNORE')) return 0;
    const count = this.integer();
    this.expectOneOf('LINES', 'ROWS');
    return count;
  }

  #parseLoadTargets(): Pick<LoadData, 'columns' | 'assignments'> {
    const column = (): ColumnReference | UserVariable =>
      this.type === TOKEN.userVariable ? this.userVariable() : this.columnReference();
    const columns = this.is('(') ? this.listInParentheses(column, 'may be empty') : [];
    return { columns, assignments: this.accept('SET') ? this.assignments() : [] };
  }
}
