/** SHOW CREATE PROCEDURE, FUNCTION, TRIGGER and EVENT. */

import { DateTime, fieldTypes, findTimeZone, sqlErrors, stableTableId } from '../../../../engine/index.ts';
import type { TableName } from '../../../../parser/index.ts';
import { programNotFoundError } from '../../../execution/ddl/program-statements.ts';
import { showCreateProgram } from '../../../execution/ddl/program-text.ts';
import { seesRoutine } from '../../../schema/privilege/program-privileges.ts';
import { givenOrCurrentDatabase } from '../../../statement/default-database.ts';
import type { ProgramInfo, ProgramKind } from '../../../statement/program-info.ts';
import type { Session } from '../../state/session.ts';
import type { CommandResult } from '../command.ts';
import { definitionColumn, resultColumn, textColumn } from '../rows.ts';

const MEDIUMTEXT_LENGTH = 16_777_215;
const MICROS_PER_SECOND = 1_000_000;

const COLUMN_TITLES: Readonly<Record<ProgramKind, readonly [name: string, text: string]>> = {
  procedure: ['Procedure', 'Create Procedure'],
  function: ['Function', 'Create Function'],
  trigger: ['Trigger', 'SQL Original Statement'],
  event: ['Event', 'Create Event'],
};

export function showProgram(session: Session, kind: ProgramKind, named: TableName): CommandResult {
  const { state, planner } = session;
  const database = givenOrCurrentDatabase(named.schema, state.database);
  const schema = planner.schema();
  if (kind === 'trigger' && !schema.hasDatabase(database)) throw sqlErrors.badDb(database);
  const program = schema.program(kind, database, named.name.name);
  // The privileges for triggers and events were checked with the statement.
  const isRoutine = kind === 'procedure' || kind === 'function';
  if (program === undefined || (isRoutine && !seesRoutine(session.access, program)))
    throw programNotFoundError(kind, named.name.name);
  const table = tableOf(session, program);
  const zone = (program.event && findTimeZone(program.event.timeZone)) ?? state.timeZone;
  const mayRead = !isRoutine || session.access.seesRoutineBodiesOf(program.definer);
  const text = mayRead ? showCreateProgram(program, table, zone) : null;
  const [first, second] = COLUMN_TITLES[kind];
  const columns = [
    textColumn(first, 64),
    textColumn('sql_mode', 520),
    ...(kind === 'event' ? [textColumn('time_zone', 64)] : []),
    definitionColumn(second, MEDIUMTEXT_LENGTH, text ?? '', program.characterSetClient),
    textColumn('character_set_client', 32),
    textColumn('collation_connection', 64),
    textColumn('Database Collation', 64),
    ...(kind === 'trigger' ? [resultColumn('Created', fieldTypes.timestamp(2))] : []),
  ];
  const created = program.createdAt * MICROS_PER_SECOND;
  const row = [
    program.name,
    program.sqlMode,
    ...(program.event === undefined ? [] : [program.event.timeZone]),
    text,
    program.characterSetClient,
    program.collationConnection,
    program.databaseCollation,
    ...(kind === 'trigger'
      ? [DateTime.fromEpochMicros(created + state.timeZone.offsetSecondsAt(created) * MICROS_PER_SECOND) ?? null]
      : []),
  ];
  return { columns, rows: [row] };
}

function tableOf({ planner }: Session, { database, trigger }: ProgramInfo): string | undefined {
  if (trigger === undefined) return undefined;
  const tables = [...(planner.schema().database(database)?.tables.values() ?? [])];
  return tables.find((table) => stableTableId(table) === trigger.table)?.name;
}
