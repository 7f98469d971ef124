/** Settings of scheduling under PD's full names: `schedule.leader-schedule-limit`, `replication.max-replicas`. */

const REPLICATION: ReadonlySet<string> = new Set(['max-replicas', 'location-labels', 'isolation-level']);

export function shownSetting(name: string): string {
  return `${REPLICATION.has(name) ? 'replication' : 'schedule'}.${name}`;
}

/** With or without what PD's names begin with. */
export function settingNamed(name: string): string {
  return name.replace(/^(?:schedule|replication)\./, '');
}
