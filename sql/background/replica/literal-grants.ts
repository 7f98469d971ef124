/** Keeps the database grants of a source with partial_revokes from becoming patterns on a replica without it. */

import { DdlTextEditor, type ParserMode, quoteIdentifier } from '../../../parser/index.ts';
import type { Accounts } from '../../schema/privilege/account-store.ts';
import { patternOfDatabase } from '../../schema/privilege/granted.ts';

/** Escapes the database in a GRANT, and in a REVOKE of a grant that was escaped. Other statements are returned as they are. */
export function withEscapedDatabase(
  text: Buffer,
  {
    database,
    sqlMode,
    accounts,
  }: { readonly database: string; readonly sqlMode: ParserMode; readonly accounts: Accounts },
): Buffer {
  const editor = new DdlTextEditor(text.toString(), sqlMode);
  const { statement } = editor;
  if ((statement.kind !== 'grant' && statement.kind !== 'revoke') || statement.on?.name !== '*') return text;
  const name = statement.on.schema ?? database;
  const pattern = patternOfDatabase(name);
  if (pattern === name) return text;
  // A grant that came from a dump may not be escaped.
  const isEscaped =
    statement.kind === 'grant' ||
    statement.from.some(
      (from) =>
        from.kind === 'account' && accounts.get(from.user, from.host)?.grants.some(({ schema }) => schema === pattern),
    );
  if (!isEscaped) return text;
  editor.replace('granted-object', `${quoteIdentifier(pattern)}.*`);
  return Buffer.from(editor.toString());
}
