/** Validates the global variables that control connections and roles: tls_version, ssl_crl and mandatory_roles. */

import { isBug, messageOf } from '../../../base/index.ts';
import { type Datum, sqlErrors } from '../../../engine/index.ts';
import { isTlsVersionList } from '../../protocol/mysql/tls-versions.ts';
import { isSystemRole, parseRoleList, roleListText } from '../../schema/privilege/roles.ts';
import type { SessionWith } from '../state/session.ts';

/** Throws 1231, 1235, 3880 and 3888. */
export async function checkSecuritySetting(
  { server }: SessionWith<'accounts' | 'clientTls'>,
  name: string,
  value: Datum,
): Promise<void> {
  if ((name === 'ssl_crl' || name === 'ssl_crlpath') && (value ?? '') !== '') {
    if (server.clientTls === undefined)
      throw sqlErrors.notHonored(name, 'an embedded database checks no client certificates');
    await server.clientTls.checkRevocationLists(name, String(value)).catch((cause: unknown) => {
      throw isBug(cause) ? cause : sqlErrors.daSslLibraryError(messageOf(cause));
    });
  }
  if (name === 'mandatory_roles') {
    const system = parseRoleList(String(value ?? '')).find((role) => isSystemRole(server.accounts, role));
    if (system !== undefined) throw sqlErrors.mandatorySystemRole(roleListText([system]));
  }
  if (name === 'tls_version' && (value === null || !isTlsVersionList(String(value)))) {
    throw sqlErrors.wrongValueForVariable(name, String(value ?? 'NULL'));
  }
}
