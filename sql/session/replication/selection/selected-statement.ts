/**
 * Cuts a logged statement down to a selection. A statement that lists several objects or accounts keeps the selected
 * ones. One that ties a selected object to another, such as a rename across the boundary, cannot be cut and is an error.
 */

import { type SqlMode, sqlErrors } from '../../../../engine/index.ts';
import {
  type AccountName,
  type AlterTableAction,
  type PrivilegeLevel,
  type RoleSelection,
  SqlListEditor,
  type TableConstraint,
  type TableName,
} from '../../../../parser/index.ts';
import { type Selection, selectsAccount, selectsDatabase, selectsObject, selectsPrivileges } from './selection.ts';

export interface StatementOrigin {
  /** The default database of the session that ran the statement. */
  readonly database: string;
  /** The account that CURRENT_USER stands for, as USER@HOST. */
  readonly invoker: string | undefined;
  readonly sqlMode: SqlMode;
  /** The receiver has the excluded objects, so it must not drop a database that contains one. */
  readonly protectsExcluded?: boolean;
}

/** Returns the selected part of a UTF-8 statement: `text` itself for all of it, or undefined for none. Throws error 13121. */
export function filterStatementText(selection: Selection, text: Buffer, origin: StatementOrigin): Buffer | undefined {
  const editor = new SqlListEditor(text, origin.sqlMode);
  const cutter = new StatementTrimmer(selection, editor, origin);
  if (!(cutter.trimObjects() ?? cutter.trimAccounts() ?? true)) return undefined;
  return editor.isEdited ? editor.toBuffer() : text;
}

/** A name without a database is in that of `owner`. */
function inSameDatabase(owner: TableName, name: TableName): TableName {
  return { ...name, schema: name.schema ?? owner.schema };
}

function foreignKeyParents(table: TableName, constraints: readonly TableConstraint[]): readonly TableName[] {
  return constraints.flatMap((each) =>
    each.kind === 'foreign-key' ? inSameDatabase(table, each.references.table) : [],
  );
}

/** The `trim` methods return whether anything is left of the statement, or undefined if it is not of their kind. */
class StatementTrimmer {
  readonly #selection: Selection;
  readonly #editor: SqlListEditor;
  readonly #origin: StatementOrigin;

  constructor(selection: Selection, editor: SqlListEditor, origin: StatementOrigin) {
    this.#selection = selection;
    this.#editor = editor;
    this.#origin = origin;
  }

  trimObjects(): boolean | undefined {
    const { statement } = this.#editor;
    switch (statement.kind) {
      case 'create-database':
      case 'alter-database':
        return selectsDatabase(this.#selection, statement.name?.name ?? this.#origin.database);
      case 'drop-database':
        return this.#mayDrop(statement.name.name);
      case 'create-table':
        if (!this.#isSelected(statement.table)) return false;
        return this.#areAllSelected(statement.table, foreignKeyParents(statement.table, statement.constraints));
      case 'create-table-like':
        return this.#isSelected(statement.table) && this.#areAllSelected(statement.table, [statement.like]);
      case 'alter-table':
        return this.#mayAlter(statement.table, statement.actions);
      case 'truncate-table':
      case 'create-index':
      case 'drop-index':
        return this.#isSelected(statement.table);
      case 'drop-table':
      case 'analyze-table':
      case 'table-maintenance':
      case 'flush':
        return statement.tables.length === 0 || this.#keepSelectedItems(statement.tables);
      case 'rename-table':
        return this.#editor.retainItems(statement.renames, ({ from, to }) => this.#areAllSelected(from, [to]));
      case 'create-view':
        return this.#isSelected(statement.view);
      case 'drop-view':
        return this.#keepSelectedItems(statement.views);
      case 'sequence':
        return this.#keepSelectedItems(statement.names);
      case 'create-program': {
        const { name, definition } = statement;
        if (definition.kind !== 'trigger') return this.#isSelected(name);
        return (
          this.#isSelected(inSameDatabase(definition.table, name)) &&
          this.#isSelected(inSameDatabase(name, definition.table))
        );
      }
      case 'alter-program': {
        const { name, changes } = statement;
        return this.#areAllSelected(name, 'renameTo' in changes ? [changes.renameTo ?? name] : []);
      }
      case 'drop-program':
        return this.#isSelected(statement.name);
      default:
        return undefined;
    }
  }

  trimAccounts(): boolean | undefined {
    const editor = this.#editor;
    const { statement } = editor;
    switch (statement.kind) {
      case 'create-user':
        editor.retainItems(statement.defaultRoles, (role) => this.#isSelected(role), { keywords: 2, text: ' ' });
        return this.#keepSelectedUsers(statement.users);
      case 'alter-user':
        this.#removeUnselectedRoles(statement.defaultRoles);
        return this.#keepSelectedUsers(statement.users);
      case 'set-default-role':
        this.#removeUnselectedRoles(statement.roles);
        return this.#keepSelectedItems(statement.accounts);
      case 'drop-user':
      case 'grant-proxy':
      case 'revoke-proxy':
        return this.#keepSelectedItems(statement.accounts);
      case 'rename-user':
        return editor.retainItems(statement.renames, ({ from, to }) => this.#areAllSelected(from, [to]));
      case 'create-role':
      case 'drop-role':
        return this.#keepSelectedItems(statement.roles);
      case 'set-password':
        return this.#isSelected(statement.account ?? { kind: 'current-user' });
      case 'grant':
        return this.#isLevelSelected(statement.on) && this.#keepSelectedUsers(statement.to);
      case 'revoke':
        return (
          (statement.on === undefined || this.#isLevelSelected(statement.on)) && this.#keepSelectedItems(statement.from)
        );
      case 'grant-roles':
        return this.#keepSelectedItems(statement.roles) && this.#keepSelectedItems(statement.to);
      case 'revoke-roles':
        return this.#keepSelectedItems(statement.roles) && this.#keepSelectedItems(statement.from);
      default:
        return undefined;
    }
  }

  #nameOf(item: TableName | AccountName): string {
    if (!('kind' in item)) return `${item.schema?.name ?? this.#origin.database}.${item.name.name}`;
    return item.kind === 'account' ? `${item.user}@${item.host}` : (this.#origin.invoker ?? '');
  }

  #isSelected(item: TableName | AccountName): boolean {
    if ('kind' in item) return selectsAccount(this.#selection, this.#nameOf(item));
    return selectsObject(this.#selection, {
      database: item.schema?.name ?? this.#origin.database,
      name: item.name.name,
    });
  }

  /** Returns whether the items are selected. Throws if only some of them are. */
  #areAllSelected<Item extends TableName | AccountName>(item: Item, others: readonly Item[]): boolean {
    const isSelected = this.#isSelected(item);
    const other = others.find((each) => this.#isSelected(each) !== isSelected);
    if (other === undefined) return isSelected;
    const [inside, outside] = isSelected ? [item, other] : [other, item];
    throw sqlErrors.statementLeavesSelection(this.#nameOf(inside), this.#nameOf(outside));
  }

  #isLevelSelected({ schema = this.#origin.database, name }: PrivilegeLevel): boolean {
    return selectsPrivileges(this.#selection, schema, name);
  }

  #keepSelectedItems(list: readonly (TableName | AccountName)[]): boolean {
    return this.#editor.retainItems(list, (item) => this.#isSelected(item));
  }

  #keepSelectedUsers(users: readonly { readonly account: AccountName }[]): boolean {
    return this.#editor.retainItems(users, ({ account }) => this.#isSelected(account));
  }

  #removeUnselectedRoles(roles: RoleSelection | undefined): void {
    const has = (role: AccountName): boolean => this.#isSelected(role);
    if (roles?.kind === 'roles') this.#editor.retainItems(roles.roles, has, { keywords: 0, text: ' NONE ' });
    else if (roles?.kind === 'all') this.#editor.retainItems(roles.except, has, { keywords: 1, text: ' ' });
  }

  #mayAlter(table: TableName, actions: readonly AlterTableAction[]): boolean {
    const moved = actions.flatMap((action) => {
      if (action.kind === 'rename-table') return action.to;
      return action.kind === 'exchange-partition' ? action.table : [];
    });
    const constraints = actions.flatMap((action) => (action.kind === 'add-constraint' ? action.constraint : []));
    return this.#areAllSelected(table, moved) && this.#areAllSelected(table, foreignKeyParents(table, constraints));
  }

  #mayDrop(database: string): boolean {
    if (!selectsDatabase(this.#selection, database)) return false;
    const excluded = this.#selection.excluded.find((name) => name.startsWith(`${database}.`));
    if (excluded === undefined || this.#origin.protectsExcluded !== true) return true;
    throw sqlErrors.statementLeavesSelection(database, excluded);
  }
}
