/**
 * Converts scheduling settings to and from PD's full names, such as `schedule.leader-schedule-limit` and
 * `replication.max-replicas`.
 */

const REPLICATION_SETTINGS: ReadonlySet<string> = new Set(['max-replicas', 'location-labels', 'isolation-level']);

export function settingDisplayName(name: string): string {
  return `${REPLICATION_SETTINGS.has(name) ? 'replication' : 'schedule'}.${name}`;
}

/** Strips the optional section prefix from a setting's name. */
export function withoutSectionPrefix(name: string): string {
  return name.replace(/^(?:schedule|replication)\./, '');
}
