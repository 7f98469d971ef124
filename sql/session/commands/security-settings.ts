/** Validates the global variables that control connections and roles: tls_version and mandatory_roles. */

import { type Datum, sqlErrors } from '../../../engine/index.ts';
import { isTlsVersionList } from '../../protocol/mysql/tls-versions.ts';
import { isSystemRole, parseRoleList, roleListText } from '../../schema/privilege/roles.ts';
import type { SessionWith } from '../state/session.ts';

/** Throws 1231 and 3880. */
export function checkSecuritySetting({ server }: SessionWith<'accounts'>, name: string, value: Datum): void {
  if (name === 'mandatory_roles') {
    const system = parseRoleList(String(value ?? '')).find((role) => isSystemRole(server.accounts, role));
    if (system !== undefined) throw sqlErrors.mandatorySystemRole(roleListText([system]));
  }
  if (name === 'tls_version' && (value === null || !isTlsVersionList(String(value)))) {
    throw sqlErrors.wrongValueForVariable(name, String(value ?? 'NULL'));
  }
}
