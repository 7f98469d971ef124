/**
 * Decides whether a multi-table UPDATE or DELETE can change a table other than that of the batch column. It can if each
 * row of that table belongs to one batch, or if the later batches do the same whether or not the row has been changed.
 */

import type { ColumnInfo } from '../../../../engine/index.ts';
import type * as ast from '../../../../parser/index.ts';
import { nodesOfKind } from '../../../../parser/index.ts';
import { findNamed } from '../../../schema/find-named.ts';
import { baseTables, hasColumn, type JoinedTable } from './joined-tables.ts';

export interface JoinedStatement extends Pick<ast.Select, 'from' | 'where'> {
  readonly joined: readonly JoinedTable[];
  readonly targets: readonly JoinedTable[];
  /** Empty for a DELETE. */
  readonly assignments: ast.Update['assignments'];
  isChanged(table: JoinedTable, column: ColumnInfo): boolean;
}

interface JoinedColumn {
  readonly owner: JoinedTable;
  readonly column: ColumnInfo;
}

interface Conjunct {
  readonly columns: readonly JoinedColumn[];
  /** It has two columns, which are equal in every joined row that has both tables. */
  readonly isEquality: boolean;
  /** It reads only one table, so it cannot make a row match other rows than before. */
  readonly isFilter: boolean;
}

export class JoinedChanges {
  readonly #statement: JoinedStatement;
  readonly #conjuncts: Conjunct[] = [];

  constructor(statement: JoinedStatement) {
    this.#statement = statement;
    this.#addCondition(statement.where);
    for (const reference of statement.from) this.#addTableReference(reference);
  }

  /** Returns whether a row of `table` determines the batch column, through unique keys and equalities of unchanged columns. */
  determines(table: JoinedTable, owner: JoinedTable, batchColumn: ColumnInfo | undefined): boolean {
    const known: JoinedColumn[] = [];
    const isListed = (each: JoinedTable, offset: number | undefined): boolean =>
      known.some((one) => one.owner === each && one.column.offset === offset);
    const hasKnownRow = (each: JoinedTable): boolean =>
      each === table ||
      each.table.indexes.some(
        ({ unique, state, columns }) =>
          unique && state === 'public' && columns.every(({ columnOffset }) => isListed(each, columnOffset)),
      );
    const isKnown = (one: JoinedColumn): boolean => hasKnownRow(one.owner) || isListed(one.owner, one.column.offset);
    const equalities = this.#conjuncts.filter(
      ({ isEquality, columns }) => isEquality && compareAlike(columns) && !columns.some((one) => this.#isChanged(one)),
    );
    for (;;) {
      const next = equalities.find(({ columns }) => columns.some(isKnown) && !columns.every(isKnown));
      if (next === undefined) return hasKnownRow(owner) || isListed(owner, batchColumn?.offset);
      known.push(...next.columns);
    }
  }

  /** Returns whether a change to a row of `table` can alter what another batch with that row does. */
  affectsLaterBatches(table: JoinedTable): boolean {
    const { targets, assignments } = this.#statement;
    if (assignments.length === 0) return targets.length > 1;
    // If only this table changes, a row that no longer passes its filter needs no further change.
    const conditions = this.#conjuncts.filter(({ isFilter }) => !isFilter || targets.length > 1);
    const read = [
      ...conditions.flatMap(({ columns }) => columns),
      ...assignments.flatMap(({ value }) => this.#columnsIn(value)),
    ];
    return read.some((one) => one.owner === table && this.#isChanged(one));
  }

  #isChanged({ owner, column }: JoinedColumn): boolean {
    return this.#statement.isChanged(owner, column);
  }

  #addTableReference(reference: ast.TableReference): void {
    if (reference.kind !== 'join') {
      // A lateral table or JSON_TABLE reads columns of the others.
      this.#conjuncts.push({ columns: this.#columnsIn(reference), isEquality: false, isFilter: false });
      return;
    }
    const { left, right, type, natural, using, on } = reference;
    const [leftTables, rightTables] = [this.#tablesIn(left), this.#tablesIn(right)];
    this.#addCondition(on, type === 'left' ? rightTables : type === 'right' ? leftTables : undefined);
    for (const { name } of natural
      ? rightTables.flatMap(({ table }) => table.columns.filter(({ invisible }) => !invisible))
      : using) {
      const columns = columnsNamed([...leftTables, ...rightTables], name);
      if (!natural || columns.length > 1)
        this.#conjuncts.push({ columns, isEquality: columns.length === 2, isFilter: false });
    }
    this.#addTableReference(left);
    this.#addTableReference(right);
  }

  /** The condition of an outer join restricts only its `optional` tables. */
  #addCondition(condition: ast.Expression | undefined, optional?: readonly JoinedTable[]): void {
    const pending = [condition];
    for (let node = pending.pop(); node !== undefined; node = pending.pop()) {
      if (node.kind === 'logical' && node.operator === 'and') {
        for (const operand of node.operands) pending.push(operand);
        continue;
      }
      const columns = this.#columnsIn(node);
      const equatesColumns =
        node.kind === 'binary' && node.operator === '=' && node.left.kind === 'column' && node.right.kind === 'column';
      const isEnforced = optional === undefined || columns.some(({ owner }) => optional.includes(owner));
      const isResolved = columns.length === nodesOfKind(node, 'column').length;
      this.#conjuncts.push({
        columns,
        isEquality: equatesColumns && isEnforced && isResolved,
        isFilter: isResolved && columns.every(({ owner }) => owner === columns[0]?.owner),
      });
    }
  }

  #tablesIn(reference: ast.TableReference): readonly JoinedTable[] {
    const references = baseTables(reference);
    return this.#statement.joined.filter((each) => references.includes(each.reference));
  }

  #columnsIn(node: object): readonly JoinedColumn[] {
    return nodesOfKind(node, 'column').flatMap((reference) =>
      columnsNamed(
        this.#statement.joined.filter((each) => hasColumn(each, reference)),
        reference.name.name,
      ),
    );
  }
}

function columnsNamed(tables: readonly JoinedTable[], name: string): readonly JoinedColumn[] {
  return tables.flatMap((owner) => {
    const column = findNamed(owner.table.columns, name);
    return column === undefined ? [] : [{ owner, column }];
  });
}

/** After a conversion, several values of a unique column can equal the same value. */
function compareAlike(columns: readonly JoinedColumn[]): boolean {
  return (
    new Set(columns.map(({ column: { type } }) => (type.class === 'string' ? type.collation : type.class))).size === 1
  );
}
