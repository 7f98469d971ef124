/**
 * Recognizes ALTER INSTANCE RELOAD TLS. The parser gives it the catch-all kind 'other', and all other statements of
 * that kind are rejected as unsupported.
 */

import type { UnparsedStatement } from '../../../parser/index.ts';

const RELOAD_TLS = /^ALTER\s+INSTANCE\s+RELOAD\s+TLS(\s+NO\s+ROLLBACK\s+ON\s+ERROR)?\s*$/i;

export function reloadsTls({ text }: UnparsedStatement): boolean {
  return RELOAD_TLS.test(text);
}
