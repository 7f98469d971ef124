/** Maps DDL statements to TiDB's job type names. */

import type { AlterTableAction } from '../../../parser/index.ts';
import type { SchemaChange } from '../../statement/traits.ts';

const JOB_TYPES_BY_STATEMENT: Readonly<
  Record<Exclude<SchemaChange['kind'], 'alter-table' | 'create-program' | 'alter-program' | 'drop-program'>, string>
> = {
  'create-database': 'create schema',
  'alter-database': 'modify schema charset and collate',
  'drop-database': 'drop schema',
  'create-table': 'create table',
  'create-table-like': 'create table',
  'drop-table': 'drop table',
  'rename-table': 'rename table',
  'truncate-table': 'truncate table',
  'flashback-table': 'recover table',
  'flashback-database': 'flashback schema',
  'create-index': 'add index',
  'drop-index': 'drop index',
  'create-view': 'create view',
  'drop-view': 'drop view',
};

export function jobTypeOf(statement: SchemaChange): string {
  switch (statement.kind) {
    case 'create-program':
    case 'alter-program':
    case 'drop-program':
      return `${statement.kind.replace('-program', '')} ${statement.type}`;
    case 'alter-database':
      return statement.tiflashReplicas === undefined ? JOB_TYPES_BY_STATEMENT[statement.kind] : 'set tiflash replica';
    case 'alter-table':
      break;
    default:
      return JOB_TYPES_BY_STATEMENT[statement.kind];
  }
  const [first, second] = statement.actions;
  return first !== undefined && second === undefined ? actionType(first) : 'alter table multi-schema change';
}

const JOB_TYPES_BY_ACTION: Readonly<Partial<Record<AlterTableAction['kind'], string>>> = {
  'add-column': 'add column',
  'drop-column': 'drop column',
  'drop-index': 'drop index',
  'drop-primary-key': 'drop primary key',
  'drop-foreign-key': 'drop foreign key',
  'drop-constraint': 'drop check constraint',
  'modify-column': 'modify column',
  'change-column': 'modify column',
  'rename-column': 'modify column',
  'set-vector-format': 'modify column',
  'rename-index': 'rename index',
  'rename-table': 'rename table',
  'set-default': 'set default value',
  'drop-default': 'set default value',
  'set-index-visibility': 'alter index visibility',
  'set-constraint-enforcement': 'alter check constraint',
  'convert-charset': 'modify table charset and collate',
};

function actionType(action: AlterTableAction): string {
  if (action.kind === 'options') {
    const [option] = action.options;
    if (option?.kind === 'auto-increment') return 'rebase auto_increment ID';
    return option?.kind === 'comment' ? 'modify table comment' : 'modify table charset and collate';
  }
  if (action.kind !== 'add-constraint') return JOB_TYPES_BY_ACTION[action.kind] ?? 'alter table multi-schema change';
  const { constraint } = action;
  if (constraint.kind === 'foreign-key') return 'add foreign key';
  if (constraint.kind === 'check') return 'add check constraint';
  return constraint.type === 'primary' ? 'add primary key' : 'add index';
}
