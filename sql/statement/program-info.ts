/**
 * Definitions of stored programs, as they stand in the KV below their database. What a program means depends on the settings
 * of its creation, which are kept with it. Gateways that know of no programs pass these records over.
 */

export type ProgramKind = 'procedure' | 'function' | 'trigger' | 'event';

export interface ProgramInfo {
  readonly id: number;
  readonly databaseId: number;
  /** Its name, which never changes. */
  readonly database: string;
  readonly kind: ProgramKind;
  readonly name: string;
  /** user@host. */
  readonly definer: string;
  /** user@host of the account that created it. Earlier versions did not record that. */
  readonly creator?: string | undefined;
  readonly body: string;
  readonly comment: string;
  /** As @@sql_mode shows it. */
  readonly sqlMode: string;
  readonly characterSetClient: string;
  readonly collationConnection: string;
  readonly databaseCollation: string;
  /** Seconds since 1970; of triggers with hundredths. */
  readonly createdAt: number;
  readonly alteredAt: number;
  readonly routine?: RoutineInfo | undefined;
  readonly trigger?: TriggerInfo | undefined;
  readonly event?: EventInfo | undefined;
}

export interface RoutineInfo {
  /** Between the parentheses, as written. */
  readonly parameters: string;
  /** Of a function: as SHOW CREATE has it. */
  readonly returns: string;
  readonly isDeterministic: boolean;
  readonly dataAccess: 'CONTAINS SQL' | 'NO SQL' | 'READS SQL DATA' | 'MODIFIES SQL DATA';
  readonly security: 'DEFINER' | 'INVOKER';
}

export interface TriggerInfo {
  /** See `identityOf`: a table may be renamed or copied. */
  readonly table: number;
  readonly time: 'BEFORE' | 'AFTER';
  readonly event: 'INSERT' | 'UPDATE' | 'DELETE';
  /** Among those of the same time and event, from 1. */
  readonly order: number;
}

export interface EventInfo {
  /** Seconds since 1970: of an event that happens once. */
  readonly at?: number | undefined;
  readonly every?: { readonly amount: string; readonly unit: string } | undefined;
  readonly starts?: number | undefined;
  readonly ends?: number | undefined;
  readonly isPreserved: boolean;
  readonly status: 'ENABLED' | 'DISABLED' | 'REPLICA_SIDE_DISABLED';
  readonly timeZone: string;
  readonly originator: number;
  readonly lastExecuted?: number | undefined;
}

/** Names of triggers are told apart by case, those of others are not. */
export function programKey(kind: ProgramKind, name: string): string {
  return `${kind}:${kind === 'trigger' ? name : name.toLowerCase()}`;
}

export function encodeProgram(info: ProgramInfo): Buffer {
  return Buffer.from(JSON.stringify(info), 'utf8');
}

export function decodeProgram(value: Uint8Array): ProgramInfo {
  return JSON.parse(Buffer.from(value).toString('utf8')) as ProgramInfo;
}
