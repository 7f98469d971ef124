/** Validates the global variables that control connections and roles: tls_version and mandatory_roles. */

import { type Datum, sqlErrors } from '../../engine/index.ts';
import { isSystemRole, parseRoleList, roleListText } from '../privilege/roles.ts';
import { isTlsVersionList } from '../server/tls-versions.ts';
import type { Session } from '../session/session.ts';

/** Throws 1231 and 3880. */
export function checkSecuritySetting({ server }: Session, name: string, value: Datum): void {
  if (name === 'mandatory_roles') {
    const system = parseRoleList(String(value ?? '')).find((role) => isSystemRole(server.accounts, role));
    if (system !== undefined) throw sqlErrors.mandatorySystemRole(roleListText([system]));
  }
  if (name === 'tls_version' && (value === null || !isTlsVersionList(String(value)))) {
    throw sqlErrors.wrongValueForVariable(name, String(value ?? 'NULL'));
  }
}
