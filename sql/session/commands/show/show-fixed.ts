/**
 * SHOW statements whose result comes from session state or is constant. Those for unsupported features return MySQL's
 * columns and no rows.
 */

import { type Datum, fieldTypes, sqlErrors } from '../../../../engine/index.ts';
import type { ShowLimit, ShowTarget } from '../../../../parser/index.ts';
import { listedDynamicPrivileges } from '../../../schema/privilege/privilege-names.ts';
import { SHOW_PRIVILEGES_ROWS } from '../../../schema/privilege/privilege-rows.ts';
import type { ResultColumn } from '../../../statement/result.ts';
import type { ResultDestination, Session } from '../../state/session.ts';
import { resultColumn, sendRows, textColumn } from '../rows.ts';

function textColumns(...names: readonly string[]): readonly ResultColumn[] {
  return names.map((name) => textColumn(name, 256));
}

function withNumericColumns(columns: readonly ResultColumn[], ...names: readonly string[]): readonly ResultColumn[] {
  return columns.map((column) =>
    names.includes(column.name) ? resultColumn(column.name, fieldTypes.bigint()) : column,
  );
}

const WARNING_COLUMNS = [
  textColumn('Level', 7),
  resultColumn('Code', fieldTypes.int({ unsigned: true })),
  textColumn('Message', 512),
];

/** The statements whose result is always empty. */
const EMPTY_RESULT_COLUMNS: ReadonlyMap<ShowTarget['kind'], readonly ResultColumn[]> = new Map<
  ShowTarget['kind'],
  readonly ResultColumn[]
>([
  [
    'open tables',
    withNumericColumns(textColumns('Database', 'Table', 'In_use', 'Name_locked'), 'In_use', 'Name_locked'),
  ],
  [
    'relaylog events',
    withNumericColumns(
      textColumns('Log_name', 'Pos', 'Event_type', 'Server_id', 'End_log_pos', 'Info'),
      'Pos',
      'Server_id',
      'End_log_pos',
    ),
  ],
  ['profiles', withNumericColumns(textColumns('Query_ID', 'Duration', 'Query'), 'Query_ID')],
  ['profile', textColumns('Status', 'Duration')],
  ['procedure code', withNumericColumns(textColumns('Pos', 'Instruction'), 'Pos')],
  ['function code', withNumericColumns(textColumns('Pos', 'Instruction'), 'Pos')],
]);

function privilegeRows({ state }: Session): readonly (readonly string[])[] {
  const dynamic = listedDynamicPrivileges(String(state.variables.getByName('version')));
  return [...SHOW_PRIVILEGES_ROWS, ...dynamic.map((name) => [name, 'Server Admin', ''])];
}

export function showWithoutQuery(session: Session, what: ShowTarget, answer: ResultDestination): void {
  const empty = EMPTY_RESULT_COLUMNS.get(what.kind);
  if (empty !== undefined) {
    sendRows(session, empty, [], answer);
    return;
  }
  switch (what.kind) {
    case 'warnings':
      showWarnings(session, what.limit, () => true, answer);
      return;
    case 'errors':
      showWarnings(session, what.limit, (level) => level === 'Error', answer);
      return;
    case 'warning count':
      showCount(session, '@@session.warning_count', session.state.warningCount, answer);
      return;
    case 'error count':
      showCount(session, '@@session.error_count', session.state.errorCount, answer);
      return;
    case 'privileges':
      sendRows(session, textColumns('Privilege', 'Context', 'Comment'), privilegeRows(session), answer);
      return;
    case 'engine':
      sendRows(session, textColumns('Type', 'Name', 'Status'), [[what.engine, '', '']], answer);
      return;
    default:
      throw sqlErrors.notSupportedYet(`SHOW ${what.kind === 'other' ? what.text : what.kind.toUpperCase()}`);
  }
}

function showWarnings(
  session: Session,
  limit: ShowLimit | undefined,
  wanted: (level: string) => boolean,
  answer: ResultDestination,
): void {
  const from = limit?.offset ?? 0;
  const rows = session.state.warnings
    .filter(({ level }) => wanted(level))
    .slice(from, limit === undefined ? undefined : from + limit.count)
    .map(({ level, errno, message }): Datum[] => [level, errno, message]);
  sendRows(session, WARNING_COLUMNS, rows, answer, 0);
}

function showCount(session: Session, title: string, count: number, answer: ResultDestination): void {
  sendRows(session, [resultColumn(title, fieldTypes.bigint({ unsigned: true }))], [[count]], answer, 0);
}
