/** CREATE, ALTER and DROP of procedures, functions, triggers and events. */

import {
  type DatabaseInfo,
  MICROS_PER_SECOND,
  type SqlError,
  sqlErrors,
  stableTableId,
  type TableInfo,
  yieldOrInterrupt,
} from '../../../engine/index.ts';
import type * as ast from '../../../parser/index.ts';
import { isTemporaryTable } from '../../metadata/temporary-ids.ts';
import { declaredType } from '../../planning/binder/bind-stored-call.ts';
import type { SchemaEdit } from '../../schema/catalog/catalog.ts';
import type { CatalogSnapshot } from '../../schema/catalog/catalog-snapshot.ts';
import {
  type ProgramInfo,
  type ProgramKind,
  programKey,
  type RoutineInfo,
  type TriggerInfo,
} from '../../statement/program-info.ts';
import { compileDefinition } from '../program/compiled-program.ts';
import { checkColumnName } from './column-definition.ts';
import { checkBodyForReplicas, logEventDefinition, logRoutineOrTrigger } from './compatibility/logged-program.ts';
import {
  changeSchema,
  type DdlContext,
  nowSeconds,
  qualify,
  requirePrivilege,
  runDdlSteps,
  throwOrAddNote,
  writableDatabase,
} from './ddl-context.ts';
import { eventInfo } from './event-schedule.ts';
import { returnTypeText } from './program-text.ts';

const MAX_USER_LENGTH = 32;
const MAX_HOST_LENGTH = 255;

/** Returns the definer, which defaults to `currentUser`. Throws 1470 if a name is too long. */
export function definerOf(definer: ast.AccountName | undefined, currentUser: string): string {
  if (definer?.kind !== 'account') return currentUser;
  const { user, host } = definer;
  if (user.length > MAX_USER_LENGTH) throw sqlErrors.wrongStringLength(user, 'user name', MAX_USER_LENGTH);
  if (host.length > MAX_HOST_LENGTH) throw sqlErrors.wrongStringLength(host, 'host name', MAX_HOST_LENGTH);
  return `${user}@${host}`;
}

/** Finds a stored program. Names are case-insensitive, and each kind has its own namespace. */
function findProgram(schema: SchemaEdit, database: string, kind: ProgramKind, name: string): ProgramInfo | undefined {
  const key = programKey(kind, name);
  return schema.programs(database).find((program) => programKey(program.kind, program.name) === key);
}

/** MySQL names a routine with its database, except in SHOW CREATE. */
export function programNotFoundError(kind: ProgramKind, name: string, database?: string): SqlError {
  if (kind === 'trigger') return sqlErrors.trgDoesNotExist();
  if (kind === 'event') return sqlErrors.eventDoesNotExist(name);
  return sqlErrors.spDoesNotExist(kind.toUpperCase(), database === undefined ? name : `${database}.${name}`);
}

function alreadyExistsError(kind: ProgramKind, name: string): SqlError {
  if (kind === 'trigger') return sqlErrors.trgAlreadyExists();
  if (kind === 'event') return sqlErrors.eventAlreadyExists(name);
  return sqlErrors.spAlreadyExists(kind.toUpperCase(), name);
}

/* ------------------------------------------------------------------ CREATE */

export async function createProgram(context: DdlContext, node: ast.CreateProgram): Promise<void> {
  const { type: kind, definition } = node;
  if (definition.kind === 'loadable') throw sqlErrors.notSupportedYet('CREATE FUNCTION … SONAME');
  const { database, name } = qualify(context, node.name);
  checkColumnName(name, sqlErrors.spWrongName);
  const { statement } = context;
  const definer = definerOf(node.definer, statement.evaluation.session.currentUser());
  const { catalog } = context.environment;
  const { info } = writableDatabase({ snapshot: catalog }, context, database);
  const variable = (each: string): string => String(statement.variable(each).value ?? '');
  const common = { kind, name, databaseId: info.id, database, databaseCollation: info.collation };
  const table = definition.kind === 'trigger' ? resolveTriggerTable(context, definition, database) : undefined;
  const trigger = definition.kind === 'trigger' ? triggerInfo(definition, table) : undefined;
  await yieldOrInterrupt(statement.evaluation);
  compileDefinition(node, Buffer.from(context.source), { ...common, trigger }, table, (each) => {
    statement.variable(each);
  });
  if (kind !== 'procedure' && kind !== 'event') checkBinlogSafety(context, definition);
  const seconds = statement.evaluation.statementMicros / MICROS_PER_SECOND;
  const event = definition.kind === 'event' ? eventInfo(context, definition) : undefined;
  if (definition.kind === 'event' && event === undefined) {
    context.job?.setBinlogRewrite({ statements: [] });
    return;
  }
  await runDdlSteps(context, checkBodyForReplicas(context, 'program'));
  await yieldOrInterrupt(statement.evaluation);
  if (event !== undefined) logEventDefinition(context, event, definer);
  else logRoutineOrTrigger(context);
  const made: Omit<ProgramInfo, 'id'> = {
    ...common,
    definer,
    creator: statement.evaluation.session.currentUser(),
    body: definition.bodyText ?? '',
    comment: commentOf(definition),
    sqlMode: variable('sql_mode'),
    characterSetClient: variable('character_set_client'),
    collationConnection: variable('collation_connection'),
    createdAt: kind === 'trigger' ? Math.floor(seconds * 100) / 100 : Math.floor(seconds),
    alteredAt: Math.floor(seconds),
    routine: definition.kind === 'routine' ? routineInfo(definition, name, info.collation) : undefined,
    trigger,
    event,
  };
  await changeSchema(context, (schema) => {
    const { info: current } = writableDatabase(schema, context, database);
    const twin = findProgram(schema, database, kind, name);
    if (twin !== undefined) {
      if (node.ifNotExists && twin.trigger?.table !== trigger?.table) throw sqlErrors.trgOnAnotherTable(database, name);
      throwOrAddNote(node.ifNotExists, context, alreadyExistsError(kind, name));
      return;
    }
    const program: ProgramInfo = { ...made, id: schema.allocateId() };
    schema.putProgram(current, program);
    if (definition.kind === 'trigger') orderTriggers(schema, current, program, definition.order);
  });
}

function commentOf(definition: ast.ProgramDefinition): string {
  if (definition.kind === 'routine') return definition.characteristics.comment ?? '';
  return definition.kind === 'event' ? (definition.comment ?? '') : '';
}

/** Builds a routine's metadata. Throws if a function's return type is invalid. */
export function routineInfo(definition: ast.RoutineDefinition, name: string, collation: string): RoutineInfo {
  const { characteristics, returns, parameterText } = definition;
  const type = returns && declaredType(name, returns, { databaseCollation: collation });
  return {
    parameters: parameterText,
    returns: type === undefined ? '' : returnTypeText(type),
    isDeterministic: characteristics.deterministic === true,
    dataAccess: (characteristics.dataAccess?.toUpperCase() ?? 'CONTAINS SQL') as RoutineInfo['dataAccess'],
    security: characteristics.security === 'invoker' ? 'INVOKER' : 'DEFINER',
  };
}

/**
 * Rejects routines that are unsafe for statement-based logging. MySQL checks this for every binlog format. Throws 1418
 * or 1419.
 */
function checkBinlogSafety({ statement }: DdlContext, definition: ast.ProgramDefinition): void {
  const isOn = (name: string): boolean => [1, 'ON'].includes(statement.variable(name).value as number | string);
  if (!isOn('log_bin') || isOn('log_bin_trust_function_creators')) return;
  if (definition.kind === 'routine') {
    const { deterministic, dataAccess } = definition.characteristics;
    const isSafe = deterministic === true || dataAccess === 'no sql' || dataAccess === 'reads sql data';
    if (!isSafe) throw sqlErrors.binlogUnsafeRoutine();
  }
  if (!statement.access.hasGlobalPrivilege('SUPER')) throw sqlErrors.binlogCreateRoutineNeedSuper();
}

/* ------------------------------------------------------------------ triggers */

/** Throws 1146, 1361, 1435 and 1465. */
function resolveTriggerTable(context: DdlContext, { table }: ast.TriggerDefinition, database: string): TableInfo {
  const schema = table.schema?.name ?? database;
  const { name } = table.name;
  const { catalog } = context.environment;
  if (catalog.database(schema) === undefined && catalog.hasDatabase(schema)) throw sqlErrors.noTriggersOnSystemSchema();
  if (schema !== database) throw sqlErrors.trgInWrongSchema();
  const found = catalog.table(database, name);
  if (found === undefined) throw sqlErrors.noSuchTable(database, name);
  if (found.view !== undefined) throw sqlErrors.wrongObject(database, name, 'BASE TABLE');
  if (isTemporaryTable(found)) throw sqlErrors.trgOnViewOrTempTable(name);
  return found;
}

function triggerInfo({ time, event }: ast.TriggerDefinition, table: TableInfo | undefined): TriggerInfo {
  return {
    table: table === undefined ? 0 : stableTableId(table),
    time: time.toUpperCase() as TriggerInfo['time'],
    event: event.toUpperCase() as TriggerInfo['event'],
    order: 0,
  };
}

/** Inserts a new trigger into the firing order for its timing and event, and renumbers the others. Throws 3011. */
function orderTriggers(
  schema: SchemaEdit,
  database: DatabaseInfo,
  made: ProgramInfo,
  order: ast.TriggerDefinition['order'],
): void {
  const own = made.trigger;
  const others = schema
    .programs(database.name)
    .filter(
      ({ id, trigger }) =>
        id !== made.id && trigger?.table === own?.table && trigger?.time === own?.time && trigger?.event === own?.event,
    );
  others.sort((left, right) => (left.trigger?.order ?? 0) - (right.trigger?.order ?? 0));
  let at = others.length;
  if (order !== undefined) {
    const named = others.findIndex(({ name }) => name === order.trigger.name);
    if (named < 0) throw sqlErrors.referencedTrgDoesNotExist(order.trigger.name);
    at = order.kind === 'follows' ? named + 1 : named;
  }
  others.splice(at, 0, made);
  for (const [i, program] of others.entries()) {
    if (program.trigger === undefined || program.trigger.order === i + 1) continue;
    schema.putProgram(database, { ...program, trigger: { ...program.trigger, order: i + 1 } });
  }
}

/** Drops the triggers of a table that is being dropped. */
export function dropTriggersOf(schema: SchemaEdit, table: TableInfo): void {
  const database = schema.snapshot.databaseOf(table);
  if (database === undefined) return;
  for (const program of schema.programs(database.info.name)) {
    if (program.trigger?.table === stableTableId(table)) schema.dropProgram(database.info, program);
  }
}

/* ------------------------------------------------------------------ ALTER and DROP */

export async function alterProgram(context: DdlContext, node: ast.AlterProgram): Promise<void> {
  const { database, name } = qualify(context, node.name);
  const { changes, type: kind } = node;
  await runDdlSteps(context, checkBodyForReplicas(context, 'program'));
  await changeSchema(context, (schema) => {
    const { info } = writableDatabase(schema, context, database);
    const program = findProgram(schema, database, kind, name);
    if (program === undefined) throw programNotFoundError(kind, name, database);
    if ('kind' in changes) {
      alterEvent(context, schema, info, program, node, changes);
      return;
    }
    const { routine } = program;
    if (routine === undefined) return;
    schema.putProgram(info, {
      ...program,
      alteredAt: nowSeconds(context),
      comment: changes.comment ?? program.comment,
      routine: {
        ...routine,
        dataAccess: (changes.dataAccess?.toUpperCase() ?? routine.dataAccess) as RoutineInfo['dataAccess'],
        security: (changes.security?.toUpperCase() ?? routine.security) as RoutineInfo['security'],
      },
    });
  });
}

function alterEvent(
  context: DdlContext,
  schema: SchemaEdit,
  database: DatabaseInfo,
  program: ProgramInfo,
  node: ast.AlterProgram,
  changes: ast.EventDefinition,
): void {
  const { statement } = context;
  const event = eventInfo(context, changes, program.event);
  const currentUser = statement.evaluation.session.currentUser();
  const altered: ProgramInfo = {
    ...program,
    event,
    definer: definerOf(node.definer, currentUser),
    body: changes.bodyText ?? program.body,
    comment: changes.comment ?? program.comment,
    sqlMode: changes.bodyText === undefined ? program.sqlMode : String(statement.variable('sql_mode').value ?? ''),
    alteredAt: nowSeconds(context),
  };
  if (event !== undefined) logEventDefinition(context, event, altered.definer);
  if (changes.renameTo === undefined) {
    schema.putProgram(database, altered);
    return;
  }
  const to = qualify(context, changes.renameTo);
  const target = writableDatabase(schema, context, to.database).info;
  if (to.database === program.database && programKey('event', to.name) === programKey('event', program.name)) {
    throw sqlErrors.eventSameName();
  }
  if (findProgram(schema, to.database, 'event', to.name) !== undefined) throw sqlErrors.eventAlreadyExists(to.name);
  schema.dropProgram(database, program);
  schema.putProgram(target, { ...altered, name: to.name, databaseId: target.id, database: to.database });
}

export async function dropProgram(context: DdlContext, node: ast.DropProgram): Promise<void> {
  const { database, name } = qualify(context, node.name);
  const { type: kind } = node;
  await changeSchema(context, (schema) => {
    const isPlace = schema.snapshot.database(database) !== undefined;
    if (!isPlace && kind === 'trigger') throw sqlErrors.badDb(database);
    const program = isPlace ? findProgram(schema, database, kind, name) : undefined;
    if (program === undefined) {
      // A built-in program cannot be dropped, so this throws an access error.
      if (schema.snapshot.program(kind, database, name) !== undefined) writableDatabase(schema, context, database);
      throwOrAddNote(node.ifExists, context, programNotFoundError(kind, name, database));
      return;
    }
    // The table is known only after the trigger has been looked up.
    const table = triggerTable(schema.snapshot, program);
    if (table !== undefined) requirePrivilege(context, 'TRIGGER', program.database, table.name);
    schema.dropProgram(writableDatabase(schema, context, database).info, program);
  });
}

/** Returns the table of a trigger, and undefined for any other program. */
export function triggerTable(snapshot: CatalogSnapshot, { database, trigger }: ProgramInfo): TableInfo | undefined {
  const tables = snapshot.database(database)?.tables.values() ?? [];
  return trigger && [...tables].find((table) => stableTableId(table) === trigger.table);
}
