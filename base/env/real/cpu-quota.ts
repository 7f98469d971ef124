/** Reads the CPU quota of this process from Linux's control groups, which is how containers limit CPU time. */

const ROOT = '/sys/fs/cgroup';

/** Returns the directory of a group and those of its ancestors. A container sees its own group as the root. */
function withAncestors(root: string, group: string): readonly string[] {
  const names = group.split('/').filter((name) => name !== '');
  return Array.from({ length: names.length + 1 }, (_, depth) => [root, ...names.slice(0, depth)].join('/'));
}

/**
 * Returns the quota as a number of cores, rounded up, or Infinity without one. `read` returns the text of a file, or ''
 * if there is none.
 */
export function cpuQuota(read: (path: string) => string): number {
  const quotas: (readonly string[])[] = [];
  for (const line of read('/proc/self/cgroup').split('\n')) {
    const [, controllers, group = ''] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
    // Version 2 of control groups names no controllers.
    if (controllers === '') quotas.push(...withAncestors(ROOT, group).map((at) => read(`${at}/cpu.max`).split(' ')));
    else if (controllers?.split(',').includes('cpu') === true)
      for (const at of withAncestors(`${ROOT}/cpu`, group))
        quotas.push([read(`${at}/cpu.cfs_quota_us`), read(`${at}/cpu.cfs_period_us`)]);
  }
  // Without a limit, the quota is `max` or -1.
  const cores = quotas.map(([quota, period]) => Math.ceil(Number(quota) / Number(period)));
  return Math.min(...cores.filter((count) => count > 0));
}
