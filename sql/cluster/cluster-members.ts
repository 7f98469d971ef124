/**
 * The self-reported status of cluster processes, for information_schema.cluster_info and similar tables. The types use
 * TiDB's names: `tidb` is a SQL gateway and `tikv` is a store.
 */

export interface LoadMetric {
  /** 'cpu', 'memory' or 'process'. */
  readonly device: string;
  readonly deviceName: string;
  readonly name: string;
  readonly value: string;
}

export interface MemberReport {
  readonly type: 'tidb' | 'tikv' | 'tiflash' | 'pd' | 'binlog';
  /** The host:port that it serves on. */
  readonly instance: string;
  /** The host:port of its status server, or '' if unknown. */
  readonly statusAddress: string;
  readonly version: string;
  /** 0 if the process did not respond. */
  readonly startedAtMs: number;
  readonly config: Readonly<Record<string, string>>;
  readonly load: readonly LoadMetric[];
}

/** Collects the reports of the cluster's processes. */
export interface ClusterMembers {
  own(): MemberReport;
  /**
   * Returns the reports of all processes except gateways, which query each other directly. An unresponsive process gets
   * a partial report.
   */
  others(): Promise<readonly MemberReport[]>;
}
