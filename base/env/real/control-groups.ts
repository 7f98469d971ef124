/** Reads the CPU and memory limits of this process from Linux's control groups, as containers and systemd set them. */

const ROOT = '/sys/fs/cgroup';

/** Returns the directory of a group and those of its ancestors. A container sees its own group as the root. */
function withAncestors(root: string, group: string): readonly string[] {
  const names = group.split('/').filter((name) => name !== '');
  return Array.from({ length: names.length + 1 }, (_, depth) => [root, ...names.slice(0, depth)].join('/'));
}

/** Returns the text of a file, or '' if there is none. */
type ReadFile = (path: string) => string;

/** Returns the groups whose limits apply to this process, with the version of control groups that each has. */
function groupsOf(controller: string, read: ReadFile): readonly { readonly at: string; readonly version: number }[] {
  return read('/proc/self/cgroup')
    .split('\n')
    .flatMap((line) => {
      const [, controllers, group = ''] = /^\d+:([^:]*):(.*)$/.exec(line) ?? [];
      // Version 2 names no controllers.
      if (controllers === '') return withAncestors(ROOT, group).map((at) => ({ at, version: 2 }));
      if (controllers?.split(',').includes(controller) !== true) return [];
      return withAncestors(`${ROOT}/${controller}`, group).map((at) => ({ at, version: 1 }));
    });
}

/** Returns the lowest limit at which the kernel kills or throttles the process, or Infinity. */
export function memoryLimitBytes(read: ReadFile): number {
  const files = groupsOf('memory', read).flatMap(({ at, version }) =>
    version === 2 ? [`${at}/memory.max`, `${at}/memory.high`] : [`${at}/memory.limit_in_bytes`],
  );
  return Math.min(...files.map((file) => Number(read(file))).filter((bytes) => bytes > 0));
}

/** Returns the quota as a number of cores, rounded up, or Infinity without one. */
export function cpuQuota(read: ReadFile): number {
  const quotas = groupsOf('cpu', read).map(({ at, version }) =>
    version === 2
      ? read(`${at}/cpu.max`).split(' ')
      : [read(`${at}/cpu.cfs_quota_us`), read(`${at}/cpu.cfs_period_us`)],
  );
  // Without a limit, the quota is `max` or -1.
  const cores = quotas.map(([quota, period]) => Math.ceil(Number(quota) / Number(period)));
  return Math.min(...cores.filter((count) => count > 0));
}
