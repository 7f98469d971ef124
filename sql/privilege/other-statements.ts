/** Recognizes ALTER INSTANCE RELOAD TLS, the only statement of kind 'other' that is not refused. */

import type { OtherStatement } from '../../parser/index.ts';

const RELOAD_TLS = /^ALTER\s+INSTANCE\s+RELOAD\s+TLS(\s+NO\s+ROLLBACK\s+ON\s+ERROR)?\s*$/i;

/** MySQL needs it after SET GLOBAL tls_version, so scripts send it. */
export function reloadsTls({ text }: OtherStatement): boolean {
  return RELOAD_TLS.test(text);
}
