/**
 * The processes of a cluster as they tell of themselves, for information_schema.cluster_info and its like. Types are TiDB's
 * words, which its users ask for: `tidb` is a SQL gateway, `tikv` a store.
 */

export interface LoadFigure {
  /** cpu, memory, process */
  readonly device: string;
  readonly deviceName: string;
  readonly name: string;
  readonly value: string;
}

export interface MemberReport {
  readonly type: 'tidb' | 'tikv' | 'tiflash' | 'pd' | 'binlog';
  /** host:port where it serves. */
  readonly instance: string;
  /** host:port of its status port; '' when that is not known. */
  readonly statusAddress: string;
  readonly version: string;
  /** 0 when it did not answer. */
  readonly startedAtMs: number;
  readonly config: Readonly<Record<string, string>>;
  readonly load: readonly LoadFigure[];
}

/** How a server finds the others. */
export interface ClusterMembers {
  own(): MemberReport;
  /** All but the gateways, which find each other. One that does not answer is told of without what only it knows. */
  others(): Promise<readonly MemberReport[]>;
}
