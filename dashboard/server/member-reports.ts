/** Collects the reports of the cluster's processes, and keeps the histories that they contain. */

import { LruCache } from '../../base/index.ts';
import type { MemberReport, ServerContext } from '../../sql/index.ts';
import { HISTORY_RETENTION_MS } from '../reports/samples.ts';

const MAX_MEMBERS = 512;
/** A request overlaps the previous one by this much, which covers the differences between the members' clocks. */
const CLOCK_SKEW_MARGIN_MS = 30_000;

export interface GatewayDetails<Details> {
  readonly reports: readonly (readonly [gateway: string, details: Details])[];
  /** The gateways that do not respond, or do not know the topic. */
  readonly unreported: readonly string[];
}

export async function gatewayDetails<Details>(
  { gateways }: Pick<ServerContext, 'gateways'>,
  topic: string,
  argument?: unknown,
): Promise<GatewayDetails<Details>> {
  const all = await gateways.reports({ topic, sinceMs: 0, argument });
  return {
    reports: all.flatMap(({ instance, details }) =>
      details === undefined ? [] : [[instance, details as Details] as const],
    ),
    unreported: [
      ...all.flatMap(({ instance, details }) => (details === undefined ? instance : [])),
      ...gateways.lostGateways(),
    ],
  };
}

export interface MemberHistory<Entry> {
  readonly type: MemberReport['type'];
  readonly instance: string;
  /** Oldest first. */
  readonly entries: readonly Entry[];
}

/**
 * The last hour of one topic for all members. Only new entries are fetched. Those of a member that has since died or
 * restarted are kept.
 */
export class MemberHistories<Entry extends { readonly atMs: number }> {
  readonly #members = new LruCache<string, MemberHistory<Entry>>(MAX_MEMBERS);
  /** The members that responded to the previous request, and its time. */
  #upToDateMembers = new Set<string>();
  #updatedMs = 0;

  get members(): readonly MemberHistory<Entry>[] {
    return [...this.#members.entries.values()].sort((a, b) => a.instance.localeCompare(b.instance));
  }

  /** Returns the reports from which the entries were taken. */
  async update(
    nowMs: number,
    collect: (sinceMs: number) => Promise<readonly MemberReport[]>,
    entriesOf = (details: unknown) => details as readonly Entry[],
  ): Promise<readonly MemberReport[]> {
    const keyOf = ({ type, instance }: Omit<MemberHistory<Entry>, 'entries'>): string => `${type} ${instance}`;
    const hasDetails = ({ details }: MemberReport): boolean => details !== undefined;
    const sinceMs = Math.max(0, this.#updatedMs - CLOCK_SKEW_MARGIN_MS);
    let reports = await collect(sinceMs);
    const hasMissedSome = reports.filter(hasDetails).some((report) => !this.#upToDateMembers.has(keyOf(report)));
    if (sinceMs > 0 && hasMissedSome) reports = await collect(0);
    for (const { type, instance, details } of reports.filter(hasDetails)) {
      const known = this.#members.get(keyOf({ type, instance }))?.entries ?? [];
      const added = entriesOf(details).filter(({ atMs }) => atMs > (known.at(-1)?.atMs ?? 0));
      this.#members.set(keyOf({ type, instance }), { type, instance, entries: [...known, ...added] });
    }
    for (const member of this.members) {
      const entries = member.entries.filter(({ atMs }) => atMs > nowMs - HISTORY_RETENTION_MS);
      if (entries.length === 0) this.#members.delete(keyOf(member));
      else this.#members.set(keyOf(member), { ...member, entries });
    }
    this.#upToDateMembers = new Set(reports.filter(hasDetails).map(keyOf));
    this.#updatedMs = nowMs;
    return reports;
  }
}
