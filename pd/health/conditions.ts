/**
 * The health model: every condition that makes a cluster unhealthy, with its severity and its remedy. The dashboard,
 * `shoal ctl health`, the metric `shoal_health_problems` and the alerts all use these conditions.
 */

/** 'unavailable' means that some or all statements fail. 'degraded' means that redundancy or a service is lost. */
export type Severity = 'unavailable' | 'degraded';

/** Causes come before their symptoms, because problems are shown in this order. */
export const CONDITIONS = {
  'majority-down': {
    severity: 'unavailable',
    remedy:
      'Start enough of them for a majority, or repair the network, which loses no data. If they are permanently lost, stop a surviving node and run `shoal recover` on it.',
  },
  'pd-unavailable': {
    severity: 'unavailable',
    remedy:
      'Start a majority of the PD members, and check the network and the TLS flags. If their data is lost, rebuild PD with `shoal pd --recover-from`.',
  },
  'pd-wrong-cluster': {
    severity: 'unavailable',
    remedy:
      'Start PD on its own data directory. If that is lost, rebuild PD in an empty directory with `shoal pd --recover-from`. A new cluster only needs its first store.',
  },
  'quorum-lost': {
    severity: 'unavailable',
    remedy:
      'Bring the missing stores back, which loses no data. If they are permanently lost, run `shoal ctl recover`.',
  },
  'node-down': {
    severity: 'degraded',
    remedy:
      'Restart the node, or repair its network. If it does not start, its log says why. If its disk is lost, start it at its old address with a token, `--join` and an empty directory. If its machine is lost, add another node and run `shoal ctl node remove`.',
  },
  'store-failed': {
    severity: 'degraded',
    remedy:
      'Read its log. Repair the disk and restart it. If its data is damaged or an old copy, restart it with an empty directory; a single server needs a backup instead.',
  },
  'store-down': {
    severity: 'degraded',
    remedy:
      'Restart it, or repair its network. If it does not start, its log says why. PD rebuilds its replicas on other stores after `max-store-down-time`.',
  },
  'replica-diverged': {
    severity: 'degraded',
    remedy: 'PD rebuilds these replicas from the majority. Check the disk and the memory of that machine.',
  },
  'disk-full': {
    severity: 'degraded',
    remedy: 'Free some space, enlarge the disk, or add a store. The store accepts writes again by itself.',
  },
  'store-without-pd': {
    severity: 'degraded',
    remedy: 'Check the network and the firewall between this store and PD, and its `--pd` addresses.',
  },
  'store-starved': {
    severity: 'degraded',
    remedy:
      'Look for CPU limits, swapping, other processes and long statements on that machine. The store gets leaders again once it runs steadily.',
  },
  'disk-slow': {
    severity: 'degraded',
    remedy:
      'Look for other users of the disk, or replace it. The store gets leaders again once it is as fast as the others.',
  },
  'store-unreachable': {
    severity: 'degraded',
    remedy: 'Check that the store is not frozen or overloaded, and the network and the firewall between the two.',
  },
  'replica-down': {
    severity: 'degraded',
    remedy: 'Check the network and the firewall between these stores, and their logs.',
  },
  'replica-missing': {
    severity: 'degraded',
    remedy: 'PD adds the replicas by itself. If this lasts, `shoal ctl why region ID` says what prevents it.',
  },
  'pd-disk-trouble': {
    severity: 'degraded',
    remedy:
      'Free some space, or look for other users of the disk. A fitter PD member leads meanwhile, if there is one.',
  },
  'foreign-cluster': {
    severity: 'degraded',
    remedy: 'The requests do no harm. The log names their sender: stop that process, or correct its addresses.',
  },
  'process-down': {
    severity: 'degraded',
    remedy: 'Restart it, or repair its network. If it does not start, its log says why.',
  },
  'process-failing': {
    severity: 'degraded',
    remedy: 'Solve the problems above first, and then read its log.',
  },
  'binlog-history-lost': {
    severity: 'degraded',
    remedy: 'Run RESET MASTER, take a new backup, and give every replica and CDC tool a new snapshot.',
  },
  'binlog-differs': {
    severity: 'degraded',
    remedy: 'Find the right copy with `shoal ctl binlog check`, and run `shoal ctl binlog rebuild --from ADDRESS`.',
  },
  'replication-error': {
    severity: 'degraded',
    remedy: 'SHOW REPLICA STATUS shows the reason. Remove it, and run START REPLICA.',
  },
  'backup-failing': {
    severity: 'degraded',
    remedy:
      'SHOW BACKUPS and SHOW BACKUP LOGS STATUS show the reason. Check that the servers can write to the target, and take a new backup.',
  },
  'migration-unfinished': {
    severity: 'degraded',
    remedy:
      'Wait. Until a table is copied, writes to it wait and queries may scan it. ADMIN SHOW DDL JOBS shows the progress, and the reason for a failure. The copy needs disk space.',
  },
  'table-needs-repair': {
    severity: 'degraded',
    remedy:
      'No row is lost. CHECK TABLE names the duplicates. Change or delete them, and run ALTER TABLE … FORCE, which restores the keys. ALTER TABLE … PARTITION BY brings partitions back.',
  },
  'clock-skew': {
    severity: 'degraded',
    remedy:
      'Synchronize the clocks of all machines. If they are correct, the timestamps of PD are ahead after a clock jump or a recovery, and return by themselves. The setting `clock-slew-percent` shortens that.',
  },
  'time-zones-differ': {
    severity: 'degraded',
    remedy:
      'Run the same release of Node on all machines. Until then, local times in a zone whose rules have changed depend on the server that converts them.',
  },
  'certificate-expiring': {
    severity: 'degraded',
    remedy:
      'Replace the file. `shoal cert` with `--renew` extends the certificates of a cluster and their CA, which processes reload without a restart.',
  },
  'certificate-refused': {
    severity: 'degraded',
    remedy:
      'The log of the process has the reason. Correct the files before it restarts. The CA file must have the CA that signed the certificate.',
  },
  'server-unavailable': {
    severity: 'unavailable',
    remedy:
      'Solve the other problems first. If there are none, check the load, the network and the log of this server.',
  },
  'status-incomplete': {
    severity: 'degraded',
    remedy: 'Check the load of the cluster, and the network between this machine and the stores.',
  },
} as const satisfies Record<string, { readonly severity: Severity; readonly remedy: string }>;

export type Condition = keyof typeof CONDITIONS;
export const CONDITION_NAMES = Object.keys(CONDITIONS) as readonly Condition[];

export interface ProblemSubject {
  readonly storeId?: number | undefined;
  /** The host:port of the process. */
  readonly address?: string | undefined;
  /** The table that the message names. */
  readonly table?: { readonly database: string; readonly name: string } | undefined;
  /** The first of the affected regions. */
  readonly regionIds?: readonly number[] | undefined;
}

/** One occurrence of a condition. It carries its remedy, so that an older process can show a newer condition. */
export interface Problem extends ProblemSubject {
  readonly condition: Condition;
  readonly severity: Severity;
  /** A sentence that names what is affected, and the cause. */
  readonly message: string;
  readonly remedy: string;
  /** The problems of single roles that this problem of whole nodes explains. */
  readonly symptoms?: readonly Problem[];
}

export interface Health {
  readonly state: 'healthy' | Severity;
  readonly problems: readonly Problem[];
}

export function problem(condition: Condition, message: string, subject: ProblemSubject = {}): Problem {
  return { condition, ...CONDITIONS[condition], message: message.replace(/\.?$/, '.'), ...subject };
}

/** Orders the problems and removes duplicates. An incomplete status is not mentioned during an outage, which explains it. */
export function healthOf(found: readonly Problem[]): Health {
  const isOutage = found.some(({ severity }) => severity === 'unavailable');
  const rank = ({ condition }: Problem): number => CONDITION_NAMES.indexOf(condition);
  const problems = [...new Map(found.map((one) => [one.message, one])).values()]
    .filter(({ condition }) => !isOutage || condition !== 'status-incomplete')
    .sort((a, b) => rank(a) - rank(b));
  return { state: isOutage ? 'unavailable' : problems.length > 0 ? 'degraded' : 'healthy', problems };
}
