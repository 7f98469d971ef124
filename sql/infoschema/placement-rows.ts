/** The rows of information_schema.placement_policies, with TiDB's columns. */

import { newestPolicies } from '../schema/catalog/policy-store.ts';
import type { RowProviders, VirtualContext, VirtualRow } from './virtual-rows.ts';

async function policies({ server }: VirtualContext): Promise<VirtualRow[]> {
  return [...(await newestPolicies(server.storage)).values()].map(({ id, name, settings }) => ({
    POLICY_ID: id,
    CATALOG_NAME: 'def',
    POLICY_NAME: name,
    PRIMARY_REGION: settings.PRIMARY_REGION ?? '',
    REGIONS: settings.REGIONS ?? '',
    CONSTRAINTS: settings.CONSTRAINTS ?? '',
    LEADER_CONSTRAINTS: settings.LEADER_CONSTRAINTS ?? '',
    FOLLOWER_CONSTRAINTS: settings.FOLLOWER_CONSTRAINTS ?? '',
    LEARNER_CONSTRAINTS: settings.LEARNER_CONSTRAINTS ?? '',
    SCHEDULE: settings.SCHEDULE ?? '',
    FOLLOWERS: settings.FOLLOWERS ?? (settings.VOTERS === undefined ? 0 : settings.VOTERS - 1),
    LEARNERS: settings.LEARNERS ?? 0,
  }));
}

export const placementRows: RowProviders = { placement_policies: policies };
