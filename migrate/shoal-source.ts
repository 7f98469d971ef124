/** What a migration does in addition when its source is another Shoal, as in a move to TiKV. */

import { CHANNEL } from './channel.ts';
import type { Connection } from './connection.ts';
import { ERRNO, ignoreErrnos } from './errors.ts';
import type { Migration } from './migration.ts';

const MAX_LISTED_OBJECTS = 20;

/** The objects that exist only in Shoal and that no definition includes, with a query for the name of each. */
const UNCOPIED_OBJECT_KINDS: Readonly<Record<string, string>> = {
  'columnar replicas':
    "SELECT CONCAT(TABLE_SCHEMA, '.', TABLE_NAME) FROM information_schema.TIFLASH_REPLICA ORDER BY 1",
  'resource groups': 'SELECT RESOURCE_GROUP_NAME FROM information_schema.RESOURCE_GROUPS ORDER BY 1',
  'plan bindings': 'SHOW GLOBAL BINDINGS',
  'persisted variables': 'SELECT VARIABLE_NAME FROM performance_schema.persisted_variables ORDER BY 1',
};

/** Warns about the objects that the source has and the target lacks, and that the migration will not copy. */
export async function warnAboutShoalObjects({ source, target, progress }: Migration): Promise<void> {
  for (const [kind, query] of Object.entries(UNCOPIED_OBJECT_KINDS)) {
    // An earlier version may lack the feature, and the account may lack the privilege.
    const theirs = await ignoreErrnos(source.rows(query), ERRNO.accessDenied, ERRNO.syntax, ERRNO.noSuchTable);
    const ours = new Set((await target.rows(query)).map(([name]) => name));
    const names = theirs?.map(([name]) => name).filter((name) => !ours.has(name));
    if (names === undefined) progress.warn(`${kind} are not copied, and those of the source cannot be listed`);
    else if (names.length > 0) {
      const more = names.length > MAX_LISTED_OBJECTS ? ` and ${names.length - MAX_LISTED_OBJECTS} more` : '';
      progress.warn(
        `${kind} are not copied; repeat them on the target: ${names.slice(0, MAX_LISTED_OBJECTS).join(', ')}${more}`,
      );
    }
  }
}

/**
 * Keeps the target from expiring the copied rows of TTL tables, whose deletes will arrive by replication. A server with a
 * channel expires no rows, so the channel is created before the copy. It is not started.
 */
export async function pauseRowExpiry(target: Connection): Promise<void> {
  await target.run(`CHANGE REPLICATION SOURCE TO SOURCE_CONNECT_RETRY = 5 FOR CHANNEL '${CHANNEL}'`);
}
