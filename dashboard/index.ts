/** What every process needs to report to a dashboard. The routes are in `server/index.ts`, which is loaded lazily. */

export { gatewayReportProviders, type ReportProviders, threadReportProviders } from './reports/gateway-topics.ts';
export { HeatHistory } from './reports/heat-history.ts';
export { LastKnownValue, type RefreshResult } from './reports/last-known.ts';
export { memberProblems } from './reports/member-problems.ts';
export { groupByNode, NO_PD_LEADER, nodeAddressOf, nodesDownProblem } from './reports/nodes.ts';
export { PdObserver } from './reports/pd-health.ts';
export {
  type GaugeName,
  HISTORY_RETENTION_MS,
  type MetricReport,
  REGION_FAULT_LABELS,
  SAMPLE_INTERVAL_MS,
  SAMPLED_GAUGES,
  type Sample,
} from './reports/samples.ts';
