/**
 * The definitions of stored programs, as stored in the KV store under their database. A program's meaning depends on
 * the session settings at its creation, which are stored with it. Gateways without support for stored programs skip
 * these records.
 */

export type ProgramKind = 'procedure' | 'function' | 'trigger' | 'event';

export interface ProgramInfo {
  readonly id: number;
  readonly databaseId: number;
  /** The database's name, which never changes. */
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
  /** Unix time in seconds. For triggers, it includes hundredths. */
  readonly createdAt: number;
  readonly alteredAt: number;
  readonly routine?: RoutineInfo | undefined;
  readonly trigger?: TriggerInfo | undefined;
  readonly event?: EventInfo | undefined;
}

export interface RoutineInfo {
  /** The parameter list between the parentheses, as written. */
  readonly parameters: string;
  /** A function's return type, as SHOW CREATE prints it. */
  readonly returns: string;
  readonly isDeterministic: boolean;
  readonly dataAccess: 'CONTAINS SQL' | 'NO SQL' | 'READS SQL DATA' | 'MODIFIES SQL DATA';
  readonly security: 'DEFINER' | 'INVOKER';
}

export interface TriggerInfo {
  /** The table's identity (see `stableTableId`), which survives renames and copying ALTERs. */
  readonly table: number;
  readonly time: 'BEFORE' | 'AFTER';
  readonly event: 'INSERT' | 'UPDATE' | 'DELETE';
  /** The position among triggers with the same timing and event, starting at 1. */
  readonly order: number;
}

export interface EventInfo {
  /** The time of a one-time event, as Unix time in seconds. */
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

/** Trigger names are case-sensitive, and other program names are not. */
export function programKey(kind: ProgramKind, name: string): string {
  return `${kind}:${kind === 'trigger' ? name : name.toLowerCase()}`;
}
