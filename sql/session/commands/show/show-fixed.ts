/**
 * SHOW statements whose result comes from session state or is constant. Those for unsupported features return MySQL's
 * columns and no rows.
 */

import { type Datum, fieldTypes, sqlErrors } from '../../../../engine/index.ts';
import type { ShowLimit, ShowTarget } from '../../../../parser/index.ts';
import { listedDynamicPrivileges } from '../../../schema/privilege/privilege-names.ts';
import { SHOW_PRIVILEGES_ROWS } from '../../../schema/privilege/privilege-rows.ts';
import type { ResultColumn } from '../../../statement/result.ts';
import type { Session } from '../../state/session.ts';
import type { CommandResult } from '../command.ts';
import { resultColumn, textColumn } from '../rows.ts';

const NUMERIC_COLUMNS = ['In_use', 'Name_locked', 'Pos', 'Server_id', 'End_log_pos', 'Query_ID'];

function columnsNamed(...names: readonly string[]): readonly ResultColumn[] {
  return names.map((name) =>
    NUMERIC_COLUMNS.includes(name) ? resultColumn(name, fieldTypes.bigint()) : textColumn(name, 256),
  );
}

const WARNING_COLUMNS = [
  textColumn('Level', 7),
  resultColumn('Code', fieldTypes.int({ unsigned: true })),
  textColumn('Message', 512),
];

/** The statements whose result is always empty. */
const EMPTY_RESULT_COLUMNS: Partial<Record<ShowTarget['kind'], readonly ResultColumn[]>> = {
  'open tables': columnsNamed('Database', 'Table', 'In_use', 'Name_locked'),
  'relaylog events': columnsNamed('Log_name', 'Pos', 'Event_type', 'Server_id', 'End_log_pos', 'Info'),
  profiles: columnsNamed('Query_ID', 'Duration', 'Query'),
  profile: columnsNamed('Status', 'Duration'),
  'procedure code': columnsNamed('Pos', 'Instruction'),
  'function code': columnsNamed('Pos', 'Instruction'),
};

function privilegeRows({ state }: Session): readonly (readonly string[])[] {
  const dynamic = listedDynamicPrivileges(String(state.variables.getByName('version')));
  return [...SHOW_PRIVILEGES_ROWS, ...dynamic.map((name) => [name, 'Server Admin', ''])];
}

export function showWithoutQuery(session: Session, what: ShowTarget): CommandResult {
  const empty = EMPTY_RESULT_COLUMNS[what.kind];
  if (empty !== undefined) return { columns: empty, rows: [] };
  switch (what.kind) {
    case 'warnings':
    case 'errors':
      return showWarnings(session, what.kind, what.limit);
    case 'warning count':
      return showCount('@@session.warning_count', session.state.warningCount);
    case 'error count':
      return showCount('@@session.error_count', session.state.errorCount);
    case 'privileges':
      return { columns: columnsNamed('Privilege', 'Context', 'Comment'), rows: privilegeRows(session) };
    case 'engine':
      return { columns: columnsNamed('Type', 'Name', 'Status'), rows: [[what.engine, '', '']] };
    default:
      throw sqlErrors.notSupportedYet(`SHOW ${what.kind === 'other' ? what.text : what.kind.toUpperCase()}`);
  }
}

function showWarnings(session: Session, kind: 'warnings' | 'errors', limit: ShowLimit | undefined): CommandResult {
  const from = limit?.offset ?? 0;
  const rows = session.state.warnings
    .filter(({ level }) => kind === 'warnings' || level === 'Error')
    .slice(from, limit === undefined ? undefined : from + limit.count)
    .map(({ level, errno, message }): Datum[] => [level, errno, message]);
  return { columns: WARNING_COLUMNS, rows, warnings: 0 };
}

function showCount(title: string, count: number): CommandResult {
  return { columns: [resultColumn(title, fieldTypes.bigint({ unsigned: true }))], rows: [[count]], warnings: 0 };
}
