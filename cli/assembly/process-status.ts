/** The status port of a process, which shows the reports of all its roles. */

import { type Address, Metrics, type ResourceStack } from '../../base/index.ts';
import type { ReportProviders } from '../../dashboard/index.ts';
import type { Config } from '../config.ts';
import { type StatusServer, type StatusSource, startStatusServer } from '../status/status-server.ts';

export interface RoleReport extends Pick<StatusSource, 'role' | 'status' | 'health' | 'isPreferred'> {
  exportMetricsTo(metrics: Metrics): void;
  /** The dashboard topics and the sections of the configuration that the SQL layer reports for the role. */
  readonly topics?: ReportProviders;
  readonly tables?: readonly (keyof Config)[];
}

/** What a process reports while it waits for its cluster. */
export interface StartingProcess extends Pick<StatusSource, 'role' | 'status'> {
  /** Returns sentences that say what the process is waiting for. */
  obstacle(): Promise<string>;
}

export const WAITING_FOR_CLUSTER = 'The server is waiting for the cluster; its log says why.';

export function reportOf({ metrics, ...source }: StatusSource): RoleReport {
  return { ...source, exportMetricsTo: (all) => all.include(metrics) };
}

export class ProcessStatus {
  /** They are part of the response of `/health`. */
  warnings: readonly string[] = [];
  readonly #address: Address;
  readonly #reports: RoleReport[] = [];
  #processMetrics: Metrics | undefined;
  #server: StatusServer | undefined;
  #starting: StartingProcess | undefined;

  constructor(address: Address) {
    this.#address = address;
  }

  /** The reports in the order of their roles. */
  get reports(): readonly RoleReport[] {
    return this.#reports;
  }

  add(report: RoleReport): void {
    this.#reports.push(report);
    if (this.#starting !== undefined) this.#server?.setSource(this.#startingSource(this.#starting));
  }

  /** Adds the metrics of the process and of its roles. Of two metrics with one name, that of the later role counts. */
  exportMetricsTo(metrics: Metrics): void {
    if (this.#processMetrics === undefined) {
      this.#processMetrics = new Metrics();
      this.#processMetrics.collectProcessMetrics();
    }
    metrics.include(this.#processMetrics);
    for (const report of this.#reports.toReversed()) report.exportMetricsTo(metrics);
  }

  /** Returns the roles' fields of `/status`. */
  fields(): Readonly<Record<string, unknown>> {
    return Object.fromEntries(this.#reports.flatMap((report) => Object.entries(report.status())));
  }

  /** Rejects if a role cannot serve. */
  async checkHealth(): Promise<void> {
    for (const report of this.#reports.toReversed()) await report.health();
  }

  /** Opens the port before the process can serve, unless it is open. Rejects if it is in use. */
  async openEarly(starting: StartingProcess, opened: ResourceStack): Promise<void> {
    if (this.#server !== undefined) return;
    this.#server = opened.add(await startStatusServer(this.#address, this.#startingSource(starting)));
    this.#starting = starting;
  }

  /** Serves `source` from now on. The port closes before the rest of `opened`. Rejects if it is in use. */
  async serve(given: StatusSource, opened: ResourceStack): Promise<StatusServer> {
    const source = { ...given, warnings: this.warnings };
    this.#starting = undefined;
    this.#server?.setSource(source);
    this.#server ??= await startStatusServer(this.#address, source);
    return opened.add(this.#server);
  }

  #startingSource({ role, obstacle, status }: StartingProcess): StatusSource {
    const metrics = new Metrics();
    this.exportMetricsTo(metrics);
    return {
      role,
      metrics,
      isStarting: true,
      status: () => ({ isStarting: true, ...status() }),
      health: async () => {
        throw new Error(await obstacle());
      },
      isPreferred: () => false,
    };
  }
}
