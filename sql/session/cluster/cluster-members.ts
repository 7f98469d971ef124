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
  /** True if the process could not be reached. */
  readonly isDown?: boolean | undefined;
  /** Set for the members of TiKV's PD. Shoal's members report it in their metrics. */
  readonly isLeader?: boolean | undefined;
  /** The response to a `DetailRequest`, as plain JSON. Absent if the process does not know the topic. */
  readonly details?: unknown;
}

/** Asks for more than the basic report. The layer above defines the topics. Earlier versions ignore the request. */
export interface DetailRequest {
  readonly topic: string;
  /** Limits a history to the entries after this Unix time. */
  readonly sinceMs: number;
  /** Plain JSON whose meaning depends on the topic. Only gateways receive it. */
  readonly argument?: unknown;
}

/** Collects the reports of the cluster's processes. */
export interface ClusterMembers {
  own(request?: DetailRequest): Promise<MemberReport>;
  /**
   * Returns the reports of all processes except gateways, which query each other directly. An unresponsive process gets
   * a partial report.
   */
  others(request?: DetailRequest): Promise<readonly MemberReport[]>;
}
