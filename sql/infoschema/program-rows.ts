/** The information_schema tables about stored programs: ROUTINES, PARAMETERS, TRIGGERS and EVENTS. */

import { compareStrings } from '../../base/index.ts';
import { type DateTime, type FieldType, findTimeZone, stableTableId, type TimeZone } from '../../engine/index.ts';
import { returnTypeText } from '../execution/ddl/program-text.ts';
import { declaredType } from '../planning/binder/bind-stored-call.ts';
import { parsedProgram } from '../planning/binder/parsed-program.ts';
import { seesRoutine } from '../schema/privilege/program-privileges.ts';
import type { ProgramInfo, ProgramKind, TriggerInfo } from '../statement/program-info.ts';
import type { StatementAccess } from '../statement/statement-access.ts';
import { TYPE_COLUMNS } from './column-rows.ts';
import { applyFilters } from './name-index.ts';
import { type RowProviders, type VirtualContext, type VirtualRow, zonedTime } from './virtual-rows.ts';
import { matchingSchemas, type SchemaWithTables } from './wanted-tables.ts';

const CATALOG = 'def';
const MICROS_PER_SECOND = 1_000_000;

function localTime(seconds: number | undefined, zone: TimeZone): DateTime | null {
  return seconds === undefined ? null : zonedTime(Math.round(seconds * MICROS_PER_SECOND), zone);
}

/** The columns of the tables below that hold a program's database, and those that hold its name. */
const SCHEMA_COLUMNS = ['ROUTINE_SCHEMA', 'SPECIFIC_SCHEMA', 'TRIGGER_SCHEMA', 'EVENT_OBJECT_SCHEMA', 'EVENT_SCHEMA'];
const NAME_COLUMNS = ['ROUTINE_NAME', 'SPECIFIC_NAME', 'EVENT_NAME'];

function visiblePrograms(
  { catalog, statement }: VirtualContext,
  schema: string,
  kinds: readonly ProgramKind[],
): ProgramInfo[] {
  const { programs: all } = catalog.databases.get(schema) ?? catalog.virtualSchemas.get(schema) ?? {};
  return [...(all?.values() ?? [])].filter(
    (program) => kinds.includes(program.kind) && canSeeProgram(statement.access, program),
  );
}

/** Returns the schemas that pass the filters and have programs that the current account may see. */
function schemasWithPrograms(context: VirtualContext, kinds: readonly ProgramKind[]): readonly SchemaWithTables[] {
  return matchingSchemas(context, SCHEMA_COLUMNS, (name) => visiblePrograms(context, name, kinds).length > 0);
}

function byName(left: ProgramInfo, right: ProgramInfo): number {
  return compareStrings(left.name.toLowerCase(), right.name.toLowerCase());
}

/** Returns the routines or events that pass the filters and that the account may see, ordered by database and name. */
function* programs(context: VirtualContext, ...kinds: readonly ProgramKind[]): Generator<ProgramInfo> {
  const filters = NAME_COLUMNS.flatMap(context.filters);
  for (const { name } of schemasWithPrograms(context, kinds)) {
    yield* applyFilters(visiblePrograms(context, name, kinds), filters).toSorted(byName);
  }
}

/** A trigger also requires the TRIGGER privilege on its table, which `triggers` checks. */
function canSeeProgram(access: StatementAccess, program: ProgramInfo): boolean {
  if (program.kind === 'trigger') return access.seesDatabase(program.database);
  return program.kind === 'event'
    ? access.hasDatabasePrivilege(program.database, 'EVENT')
    : seesRoutine(access, program);
}

/** Returns the columns that describe a type in ROUTINES and PARAMETERS. */
function typeColumns(type: FieldType | undefined): VirtualRow {
  if (type === undefined) return { DATA_TYPE: '' };
  return {
    ...Object.fromEntries(Object.entries(TYPE_COLUMNS).map(([name, compute]) => [name, compute({ type })])),
    DTD_IDENTIFIER: returnTypeText(type).replace(/ CHARSET .*/, ''),
  };
}

function creationContextColumns(program: ProgramInfo): VirtualRow {
  return {
    DEFINER: program.definer,
    SQL_MODE: program.sqlMode,
    CHARACTER_SET_CLIENT: program.characterSetClient,
    COLLATION_CONNECTION: program.collationConnection,
    DATABASE_COLLATION: program.databaseCollation,
  };
}

function returnedType(program: ProgramInfo): FieldType | undefined {
  const { definition } = parsedProgram(program).statement;
  const returns = definition.kind === 'routine' ? definition.returns : undefined;
  return returns && declaredType(program.name, returns, program);
}

function* routines(context: VirtualContext): Generator<VirtualRow> {
  const { access, evaluation } = context.statement;
  for (const program of programs(context, 'function', 'procedure')) {
    const { kind, name, database, body, comment, createdAt, alteredAt, routine } = program;
    yield {
      SPECIFIC_NAME: name,
      ROUTINE_CATALOG: CATALOG,
      ROUTINE_SCHEMA: database,
      ROUTINE_NAME: name,
      ROUTINE_TYPE: kind.toUpperCase(),
      ...typeColumns(returnedType(program)),
      ROUTINE_BODY: 'SQL',
      ROUTINE_DEFINITION: access.seesRoutineBodiesOf(program.definer) ? body : null,
      EXTERNAL_LANGUAGE: 'SQL',
      PARAMETER_STYLE: 'SQL',
      IS_DETERMINISTIC: routine?.isDeterministic === true ? 'YES' : 'NO',
      SQL_DATA_ACCESS: routine?.dataAccess ?? null,
      SECURITY_TYPE: routine?.security ?? null,
      CREATED: localTime(createdAt, evaluation.timeZone),
      LAST_ALTERED: localTime(alteredAt, evaluation.timeZone),
      ROUTINE_COMMENT: comment,
      ...creationContextColumns(program),
    };
  }
}

function* parameters(context: VirtualContext): Generator<VirtualRow> {
  for (const program of programs(context, 'function', 'procedure')) {
    const { kind, name, database } = program;
    const common = {
      SPECIFIC_CATALOG: CATALOG,
      SPECIFIC_SCHEMA: database,
      SPECIFIC_NAME: name,
      ROUTINE_TYPE: kind.toUpperCase(),
    };
    const returned = returnedType(program);
    if (returned !== undefined) yield { ...common, ORDINAL_POSITION: 0, ...typeColumns(returned) };
    const { definition } = parsedProgram(program).statement;
    if (definition.kind !== 'routine') continue;
    for (const [i, { mode, name: parameter, type }] of definition.parameters.entries()) {
      yield {
        ...common,
        ORDINAL_POSITION: i + 1,
        PARAMETER_MODE: mode.toUpperCase(),
        PARAMETER_NAME: parameter.name,
        ...typeColumns(declaredType(parameter.name, type, program)),
      };
    }
  }
}

const TRIGGER_TIMES = ['INSERT', 'UPDATE', 'DELETE'].flatMap((event) => [`BEFORE ${event}`, `AFTER ${event}`]);

interface TableTrigger {
  readonly program: ProgramInfo;
  readonly trigger: TriggerInfo;
  readonly table: string;
}

/**
 * Returns the triggers by table and in execution order, as MySQL's SHOW TRIGGERS does. The order matters because dumps
 * recreate triggers in listed order, and triggers with the same timing and event run in creation order.
 */
function triggersInOrder(context: VirtualContext): readonly TableTrigger[] {
  const found: TableTrigger[] = [];
  const filters = context.filters('EVENT_OBJECT_TABLE');
  for (const { name: schema, tables } of schemasWithPrograms(context, ['trigger'])) {
    const wanted = tables().matching(filters, (name) => context.statement.access.seesTable(schema, name));
    const names = new Map<number, string>(wanted.map((table) => [stableTableId(table), table.name]));
    for (const program of visiblePrograms(context, schema, ['trigger']).sort(byName)) {
      const { trigger } = program;
      const table = trigger && names.get(trigger.table);
      if (table !== undefined && trigger !== undefined) found.push({ program, trigger, table });
    }
  }
  const timeOf = ({ trigger: { time, event } }: TableTrigger): number => TRIGGER_TIMES.indexOf(`${time} ${event}`);
  return found.sort(
    (left, right) =>
      compareStrings(left.program.database, right.program.database) ||
      compareStrings(left.table, right.table) ||
      timeOf(left) - timeOf(right) ||
      left.trigger.order - right.trigger.order,
  );
}

function* triggers(context: VirtualContext): Generator<VirtualRow> {
  const { access, evaluation } = context.statement;
  for (const { program, trigger, table } of triggersInOrder(context)) {
    const { name, database, body, createdAt } = program;
    if (!access.tablePrivileges(database, table).has('TRIGGER')) continue;
    yield {
      TRIGGER_CATALOG: CATALOG,
      TRIGGER_SCHEMA: database,
      TRIGGER_NAME: name,
      EVENT_MANIPULATION: trigger.event,
      EVENT_OBJECT_CATALOG: CATALOG,
      EVENT_OBJECT_SCHEMA: database,
      EVENT_OBJECT_TABLE: table,
      ACTION_ORDER: trigger.order,
      ACTION_STATEMENT: body,
      ACTION_ORIENTATION: 'ROW',
      ACTION_TIMING: trigger.time,
      ACTION_REFERENCE_OLD_ROW: 'OLD',
      ACTION_REFERENCE_NEW_ROW: 'NEW',
      CREATED: localTime(createdAt, evaluation.timeZone),
      ...creationContextColumns(program),
    };
  }
}

function* events(context: VirtualContext): Generator<VirtualRow> {
  const { timeZone } = context.statement.evaluation;
  for (const program of programs(context, 'event')) {
    const { name, database, body, comment, createdAt, alteredAt, event } = program;
    if (event === undefined) continue;
    // The schedule is shown in the time zone of the event.
    const ownZone = findTimeZone(event.timeZone) ?? context.server.systemTimeZone;
    yield {
      EVENT_CATALOG: CATALOG,
      EVENT_SCHEMA: database,
      EVENT_NAME: name,
      TIME_ZONE: event.timeZone,
      EVENT_BODY: 'SQL',
      EVENT_DEFINITION: body,
      EVENT_TYPE: event.every === undefined ? 'ONE TIME' : 'RECURRING',
      EXECUTE_AT: localTime(event.at, ownZone),
      INTERVAL_VALUE: event.every?.amount ?? null,
      INTERVAL_FIELD: event.every?.unit ?? null,
      STARTS: localTime(event.starts, ownZone),
      ENDS: localTime(event.ends, ownZone),
      STATUS: event.status === 'REPLICA_SIDE_DISABLED' ? 'SLAVESIDE_DISABLED' : event.status,
      ON_COMPLETION: event.isPreserved ? 'PRESERVE' : 'NOT PRESERVE',
      CREATED: localTime(createdAt, timeZone),
      LAST_ALTERED: localTime(alteredAt, timeZone),
      LAST_EXECUTED: localTime(event.lastExecuted, ownZone),
      EVENT_COMMENT: comment,
      ORIGINATOR: event.originator,
      ...creationContextColumns(program),
    };
  }
}

export const programRows: RowProviders = { routines, parameters, triggers, events };
