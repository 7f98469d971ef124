/**
 * Recognizes the sessions of CDC tools. They combine the binlog with definitions and rows that they read through SQL, so
 * `shoal_cdc_mode` shows them both in the binlog's form.
 */

import type { ConnectionIdentity } from '../../protocol/mysql/session-port.ts';
import type { SessionAccess } from '../../schema/privilege/session-access.ts';
import type { SessionVariables } from '../variables/variable-store.ts';

/** These programs copy tables with the same kind of account, and their output may be loaded without its comments. */
const DUMP_PROGRAMS = /^(mysqldump|mysqlpump|mariadb-dump|mydumper|mysqlsh|shoal)$/;

/** Sets the initial mode of a session. An account that may create tables belongs to an application or an administrator. */
export function detectCdcSession(
  variables: SessionVariables,
  access: SessionAccess,
  { attributes }: ConnectionIdentity,
): void {
  const isConsumer =
    access.hasGlobalPrivilege('REPLICATION SLAVE') &&
    !access.holdsAnywhere('CREATE') &&
    !DUMP_PROGRAMS.test(attributes.get('program_name') ?? '');
  if (!isConsumer || variables.getByName('shoal_cdc_detection') !== 1) return;
  variables.setByName('shoal_cdc_mode', 1);
  variables.setByName('shoal_vector_format', 'AUTO');
}
