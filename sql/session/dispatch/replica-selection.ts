/** Limits the statements that one replica receives from the binlog to its entry in `binlog_replica_selections`. */

import { findCollation, SqlError, sqlErrors } from '../../../engine/index.ts';
import type { DumpRequest } from '../../statement/binary-log.ts';
import { filterStatementText } from '../replication/selection/selected-statement.ts';
import { parseReplicaSelections } from '../replication/selection/selection.ts';
import { clientCharsets, toUtf8 } from '../state/client-text.ts';
import { parseSqlMode, sqlModeFromNumber } from '../variables/sql-mode.ts';
import type { GlobalVariables } from '../variables/variable-store.ts';

/** A replica is known by its server UUID, or by its server id if it sends none. */
export function statementFilterOf(
  globals: GlobalVariables,
  replica: { readonly uuid: string; readonly serverId: number },
): DumpRequest['filterStatement'] {
  const selections = parseReplicaSelections(globals.text('binlog_replica_selections'));
  const selection = selections?.get(replica.uuid || String(replica.serverId));
  if (selection === undefined) return undefined;
  return ({ text, database, invoker, clientCollation, sqlMode }) => {
    const client = findCollation(clientCollation)?.charset ?? 'utf8mb4';
    const charset = clientCharsets(client, client).client;
    const origin = { database, invoker, sqlMode: parseSqlMode(sqlModeFromNumber(sqlMode)), protectsExcluded: true };
    const utf8 = charset === undefined ? text : toUtf8(text, charset, origin.sqlMode);
    try {
      const kept = filterStatementText(selection, utf8, origin);
      if (kept === utf8) return text;
      return kept === undefined || charset === undefined ? kept : Buffer.from(charset.encode(kept.toString()));
    } catch (error) {
      if (!(error instanceof SqlError)) throw error;
      throw sqlErrors.sourceFatalErrorReadingBinlog(
        `${error.message}. Make the change on the replica by hand, and skip the transaction there`,
      );
    }
  };
}
