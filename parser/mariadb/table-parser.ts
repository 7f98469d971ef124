/** The second part of MariaDB's grammar: the definitions of columns, keys, tables and databases. */

import { type ColumnInfo, sqlErrors } from '../../engine/index.ts';
import { type DataType, type Expression, type Identifier, SPATIAL_TYPES, type TableName } from '../ast.ts';
import type * as ddl from '../ast-ddl.ts';
import { isLiteral } from '../literals.ts';
import { quoteIdentifier } from '../quoting.ts';
import { sourceOf } from '../source.ts';
import { MariaDbNameParser } from './name-parser.ts';

/** These affect only how Aria or InnoDB lays out and protects its pages. */
const STORAGE_OPTIONS = /^(PAGE_CHECKSUM|TRANSACTIONAL|PAGE_COMPRESSED|PAGE_COMPRESSION_LEVEL|ENCRYPTION_KEY_ID)$/;

type ColumnType = { readonly name: string; readonly fractionDigits: number };

function takesOnlyExpressionDefault(type: string): boolean {
  return /(text|blob)$/.test(type) || SPATIAL_TYPES.some((name) => name.toLowerCase() === type);
}

/** Returns the precision of a call of NOW. It is undefined for another expression. */
function precisionOfNow(value: Expression, column: ColumnType): number | undefined {
  if (value.kind !== 'call' || value.name !== 'now') return undefined;
  const [digits] = value.args;
  const given = digits?.kind === 'integer' ? Number(digits.value) : 0;
  // MariaDB takes the column's precision unless a lower one than that is given.
  return given === 0 ? column.fractionDigits : Math.min(given, column.fractionDigits);
}

export class MariaDbTableParser extends MariaDbNameParser {
  /** The type of the column whose definition or default is being parsed, if it is known. */
  #column: ColumnType | undefined;
  #typeEnd: number | undefined;
  #isInColumn = false;
  /** The constraints that are added or dropped with IF [NOT] EXISTS, which `checks.ts` evaluates. */
  readonly optionalConstraints = new Set<string>();
  protected alteredTable: TableName | undefined;
  /** The first token of the actions of ALTER TABLE, or of the options of CREATE TABLE. */
  protected listStart = 0;

  /* ------------------------------------------------------------------ columns */

  protected override dataType(): DataType {
    const type = this.ownType() ?? super.dataType();
    this.#column = { name: type.name, fractionDigits: type.length ?? 0 };
    this.#typeEnd = this.index - 1;
    if (!this.#isInColumn) this.#collateType(type);
    return type;
  }

  #collateType({ charset, collation, binaryCollation }: DataType): void {
    if (collation === undefined && !binaryCollation) this.addImpliedCollation(charset, this.#typeEnd);
  }

  protected override columnDefinitionOf(name: Identifier): ddl.ColumnDefinition {
    const word = this.upperCaseWord(this.index);
    this.#isInColumn = true;
    const column = super.columnDefinitionOf(name);
    this.#isInColumn = false;
    this.#collateType(column.type);
    if (word === 'JSON' && !column.options.some(({ kind }) => kind === 'check'))
      this.insertAfter(this.index - 1, sourceOf(` CHECK (json_valid(${quoteIdentifier(name.name)}))`));
    if (/^(UUID|INET[46])$/.test(word)) this.#refuseConversionOfBytes(name, word);
    return column;
  }

  #existingColumn({ name }: Identifier): ColumnInfo | undefined {
    const { alteredTable: table, context } = this;
    const columns = table && context.table(table.schema?.name, table.name.name)?.columns;
    return columns?.find((column) => column.name.toLowerCase() === name.toLowerCase());
  }

  /** MariaDB takes such bytes for the binary form of the value, and MySQL would take them for its text. */
  #refuseConversionOfBytes(column: Identifier, type: string): void {
    if (this.#existingColumn(column)?.type.class === 'bytes')
      throw sqlErrors.notSupportedYet(`MariaDB's conversion of the binary column ${column.name} to ${type}`);
  }

  protected override columnOption(): ddl.ColumnOption | undefined {
    const from = this.index;
    this.refuseWords('COMPRESSED', 'compressed columns');
    this.refuseWords('WITH SYSTEM VERSIONING');
    const option = super.columnOption();
    if (option?.kind === 'on-update-now' && option.fractionDigits !== this.#column?.fractionDigits)
      this.replaceTokens(from, `ON UPDATE CURRENT_TIMESTAMP(${this.#column?.fractionDigits ?? 0})`);
    if (option?.kind === 'generated' && this.replaceWords('PERSISTENT', 'STORED')) return { ...option, stored: true };
    return option;
  }

  /** MariaDB needs no parentheses for an expression, and ignores those around a constant or NOW. */
  protected override defaultValue(): ReturnType<MariaDbNameParser['defaultValue']> {
    const [from, column] = [this.index, this.#column];
    const clause = super.defaultValue();
    if (column === undefined) return clause;
    const { value, parenthesised } = clause;
    const precision = /^(datetime|timestamp)$/.test(column.name) ? precisionOfNow(value, column) : undefined;
    const isConstant = isLiteral(value.kind === 'unary' && value.operator === '-' ? value.operand : value);
    const isExpression = value.kind !== 'null' && (!isConstant || takesOnlyExpressionDefault(column.name));
    if (precision === column.fractionDigits) this.replaceTokens(from, ` CURRENT_TIMESTAMP(${precision})`);
    else if (isExpression && !parenthesised) this.replaceTokens(from, `(${this.rewrittenText(from)})`);
    else if (!isExpression && parenthesised)
      this.replaceTokens(from, ` ${this.rewrittenText(from + 1, this.index - 1)} `);
    return clause;
  }

  /* ------------------------------------------------------------------ keys */

  protected override constraint(): ddl.TableConstraint {
    const from = this.index;
    const isOptional = this.isWords('CONSTRAINT', 'IF', 'NOT', 'EXISTS');
    if (isOptional) this.dropModifier(3);
    const constraint = super.constraint();
    if (isOptional && constraint.name !== undefined) this.optionalConstraints.add(constraint.name.name);
    // MariaDB gives a foreign key the name of its index.
    if (constraint.kind === 'foreign-key' && constraint.name === undefined && constraint.indexName !== undefined) {
      const name = sourceOf(`CONSTRAINT ${quoteIdentifier(constraint.indexName.name)}`);
      if (this.upperCaseWord(from) === 'CONSTRAINT') this.replaceTokens(from, name, from + 1);
      else this.insertBefore(from, `${name} `);
    }
    return constraint;
  }

  /** MariaDB does not show RESTRICT, which means the same as no action at all. */
  protected override referenceAction(): ddl.ReferenceAction {
    const action = super.referenceAction();
    if (action === 'restrict') this.replaceTokens(this.index - 3, '');
    return action;
  }

  #acceptIgnored(): boolean {
    return this.replaceWords('IGNORED', 'INVISIBLE') || this.replaceWords('NOT IGNORED', 'VISIBLE');
  }

  protected override indexOptions(using: ddl.IndexOptions['using']): ddl.IndexOptions {
    const options = super.indexOptions(using);
    return this.#acceptIgnored() ? super.indexOptions(options.using) : options;
  }

  /* ------------------------------------------------------------------ options */

  protected override tableOptions(): ddl.TableOption[] {
    if (this.alteredTable === undefined) this.listStart = this.index;
    const options = super.tableOptions();
    if (!options.some(({ kind }) => kind === 'collate'))
      this.addImpliedCollation(options.findLast((option) => option.kind === 'charset')?.charset);
    return options;
  }

  protected override tableOption(): ddl.TableOption | undefined {
    const from = this.index;
    this.refuseWords('WITH SYSTEM VERSIONING');
    const name = this.isIdentifier() ? this.tokenText.replaceAll('`', '').toUpperCase() : '';
    if (STORAGE_OPTIONS.test(name) || name === 'ENCRYPTED') {
      this.index += this.peekIs(1, '=') ? 2 : 1;
      if (this.atEnd) throw this.unexpected();
      const isEncrypted = name === 'ENCRYPTED' && /yes/i.test(this.tokenText);
      this.index++;
      return this.#replaceOption(from, isEncrypted ? "ENCRYPTION='Y'" : '');
    }
    const option = super.tableOption();
    if (option?.kind === 'other' && option.name === 'row_format' && option.value === 'page')
      return this.#replaceOption(from, '');
    if (option?.kind === 'engine' && option.name.toLowerCase() === 'aria') {
      this.replaceTokens(this.index - 1, 'MyISAM');
      this.notes.add('the engine Aria is shown as MyISAM');
    }
    return option;
  }

  #replaceOption(from: number, text: string): ddl.TableOption {
    if (text === '') this.omitListItem(from);
    else this.replaceTokens(from, text);
    return { kind: 'other', name: '', value: undefined };
  }

  /** Leaves out the tokens from `from` up to the cursor, and a comma that then separates nothing. */
  protected omitListItem(from: number): void {
    const hasComma = this.tokens.symbols[from - 1] === ',' && this.rewrittenText(from - 1, from) === ',';
    const isFirst = from === this.listStart || this.rewrittenText(this.listStart, from).trim() === '';
    const endsItem = this.is(',') || this.atEnd || this.isAny('PARTITION', 'REMOVE');
    if (hasComma && endsItem) this.replaceTokens(from - 1, '');
    else this.replaceTokens(from, '', this.index + Number(isFirst && this.is(',')));
  }

  protected override databaseOptions(): ddl.DatabaseOptions {
    let { charset, collation, ...others } = super.databaseOptions();
    for (let from = this.index; this.acceptOption('COMMENT'); from = this.index) {
      this.stringText();
      this.replaceTokens(from, '');
      this.notes.add('the comment of a database is not kept');
      const more = super.databaseOptions();
      [charset, collation] = [more.charset ?? charset, more.collation ?? collation];
    }
    if (collation === undefined) this.addImpliedCollation(charset);
    return { charset, collation, ...others };
  }

  /* ------------------------------------------------------------------ ALTER TABLE */

  /** MariaDB makes other changes in place than MySQL, and a replica must follow whatever its source has done. */
  protected override algorithmAndLock(found = { algorithm: undefined, lock: undefined }) {
    while (this.isAny('ALGORITHM', 'LOCK')) {
      const from = this.index;
      this.index += this.peekIs(1, '=') ? 2 : 1;
      if (this.atEnd) throw this.unexpected();
      this.index++;
      this.omitListItem(from);
    }
    return found;
  }

  protected override alterActions(): ddl.AlterTableAction[] {
    const from = this.index;
    for (const verb of ['ADD', 'DROP']) this.refuseWords(`${verb} SYSTEM VERSIONING`, 'SYSTEM VERSIONING');
    if (this.isWords('ALTER', 'INDEX') || this.isWords('ALTER', 'KEY')) return [this.#alterIndex()];
    if (this.isWords('DROP', 'CONSTRAINT', 'IF', 'EXISTS')) return this.#dropConstraintIfExists();
    const name = this.is('ALTER') ? this.#peekAlteredColumn() : undefined;
    const type = name && this.#existingColumn(name)?.type;
    this.#column = type && { name: type.name, fractionDigits: type.scale };
    const actions = super.alterActions();
    const [action] = actions;
    if (action?.kind === 'convert-charset' && action.collation === undefined) this.addImpliedCollation(action.charset);
    // After DROP DEFAULT in MySQL, an INSERT would have to name the column.
    const setsNull =
      action?.kind === 'drop-default' || (action?.kind === 'set-default' && action.value.kind === 'null');
    if (setsNull && type?.nullable === true) {
      const value = takesOnlyExpressionDefault(type.name) ? '(NULL)' : 'NULL';
      this.replaceTokens(from, sourceOf(`ALTER ${quoteIdentifier(action.column.name)} SET DEFAULT ${value}`));
    }
    return actions;
  }

  #peekAlteredColumn(): Identifier | undefined {
    const from = this.index;
    this.index += this.peekIs(1, 'COLUMN') ? 2 : 1;
    const name = this.isIdentifier() ? this.identifier() : undefined;
    this.index = from;
    return name;
  }

  #alterIndex(): ddl.AlterTableAction {
    this.index += 2;
    this.replaceTokens(this.index - 1, 'INDEX');
    const index = this.indexName();
    const visible = this.is('NOT');
    if (!this.#acceptIgnored()) throw this.unexpected();
    return { kind: 'set-index-visibility', index, visible };
  }

  #dropConstraintIfExists(): ddl.AlterTableAction[] {
    this.index += 2;
    this.replaceWords('IF EXISTS');
    const name = this.indexName();
    this.optionalConstraints.add(name.name);
    return [{ kind: 'drop-constraint', check: false, name }];
  }
}
