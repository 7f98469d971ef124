/**
 * Filters audit log events, as in Percona Server. audit_log_policy selects logins or statements, and include and
 * exclude lists select commands and accounts. The command lists also accept the classes ddl, dcl, dml and select.
 */

import { userOf } from './logged-session.ts';

const DML: ReadonlySet<string> = new Set(['insert', 'update', 'delete', 'replace', 'load', 'truncate']);
const READS: ReadonlySet<string> = new Set(['select', 'do', 'checksum']);
const DDL = /^(create|alter|drop|rename)_|^truncate$/;
/** Commands that manage privileges or server-wide state. */
const DCL =
  /^(grant|revoke|set_global|set_password|set_role|set_default|kill|shutdown|flush|purge|reset|restore|backup|binlog)|_(user|role|resource)$/;

const COMMAND_CLASS_MATCHERS: Readonly<Record<string, (command: string) => boolean>> = {
  dml: (command) => DML.has(command),
  select: (command) => READS.has(command),
  ddl: (command) => DDL.test(command) && !DCL.test(command),
  dcl: (command) => DCL.test(command),
};

/** MySQL uses the name `set_option` for SET GLOBAL too. */
function isSetCommand(word: string, command: string): boolean {
  return word === 'set_option' && command === 'set_global';
}

export const AUDIT_SETTINGS = [
  'audit_log_policy',
  'audit_log_include_commands',
  'audit_log_exclude_commands',
  'audit_log_include_accounts',
  'audit_log_exclude_accounts',
] as const;

export type AuditSettings = Readonly<Record<(typeof AUDIT_SETTINGS)[number], string>>;

export class AuditFilter {
  readonly hasLogins: boolean;
  readonly hasStatements: boolean;
  readonly #settings: AuditSettings;
  /** Caches the decision per command. There are a few hundred commands. */
  readonly #isAuditedByCommand = new Map<string, boolean>();
  readonly #includedAccounts: ReadonlySet<string>;
  readonly #excludedAccounts: ReadonlySet<string>;

  constructor(settings: AuditSettings) {
    const policy = settings.audit_log_policy;
    this.#settings = settings;
    this.hasLogins = policy === 'ALL' || policy === 'LOGINS';
    this.hasStatements = policy === 'ALL' || policy === 'QUERIES';
    this.#includedAccounts = new Set(wordsOf(settings.audit_log_include_accounts));
    this.#excludedAccounts = new Set(wordsOf(settings.audit_log_exclude_accounts));
  }

  /** Returns whether a command is audited. SET GLOBAL is treated as the separate command `set_global`. */
  auditsCommand(name: string, isGlobal: boolean): boolean {
    const command = name === 'set_option' && isGlobal ? 'set_global' : name;
    const known = this.#isAuditedByCommand.get(command);
    if (known !== undefined) return known;
    const { audit_log_include_commands: includeCommands, audit_log_exclude_commands: excludeCommands } = this.#settings;
    const isNamed = (list: string): boolean =>
      wordsOf(list).some(
        (word) => word === command || COMMAND_CLASS_MATCHERS[word]?.(command) === true || isSetCommand(word, command),
      );
    const has = (includeCommands === '' || isNamed(includeCommands)) && !isNamed(excludeCommands);
    this.#isAuditedByCommand.set(command, has);
    return has;
  }

  /** Returns whether an account is audited. The lists may contain user@host or only the user. */
  auditsAccount(account: string): boolean {
    const isNamed = (names: ReadonlySet<string>): boolean =>
      names.has(account.toLowerCase()) || names.has(userOf(account).toLowerCase());
    return (this.#includedAccounts.size === 0 || isNamed(this.#includedAccounts)) && !isNamed(this.#excludedAccounts);
  }
}

/** Splits a list, ignoring quotes and whitespace. */
function wordsOf(list: string): readonly string[] {
  const words = list.toLowerCase().replace(/['"`\s]/g, '');
  return words === '' ? [] : words.split(',');
}
