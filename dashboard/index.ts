/** What every process needs to report to a dashboard. The routes are in `server/index.ts`, which is loaded lazily. */

export { gatewayTopics, type Topics } from './reports/gateway-topics.ts';
export { HeatHistory } from './reports/heat-history.ts';
export { LastKnown, type Refreshed } from './reports/last-known.ts';
export { memberProblems } from './reports/member-problems.ts';
export { PdObserver } from './reports/pd-health.ts';
export {
  FAULTS,
  GAUGES,
  type GaugeName,
  HISTORY_MS,
  type MetricReport,
  SAMPLE_INTERVAL_MS,
  type Sample,
  sum,
} from './reports/samples.ts';
