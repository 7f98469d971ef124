/**
 * Which events the audit log has: audit_log_policy says of which sort, the lists of commands and accounts which of them, as in
 * Percona's server. Beside names of commands the lists take whole kinds: ddl, dcl, dml, select.
 */

import { userOf } from './logged-session.ts';

const DML: ReadonlySet<string> = new Set(['insert', 'update', 'delete', 'replace', 'load', 'truncate']);
const READS: ReadonlySet<string> = new Set(['select', 'do', 'checksum']);
const DDL = /^(create|alter|drop|rename)_|^truncate$/;
/** Who may do what, and what holds for everybody. */
const DCL =
  /^(grant|revoke|set_global|set_password|set_role|set_default|kill|shutdown|flush|purge|reset|restore|backup|binlog)|_(user|role|resource)$/;

const KINDS: Readonly<Record<string, (command: string) => boolean>> = {
  dml: (command) => DML.has(command),
  select: (command) => READS.has(command),
  ddl: (command) => DDL.test(command) && !DCL.test(command),
  dcl: (command) => DCL.test(command),
};

/** MySQL has one name for both. */
function isSet(word: string, command: string): boolean {
  return word === 'set_option' && command === 'set_global';
}

export interface AuditSettings {
  readonly policy: string;
  readonly includeCommands: string;
  readonly excludeCommands: string;
  readonly includeAccounts: string;
  readonly excludeAccounts: string;
}

export class AuditFilter {
  readonly hasLogins: boolean;
  readonly hasStatements: boolean;
  readonly #settings: AuditSettings;
  /** What was found of a command; there are some hundred. */
  readonly #commands = new Map<string, boolean>();
  readonly #includedAccounts: ReadonlySet<string>;
  readonly #excludedAccounts: ReadonlySet<string>;

  constructor(settings: AuditSettings) {
    const { policy, includeAccounts, excludeAccounts } = settings;
    this.#settings = settings;
    this.hasLogins = policy === 'ALL' || policy === 'LOGINS';
    this.hasStatements = policy === 'ALL' || policy === 'QUERIES';
    this.#includedAccounts = new Set(wordsOf(includeAccounts));
    this.#excludedAccounts = new Set(wordsOf(excludeAccounts));
  }

  /** SET is a matter of its session unless it is global. */
  hasCommand(name: string, isGlobal: boolean): boolean {
    return this.#has(name === 'set_option' && isGlobal ? 'set_global' : name);
  }

  #has(command: string): boolean {
    const known = this.#commands.get(command);
    if (known !== undefined) return known;
    const { includeCommands, excludeCommands } = this.#settings;
    const isNamed = (list: string): boolean =>
      wordsOf(list).some((word) => word === command || KINDS[word]?.(command) === true || isSet(word, command));
    const has = (includeCommands === '' || isNamed(includeCommands)) && !isNamed(excludeCommands);
    this.#commands.set(command, has);
    return has;
  }

  /** By user@host, or by the user alone. */
  hasAccount(account: string): boolean {
    const isNamed = (names: ReadonlySet<string>): boolean =>
      names.has(account.toLowerCase()) || names.has(userOf(account).toLowerCase());
    return (this.#includedAccounts.size === 0 || isNamed(this.#includedAccounts)) && !isNamed(this.#excludedAccounts);
  }
}

/** Quotes around names of accounts are passed over. */
function wordsOf(list: string): readonly string[] {
  const words = list.toLowerCase().replace(/['"`\s]/g, '');
  return words === '' ? [] : words.split(',');
}
