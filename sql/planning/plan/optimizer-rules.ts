/** The names of the logical optimizer rules, which `shoal_disabled_optimizer_rules` accepts. */

export const OPTIMIZER_RULES = [
  'late_subqueries',
  'inline_shared_ctes',
  'unnest_scalar_subqueries',
  'inline_ctes',
  'decorrelate',
  'predicate_pushdown',
  'join_reorder',
  'shared_cte_filters',
  'eager_aggregation',
  'column_pruning',
  'loose_index_scan',
  'subquery_lookups',
  'table_lookups',
  'early_evaluation',
] as const;

export type OptimizerRule = (typeof OPTIMIZER_RULES)[number];
