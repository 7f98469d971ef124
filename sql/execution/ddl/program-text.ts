/** Formats stored programs for SHOW CREATE and for the binlog. */

import { DateTime, type FieldType, MICROS_PER_SECOND, type TimeZone } from '../../../engine/index.ts';
import {
  type CreateProgram,
  quoteAccount,
  quoteAnsiIdentifier,
  quoteIdentifier,
  quoteQualified,
  quoteShowCreateString,
} from '../../../parser/index.ts';
import type { EventInfo, ProgramInfo, RoutineInfo } from '../../statement/program-info.ts';
import { typeText } from './show-create.ts';

/** Returns the identifier quoting for the program's sql_mode, under which the text will be parsed. */
function quotingOf({ sqlMode }: ProgramInfo): typeof quoteIdentifier {
  return sqlMode.split(',').includes('ANSI_QUOTES') ? quoteAnsiIdentifier : quoteIdentifier;
}

/** Formats a function's return type for display and for later parsing. */
export function returnTypeText(type: FieldType): string {
  const isText = type.class === 'string' || type.class === 'enum' || type.class === 'set';
  if (!isText) return typeText(type);
  const { name, defaultCollation } = type.charset;
  const collate = type.collation.name === defaultCollation ? '' : ` COLLATE ${type.collation.name}`;
  return `${typeText(type)} CHARSET ${name}${collate}`;
}

/** `table` is the name of a trigger's table. */
export function showCreateProgram(program: ProgramInfo, table: string | undefined, zone: TimeZone): string {
  const { kind, name, definer, body, comment, routine, trigger, event } = program;
  const quote = quotingOf(program);
  const head = `CREATE DEFINER=${quoteAccount(definer, quote)} ${kind.toUpperCase()} ${quote(name)}`;
  if (trigger !== undefined) {
    return `${head} ${trigger.time} ${trigger.event} ON ${quote(table ?? '')} FOR EACH ROW ${body}`;
  }
  if (event !== undefined) {
    const note = comment === '' ? '' : ` COMMENT ${quoteShowCreateString(comment)}`;
    return `${head} ON SCHEDULE ${scheduleText(event, zone)}${note} DO ${body}`;
  }
  if (routine === undefined) return head;
  return head + routineText(routine, comment, body);
}

/** Formats the part of a routine definition that follows its name. */
function routineText(routine: RoutineInfo, comment: string, body: string): string {
  const { parameters, returns, isDeterministic, dataAccess, security } = routine;
  const lines = [
    ...(dataAccess === 'CONTAINS SQL' ? [] : [dataAccess]),
    ...(isDeterministic ? ['DETERMINISTIC'] : []),
    ...(security === 'INVOKER' ? ['SQL SECURITY INVOKER'] : []),
    ...(comment === '' ? [] : [`COMMENT ${quoteShowCreateString(comment)}`]),
  ];
  const answer = returns === '' ? '' : ` RETURNS ${returns}`;
  return `(${parameters})${answer}\n${lines.map((line) => `    ${line}\n`).join('')}${body}`;
}

function scheduleText({ at, every, starts, ends, isPreserved, status }: EventInfo, zone: TimeZone): string {
  const time = (seconds: number): string => `'${localTimeText(seconds, zone)}'`;
  const states = { ENABLED: 'ENABLE', DISABLED: 'DISABLE', REPLICA_SIDE_DISABLED: 'DISABLE ON SLAVE' } as const;
  const completion = `ON COMPLETION ${isPreserved ? '' : 'NOT '}PRESERVE ${states[status]}`;
  if (every === undefined) return `AT ${time(at ?? 0)} ${completion}`;
  const amount = /\D/.test(every.amount) ? `'${every.amount}'` : every.amount;
  const start = starts === undefined ? '' : ` STARTS ${time(starts)}`;
  const end = ends === undefined ? '' : ` ENDS ${time(ends)}`;
  return `EVERY ${amount} ${every.unit}${start}${end} ${completion}`;
}

export function localTimeText(seconds: number, zone: TimeZone): string {
  const micros = seconds * MICROS_PER_SECOND;
  const local = DateTime.fromEpochMicros(micros + zone.offsetSecondsAt(micros) * MICROS_PER_SECOND);
  return local === undefined ? '' : String(local);
}

const ACCOUNT_PART_PATTERN = '(?:\'[^\']*\'|"[^"]*"|`[^`]*`|[^\\s@\'"`]+)';
const CREATE_TRIGGER_OR_EVENT = new RegExp(
  `^\\s*create\\s+(?:definer\\s*=\\s*${ACCOUNT_PART_PATTERN}(?:\\s*@\\s*${ACCOUNT_PART_PATTERN})?\\s+)?((?:trigger|event)\\s[\\s\\S]*)$`,
  'i',
);

/**
 * Returns the CREATE statement for the binlog. As in MySQL it has an explicit definer. Triggers and events are logged
 * as written, and routines in SHOW CREATE form.
 */
export function loggedDefinition(node: CreateProgram, definer: string, text: string, routine?: RoutineInfo): string {
  const { type, ifNotExists, name, body, definition } = node;
  const head = `CREATE DEFINER=${quoteAccount(definer)} `;
  const written = CREATE_TRIGGER_OR_EVENT.exec(text)?.[1];
  if (written !== undefined) return head + written;
  const fullName = quoteQualified(name.schema?.name, name.name.name);
  const start = `${head}${type.toUpperCase()} ${ifNotExists ? 'IF NOT EXISTS ' : ''}${fullName}`;
  if (routine === undefined || definition.kind !== 'routine')
    return `${start}${body.startsWith('(') ? '' : ' '}${body}`;
  const comment = definition.characteristics.comment ?? '';
  return start + routineText(routine, comment, definition.bodyText ?? '');
}
