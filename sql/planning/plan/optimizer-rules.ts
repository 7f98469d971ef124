/** The names of the optimizer rules, which `shoal_disabled_optimizer_rules` accepts. */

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
  'late_joins',
] as const;

export type OptimizerRule = (typeof OPTIMIZER_RULES)[number];

/** The rules that rewrite a logical plan. The other one is part of building the physical plan. */
export type LogicalRule = Exclude<OptimizerRule, 'late_joins'>;
