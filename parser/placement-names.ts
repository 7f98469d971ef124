/** The names of the options of TiDB's placement policies. */

export const PLACEMENT_STRING_OPTIONS = [
  'PRIMARY_REGION',
  'REGIONS',
  'SCHEDULE',
  'CONSTRAINTS',
  'LEADER_CONSTRAINTS',
  'FOLLOWER_CONSTRAINTS',
  'LEARNER_CONSTRAINTS',
  'SURVIVAL_PREFERENCES',
] as const;
export const REPLICA_COUNT_OPTIONS = ['VOTERS', 'FOLLOWERS', 'LEARNERS'] as const;
