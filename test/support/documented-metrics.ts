/** Compares what a running process exports with the table that docs/reference/metrics.md is generated from. */

import assert from 'node:assert/strict';
import type { ServerCommand } from '../../cli/config.ts';
import { METRICS } from '../../cli/status/metric-definitions.ts';

/** `scraped` is the body of `/metrics` from a process with the default configuration. */
export function assertDocumentedMetrics(command: ServerCommand, scraped: string): void {
  const exported = [...scraped.matchAll(/^# TYPE (shoal_(?!process_|nodejs_)\w+ \w+)$/gm)].map(([, line]) => line);
  const documented = Object.entries(METRICS)
    .filter(([, { commands }]) => commands.includes(command))
    .map(([name, { type }]) => `${name} ${type}`);
  assert.deepEqual(exported.toSorted(), documented.toSorted(), `the metrics of shoal ${command}`);
}
