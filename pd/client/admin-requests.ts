/**
 * The requests of PD's administration API. Their types are derived from the schemas that validate them. Clients import
 * only the types, so that they do not load the validator.
 */

import { z } from 'zod';
import { reportIfBug } from '../../base/index.ts';
import { REGION_FAULTS } from '../health/region-faults.ts';
import { rejectPdRequest } from '../protocol/messages.ts';
import type { RuleGroupJson, RuleJson } from '../schedule/rules/rule-json.ts';

const MAX_LIST_ITEMS = 50_000;

const id = z.int().positive();
const text = z.string().max(1000);

/** The length is checked before the items are. */
function listOf<Item>(item: z.ZodType<Item>): z.ZodType<readonly Item[]> {
  return z.custom((value) => Array.isArray(value) && value.length <= MAX_LIST_ITEMS).pipe(z.array(item));
}

const ranges = listOf(z.object({ start: text, end: text }));

const SCHEDULING_OPERATOR_SCHEMA = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['transfer-leader', 'add-peer', 'remove-peer']), regionId: id, storeId: id }),
  z.object({ kind: z.literal('transfer-peer'), regionId: id, fromStoreId: id, storeId: id }),
  z.object({ kind: z.enum(['split-region', 'scatter-region']), regionId: id }),
  z.object({ kind: z.literal('merge-region'), regionId: id, targetRegionId: id }),
]);

/** Changes placement rules atomically. `rule-json.ts` validates the groups and rules. */
const RULE_CHANGE_SCHEMA = z.object({
  kind: z.literal('change-rules'),
  /** Each group replaces the group with the same id. */
  groups: listOf(z.custom<RuleGroupJson>()).optional(),
  /** Each rule replaces the rule with the same id. The other rules of its group are kept. */
  rules: listOf(z.custom<RuleJson>()).optional(),
  /** The rules to delete. An entry without `id` deletes a whole group. */
  dropped: listOf(z.object({ groupId: text, id: text.optional() })).optional(),
  /** True for a dry run, which only validates the change. */
  isTrial: z.boolean().optional(),
});

const ADMIN_REQUEST = z.discriminatedUnion('kind', [
  z.object({ kind: z.enum(['health', 'stores', 'operators', 'schedulers', 'settings', 'safe-points', 'hot-stores']) }),
  z.object({ kind: z.enum(['remove-store', 'keep-store', 'why-store']), storeId: id }),
  z.object({ kind: z.literal('regions'), limit: id, storeId: id.optional(), fault: z.enum(REGION_FAULTS).optional() }),
  z.object({ kind: z.enum(['region', 'why-region', 'cancel-operator']), regionId: id }),
  z.object({ kind: z.literal('add-operator'), operator: SCHEDULING_OPERATOR_SCHEMA }),
  // Lists the hot regions, the hottest first.
  z.object({ kind: z.literal('hot-regions'), flow: z.enum(['read', 'write']) }),
  z.object({ kind: z.literal('set'), name: text, value: text }),
  z.object({ kind: z.enum(['pause-scheduler', 'resume-scheduler']), name: text }),
  z.object({ kind: z.enum(['evict-leaders', 'allow-leaders']), storeId: id }),
  // Lists the groups whose id starts with `prefix`; '' lists all groups.
  z.object({ kind: z.literal('rules'), prefix: text }),
  RULE_CHANGE_SCHEMA,
  z.object({ kind: z.literal('placement-states'), ranges }),
  // Unsafe recovery: 'losses' reports what abandoning the stores would lose, and 'recover' abandons them. An empty list
  // selects the unreachable stores that regions need for a quorum.
  z.object({ kind: z.enum(['losses', 'recover']), storeIds: listOf(id) }),
  // Returns the running or the most recent unsafe recovery.
  z.object({ kind: z.literal('recovery') }),
  // Lists the nodes that hold columnar replicas, ordered by share number.
  z.object({ kind: z.literal('columnar-nodes') }),
  z.object({ kind: z.enum(['join-columnar-node', 'remove-columnar-node']), address: text }),
  // Notifies the clients that wait with 'await-notices' (`server/notice-board.ts`).
  z.object({ kind: z.literal('publish-notices'), topics: listOf(text) }),
  // A long poll for the topics published after the cursor of the previous response.
  z.object({ kind: z.literal('await-notices'), after: z.object({ boardId: text, sequence: z.int() }).optional() }),
  // Reports ranges of region keys whose data was dropped, so that their regions can be merged soon.
  z.object({ kind: z.literal('ranges-dropped'), ranges }),
  // Returns the active feature version, and the versions that the PD members and stores support.
  z.object({ kind: z.literal('features') }),
  // Activates a feature version permanently, unless a PD member or a store does not support it.
  z.object({ kind: z.literal('activate-features'), version: id }),
  // Raises the TSO to at least this wall-clock time. It is needed after importing data that has newer timestamps.
  z.object({ kind: z.literal('raise-timestamps'), toMs: id }),
]);

export type AdminOperator = Readonly<z.infer<typeof SCHEDULING_OPERATOR_SCHEMA>>;
export type RuleChangeRequest = Readonly<z.infer<typeof RULE_CHANGE_SCHEMA>>;
export type AdminRequest = Readonly<z.infer<typeof ADMIN_REQUEST>>;

/** Parses an administration request. Throws PdError 'invalid-value' if it is malformed or unknown to this version. */
export function parseAdminRequest(json: string): AdminRequest {
  try {
    return ADMIN_REQUEST.parse(JSON.parse(json));
  } catch (error) {
    reportIfBug(error);
    return rejectPdRequest('the administration request is malformed or not supported by this version of PD');
  }
}
