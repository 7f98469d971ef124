/**
 * The state machine of online schema changes (F1; Rae et al., VLDB 2013). Before each step, every gateway must have
 * loaded the latest schema and ended its transactions that write under an older one. At most two adjacent schema
 * versions are therefore in use. A new index passes through the delete-only state first, so no gateway inserts entries
 * while another is still unaware of the index.
 */

import type { SchemaState } from '../../../engine/index.ts';

/**
 * Returns the states that a job in `state` must still enter, each with a schema change of its own. An 'index' is then
 * backfilled in place. A 'copy' fills a shadow table from the original and from the change log that writers maintain.
 */
export function statesBeforeBackfill(kind: 'index' | 'copy', state: SchemaState): readonly SchemaState[] {
  if (state === 'public') throw new Error(`online DDL job has no next step in state ${state}`);
  // The change log needs no delete-only state: a writer that does not maintain it yet is harmless until the copy starts.
  if (state === 'none') return kind === 'index' ? ['delete-only', 'write-only'] : ['write-only'];
  // The backfill reports 'write-reorganization', which writers treat as 'write-only'.
  return state === 'delete-only' ? ['write-only'] : [];
}
