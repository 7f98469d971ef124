/** The names of all privileges by the level at which they can be granted, in the order in which MySQL lists them. */

/** Stands for all of a level. */
export const ALL = 'ALL PRIVILEGES';
export const GRANT_OPTION = 'GRANT OPTION';

export const GLOBAL_PRIVILEGES: readonly string[] = [
  'SELECT',
  'INSERT',
  'UPDATE',
  'DELETE',
  'CREATE',
  'DROP',
  'RELOAD',
  'SHUTDOWN',
  'PROCESS',
  'FILE',
  'REFERENCES',
  'INDEX',
  'ALTER',
  'SHOW DATABASES',
  'SUPER',
  'CREATE TEMPORARY TABLES',
  'LOCK TABLES',
  'EXECUTE',
  'REPLICATION SLAVE',
  'REPLICATION CLIENT',
  'CREATE VIEW',
  'SHOW VIEW',
  'CREATE ROUTINE',
  'ALTER ROUTINE',
  'CREATE USER',
  'EVENT',
  'TRIGGER',
  'CREATE TABLESPACE',
  'CREATE ROLE',
  'DROP ROLE',
];

const ONLY_GLOBAL: ReadonlySet<string> = new Set([
  'RELOAD',
  'SHUTDOWN',
  'PROCESS',
  'FILE',
  'SHOW DATABASES',
  'SUPER',
  'REPLICATION SLAVE',
  'REPLICATION CLIENT',
  'CREATE USER',
  'CREATE TABLESPACE',
  'CREATE ROLE',
  'DROP ROLE',
]);

export const DATABASE_PRIVILEGES: readonly string[] = GLOBAL_PRIVILEGES.filter((name) => !ONLY_GLOBAL.has(name));

const NOT_ON_TABLES: ReadonlySet<string> = new Set([
  'CREATE TEMPORARY TABLES',
  'LOCK TABLES',
  'EXECUTE',
  'CREATE ROUTINE',
  'ALTER ROUTINE',
  'EVENT',
]);

export const TABLE_PRIVILEGES: readonly string[] = DATABASE_PRIVILEGES.filter((name) => !NOT_ON_TABLES.has(name));

export const COLUMN_PRIVILEGES: readonly string[] = ['SELECT', 'INSERT', 'UPDATE', 'REFERENCES'];

/** The dynamic privileges of MySQL 8.0. */
const MYSQL_80_PRIVILEGES: readonly string[] = [
  'APPLICATION_PASSWORD_ADMIN',
  'AUDIT_ABORT_EXEMPT',
  'AUDIT_ADMIN',
  'AUTHENTICATION_POLICY_ADMIN',
  'BACKUP_ADMIN',
  'BINLOG_ADMIN',
  'BINLOG_ENCRYPTION_ADMIN',
  'CLONE_ADMIN',
  'CONNECTION_ADMIN',
  'ENCRYPTION_KEY_ADMIN',
  'FIREWALL_EXEMPT',
  'FLUSH_OPTIMIZER_COSTS',
  'FLUSH_STATUS',
  'FLUSH_TABLES',
  'FLUSH_USER_RESOURCES',
  'GROUP_REPLICATION_ADMIN',
  'GROUP_REPLICATION_STREAM',
  'INNODB_REDO_LOG_ARCHIVE',
  'INNODB_REDO_LOG_ENABLE',
  'PASSWORDLESS_USER_ADMIN',
  'PERSIST_RO_VARIABLES_ADMIN',
  'REPLICATION_APPLIER',
  'REPLICATION_SLAVE_ADMIN',
  'RESOURCE_GROUP_ADMIN',
  'RESOURCE_GROUP_USER',
  'ROLE_ADMIN',
  'SENSITIVE_VARIABLES_OBSERVER',
  'SERVICE_CONNECTION_ADMIN',
  'SESSION_VARIABLES_ADMIN',
  'SET_USER_ID',
  'SHOW_ROUTINE',
  'SYSTEM_USER',
  'SYSTEM_VARIABLES_ADMIN',
  'TABLE_ENCRYPTION_ADMIN',
  'TELEMETRY_LOG_ADMIN',
  'XA_RECOVER_ADMIN',
];

/**
 * The dynamic privileges that MySQL 8.4 added, each with the older one whose holders may grant it. An administrator's account that
 * predates them could otherwise never obtain them.
 */
export const MYSQL_84_PRIVILEGES: ReadonlyMap<string, string> = new Map([
  ['ALLOW_NONEXISTENT_DEFINER', 'SET_USER_ID'],
  ['FLUSH_PRIVILEGES', 'RELOAD'],
  ['OPTIMIZE_LOCAL_TABLE', 'SYSTEM_USER'],
  ['SET_ANY_DEFINER', 'SET_USER_ID'],
  ['TRANSACTION_GTID_TAG', 'BINLOG_ADMIN'],
]);

/** Together, these allow what SET_USER_ID allows. */
export const DEFINER_PRIVILEGES: readonly string[] = ['SET_ANY_DEFINER', 'ALLOW_NONEXISTENT_DEFINER'];

/** Dynamic privileges exist only on *.*, where ALL PRIVILEGES includes them. */
export const DYNAMIC_PRIVILEGES: readonly string[] = [...MYSQL_80_PRIVILEGES, ...MYSQL_84_PRIVILEGES.keys()].sort();

/** Returns the dynamic privileges by which ALL PRIVILEGES is spelled out. A server that announces 8.0 names only those that 8.0 accepts. */
export function listedDynamicPrivileges(version: string): readonly string[] {
  return version.startsWith('8.0.') ? MYSQL_80_PRIVILEGES : DYNAMIC_PRIVILEGES;
}

/**
 * Privileges of newer servers and optional plugins that appear in dumps. They can be granted, but nothing requires
 * them.
 */
const COMPATIBILITY_ONLY_PRIVILEGES: readonly string[] = [
  'CREATE_SPATIAL_REFERENCE_SYSTEM',
  'FIREWALL_ADMIN',
  'FIREWALL_USER',
  'MANAGE_DATA_MASKING_POLICY',
  'MASKING_DICTIONARIES_ADMIN',
  'NDB_STORED_USER',
  'SKIP_QUERY_REWRITE',
  'TP_CONNECTION_ADMIN',
  'VERSION_TOKEN_ADMIN',
];

export function isCompatibilityOnlyPrivilege(name: string): boolean {
  return COMPATIBILITY_ONLY_PRIVILEGES.includes(name);
}

/** The order of privileges in error messages. GRANT OPTION comes between FILE and REFERENCES, and is shown as GRANT. */
const ERROR_MESSAGE_ORDER: readonly string[] = GLOBAL_PRIVILEGES.flatMap((name) =>
  name === 'REFERENCES' ? [GRANT_OPTION, name] : [name],
);

/** Formats the command list of error 1142. */
export function deniedCommandText(privileges: readonly string[]): string {
  const sorted = ERROR_MESSAGE_ORDER.filter((name) => privileges.includes(name));
  return sorted.map((name) => (name === GRANT_OPTION ? 'GRANT' : name)).join(', ');
}

/** Returns the internal name for the grant option of one dynamic privilege. */
export function withGrantOption(name: string): string {
  return `${name} ${GRANT_OPTION}`;
}

const STATIC_PRIVILEGE_SET: ReadonlySet<string> = new Set(GLOBAL_PRIVILEGES);
const DYNAMIC_PRIVILEGE_SET: ReadonlySet<string> = new Set([...DYNAMIC_PRIVILEGES, ...COMPATIBILITY_ONLY_PRIVILEGES]);

export function isStaticPrivilege(name: string): boolean {
  return STATIC_PRIVILEGE_SET.has(name);
}

export function isDynamicPrivilege(name: string): boolean {
  return DYNAMIC_PRIVILEGE_SET.has(name);
}
