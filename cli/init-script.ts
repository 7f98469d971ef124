/** `--init FILE`: runs a SQL script at the first start of a server. */

import { readFileSync } from 'node:fs';
import { ExpectedError, type Logger, messageOf, textFileBytes } from '../base/index.ts';
import { holdsSecret, splitScript, withoutForeignQuote } from '../parser/index.ts';
import { CapturingWriter, hasNoBackslashEscapes, type SqlLayer } from '../sql/index.ts';
import { hasInvalidText, NOT_UTF8_HINT, withSyntaxHint } from './shell/script-hints.ts';

/** Runs the script if the server has no databases yet. Rejects with ExpectedError if a statement fails. */
export async function runInitScript({ catalog, sessions }: SqlLayer, path: string, log: Logger): Promise<void> {
  const script = readInitScript(path);
  if (catalog.snapshot().databases.size > 0) return;
  const session = sessions.openInternal(0, {
    disconnect: () => undefined,
    tlsDetails: () => undefined,
    requestLocalFile: () => {
      throw new ExpectedError(`${path}: LOAD DATA LOCAL is not supported in an init script`);
    },
  });
  let hasWarned = false;
  try {
    for (const { sql, line } of splitScript(script, { noBackslashEscapes: () => hasNoBackslashEscapes(session) })) {
      if (!hasWarned && hasInvalidText(sql, String(session.protocolVariable('character_set_client')))) {
        hasWarned = true;
        log.warn(`${path}: line ${line}: ${NOT_UTF8_HINT}`);
      }
      try {
        await session.query(Buffer.from(sql), new CapturingWriter());
      } catch (error) {
        const text = Buffer.from(sql).toString();
        const message = withoutForeignQuote(messageOf(error), text);
        // The log must not get a secret, and messages quote values.
        const reason = withSyntaxHint(holdsSecret(text) ? message.replace(/'.*/s, '<secret>') : message);
        throw new ExpectedError(
          `${path}: the statement at line ${line} failed: ${reason}. Earlier statements took effect: undo them, or remove the data ` +
            'directory, before the next start',
        );
      }
    }
  } finally {
    await session.close();
  }
}

/** Throws ExpectedError if the file cannot be read. */
export function readInitScript(path: string): Buffer {
  try {
    return textFileBytes(readFileSync(path));
  } catch (error) {
    throw new ExpectedError(`--init ${path}: ${messageOf(error)}`);
  }
}
