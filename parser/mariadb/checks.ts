/**
 * Gives MariaDB's CHECK constraints names that are unique in their database, as MySQL requires. Each name also tells
 * which check of MariaDB it stands for, so that a later ALTER TABLE finds it, even after the table was renamed:
 *
 * - `t.c` is the check in the definition of column `c`. MariaDB replaces it together with that definition.
 * - `t_chk_1` is `CONSTRAINT_1`, the first check without a name.
 * - A given name stays, or becomes `t:name` if another table has it.
 */

import type { CheckInfo, TableInfo } from '../../engine/index.ts';
import type { Expression, TableName } from '../ast.ts';
import type * as ddl from '../ast-ddl.ts';
import { DdlTextEditor } from '../definition-editor.ts';
import { parseExpression } from '../parse.ts';
import { printExpression } from '../print.ts';
import { quoteIdentifier } from '../quoting.ts';
import { nodesOfKind } from '../walk.ts';
import type { MariaDbContext } from './name-parser.ts';

const MAX_NAME_LENGTH = 64;
/** This leaves room for a prefix. */
const MAX_KEY_LENGTH = 56;
const UNNAMED = /^constraint_([1-9]\d*)$/;

/** Returns the part of a name that does not depend on the table: `.c` for a column's check, or MariaDB's name. */
export function mariaDbCheckKey(name: string): string {
  const key = /^[^.:]*(?:(\..*)|:(.*))$/s.exec(name)?.slice(1).join('') ?? name;
  return key
    .replace(/^[^.].*_chk_(\d+)$/s, 'constraint_$1')
    .slice(0, MAX_KEY_LENGTH)
    .toLowerCase();
}

function keyOfColumn(column: string): string {
  return mariaDbCheckKey(`.${column}`);
}

/** Names and defines the new checks of a table. */
class NewChecks {
  readonly #table: TableName;
  readonly #context: MariaDbContext;
  /** The names in lower case that the table has after the statement, and those that it gives up. */
  readonly #used: Set<string>;
  readonly #released = new Set<string>();

  constructor(table: TableName, context: MariaDbContext, existing: readonly CheckInfo[] = []) {
    this.#table = table;
    this.#context = context;
    this.#used = new Set(existing.map(({ name }) => name.toLowerCase()));
  }

  release(name: string): void {
    this.#used.delete(name.toLowerCase());
    this.#released.add(name.toLowerCase());
  }

  /** Like MariaDB, takes the lowest number that is free. */
  unnamed(): string {
    const keys = new Set([...this.#used].map(mariaDbCheckKey));
    let number = 1;
    while (keys.has(`constraint_${number}`)) number++;
    return this.choose(`CONSTRAINT_${number}`);
  }

  /** `given` is MariaDB's name, or a dot and the name of a column. */
  choose(given: string): string {
    const table = this.#table.name.name;
    const number = UNNAMED.exec(given.toLowerCase())?.[1];
    const suffix = (given.startsWith('.') ? given : `:${given}`).slice(0, MAX_KEY_LENGTH + 1);
    const prefix = table.replace(/[.:]/g, '_');
    let name = number === undefined ? given : `${table}_chk_${number}`;
    for (let attempt = 1; name.startsWith('.') || !this.#isFree(name); attempt++) {
      const tail = `${attempt === 1 ? '' : attempt}${suffix}`;
      name = prefix.slice(0, MAX_NAME_LENGTH - tail.length) + tail;
    }
    this.#used.add(name.toLowerCase());
    return name;
  }

  /** Returns the definition of a check. MariaDB takes any value for a truth value, and MySQL only a condition. */
  definition(name: string, expression: Expression): string {
    const condition = printExpression(expression) + (this.#context.isCondition(expression) ? '' : ' <> 0');
    return `CONSTRAINT ${quoteIdentifier(name)} CHECK (${condition})`;
  }

  #isFree(name: string): boolean {
    const lower = name.toLowerCase();
    if (name.length > MAX_NAME_LENGTH || this.#used.has(lower)) return false;
    return this.#released.has(lower) || !this.#context.hasCheck(this.#table.schema?.name, name);
  }
}

/** Takes the check out of a column's definition, and returns it as a constraint of the table. */
function extractColumnCheck(editor: DdlTextEditor, column: ddl.ColumnDefinition, added: NewChecks): readonly string[] {
  return column.options.flatMap((option) => {
    if (option.kind !== 'check') return [];
    editor.omit(option);
    return added.definition(added.choose(`.${column.name.name}`), option.expression);
  });
}

function nameTableChecks(editor: DdlTextEditor, constraints: readonly ddl.TableConstraint[], added: NewChecks): void {
  const checks = constraints.filter((constraint) => constraint.kind === 'check');
  // The given names come first, because they may look like generated ones.
  for (const check of checks.toSorted((a, b) => Number(a.name === undefined) - Number(b.name === undefined))) {
    const name = check.name === undefined ? added.unnamed() : added.choose(check.name.name);
    editor.replace(check, added.definition(name, check.expression));
  }
}

/** Returns the new name of each column that the statement renames, by its old name in lower case. */
function renamedColumns(actions: readonly ddl.AlterTableAction[]): ReadonlyMap<string, string> {
  const pairs = actions.flatMap((action): [string, string][] => {
    if (action.kind === 'rename-column') return [[action.from.name, action.to.name]];
    return action.kind === 'change-column' ? [[action.from.name, action.column.name.name]] : [];
  });
  return new Map(pairs.filter(([from, to]) => from !== to).map(([from, to]) => [from.toLowerCase(), to]));
}

/** Returns the expression of a check with the new names of its columns, or undefined if it has no renamed column. */
function withRenamedColumns({ text }: CheckInfo, renamed: ReadonlyMap<string, string>): Expression | undefined {
  const expression = parseExpression(text);
  const columns = nodesOfKind(expression, 'column').filter(({ name }) => renamed.has(name.name.toLowerCase()));
  for (const { name } of columns) Object.assign(name, { name: renamed.get(name.name.toLowerCase()) });
  return columns.length === 0 ? undefined : expression;
}

/** Returns the key of the column check that an action removes. */
function replacedColumnCheck(action: ddl.AlterTableAction): string | undefined {
  if (action.kind === 'drop-column') return keyOfColumn(action.name.name);
  if (action.kind === 'modify-column') return keyOfColumn(action.column.name.name);
  return action.kind === 'change-column' ? keyOfColumn(action.from.name) : undefined;
}

/** Returns whether IF EXISTS or IF NOT EXISTS makes an action on a column do nothing. */
function isSkipped(action: ddl.AlterTableAction, { columns }: TableInfo): boolean {
  if (!('position' in action)) return false;
  const { name } = action.kind === 'change-column' ? action.from : action.column.name;
  const exists = columns.some((column) => column.name.toLowerCase() === name.toLowerCase());
  return action.kind === 'add-column' ? action.ifNotExists && exists : action.ifExists && !exists;
}

/** Finds a check by the name that it has in MariaDB. */
function checkNamed({ checks }: TableInfo, wanted: string): CheckInfo | undefined {
  return (
    checks.find(({ name }) => name.toLowerCase() === wanted.toLowerCase()) ??
    checks.find(({ name }) => mariaDbCheckKey(name) === mariaDbCheckKey(wanted))
  );
}

function hasKey({ foreignKeys, indexes }: TableInfo, wanted: string): boolean {
  const keys = [...foreignKeys, ...indexes.filter(({ unique }) => unique)];
  return keys.some(({ name }) => name.toLowerCase() === wanted.toLowerCase());
}

/** Returns the checks that DROP CONSTRAINT names, and leaves those actions out. */
function takeDroppedChecks(
  editor: DdlTextEditor,
  { actions }: ddl.AlterTable,
  table: TableInfo,
  optional: ReadonlySet<string>,
): readonly CheckInfo[] {
  return actions.flatMap((action) => {
    if (action.kind !== 'drop-constraint') return [];
    const wanted = action.name.name;
    const check = checkNamed(table, wanted);
    if (check !== undefined || (optional.has(wanted) && !hasKey(table, wanted))) editor.omit(action);
    return check ?? [];
  });
}

function alterChecks(
  editor: DdlTextEditor,
  statement: ddl.AlterTable,
  context: MariaDbContext,
  optional: ReadonlySet<string>,
): void {
  const table = context.table(statement.table.schema?.name, statement.table.name.name);
  if (table === undefined) return;
  const repeated = statement.actions.filter((action) => {
    const name = action.kind === 'add-constraint' ? action.constraint.name?.name : undefined;
    return name !== undefined && optional.has(name) && (checkNamed(table, name) !== undefined || hasKey(table, name));
  });
  for (const action of repeated) editor.omit(action);
  const actions = statement.actions.filter((action) => !isSkipped(action, table) && !repeated.includes(action));
  const added = new NewChecks(statement.table, context, table.checks);
  const [replaced, renamed] = [new Set(actions.map(replacedColumnCheck)), renamedColumns(actions)];
  const dropped = new Set(takeDroppedChecks(editor, statement, table, optional));
  const [drops, additions]: [string[], string[]] = [[], []];
  for (const check of table.checks) {
    const key = mariaDbCheckKey(check.name);
    const isDropped = dropped.has(check) || replaced.has(key);
    // MySQL refuses to rename a column that a check reads, so the check is added again.
    const expression = isDropped ? undefined : withRenamedColumns(check, renamed);
    if (!isDropped && expression === undefined) continue;
    drops.push(`DROP CHECK ${quoteIdentifier(check.name)}`);
    const column = key.startsWith('.') ? renamed.get(key.slice(1)) : undefined;
    if (isDropped || column !== undefined) added.release(check.name);
    if (expression !== undefined)
      additions.push(added.definition(column === undefined ? check.name : added.choose(`.${column}`), expression));
  }
  for (const action of actions)
    if ('position' in action) additions.push(...extractColumnCheck(editor, action.column, added));
  nameTableChecks(
    editor,
    actions.flatMap((action) => (action.kind === 'add-constraint' ? action.constraint : [])),
    added,
  );
  editor.prependActions([...drops, ...additions.map((check) => `ADD ${check}`)]);
}

/**
 * Rewrites the checks of a CREATE or ALTER TABLE that is otherwise in MySQL's syntax. `optional` has the names of the
 * constraints that are added or dropped with IF [NOT] EXISTS. Returns undefined if nothing changes.
 */
export function withMysqlChecks(
  text: string,
  context: MariaDbContext,
  optional: ReadonlySet<string>,
): string | undefined {
  const editor = new DdlTextEditor(text, context.mode, { keepsExtensions: true });
  const { statement } = editor;
  if (statement.kind === 'alter-table') alterChecks(editor, statement, context, optional);
  if (statement.kind === 'create-table') {
    const added = new NewChecks(statement.table, context);
    for (const column of statement.columns) {
      const checks = extractColumnCheck(editor, column, added);
      if (checks.length > 0) editor.append(column, `, ${checks.join(', ')}`);
    }
    nameTableChecks(editor, statement.constraints, added);
  }
  return editor.isEdited ? editor.toString() : undefined;
}

/** Returns the checks of the table that CREATE TABLE … LIKE makes of `original`. MySQL would number them all. */
export function checksOfCopy(original: TableInfo, copy: TableName, context: MariaDbContext): readonly CheckInfo[] {
  const added = new NewChecks(copy, context);
  return original.checks.map((check) => ({ ...check, name: added.choose(mariaDbCheckKey(check.name)) }));
}
