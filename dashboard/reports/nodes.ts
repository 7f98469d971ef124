/** Groups the reports of roles by the equal nodes that run them, so that nodes that are down are one problem. */

import { capitalized, groupBy } from '../../base/index.ts';
import { type Problem, problem } from '../../pd/index.ts';
import type { MemberReport } from '../../sql/index.ts';

export interface NodeState {
  readonly address: string;
  readonly isDown: boolean;
}

const NUMBER_WORDS = ['zero', 'one', 'two', 'three', 'four', 'five', 'six', 'seven', 'eight', 'nine'];
/** What the lack of a majority causes on the nodes that are still up. */
const OUTAGE_CONDITIONS: readonly Problem['condition'][] = [
  'pd-unavailable',
  'quorum-lost',
  'store-without-pd',
  'server-unavailable',
  'status-incomplete',
];
export const NO_PD_LEADER = 'PD has no leader';

/** Returns the address of the node that has sent a report, or undefined for a separate role or one that is down. */
export function nodeAddressOf({ type, instance, config, load, details }: MemberReport): string | undefined {
  if (type === 'tidb') return config['node.advertise-addr'] || config['node.addr'] || undefined;
  // On a node, only the gateway reports the load of the process.
  return details !== undefined && load.length === 0 ? instance : undefined;
}

/** A silent address counts as a node if it has several roles, or if all running roles of its kind are on nodes. */
export function nodesIn(reports: readonly MemberReport[]): readonly NodeState[] {
  const roles = reports.filter(({ type }) => type !== 'tidb' && type !== 'tiflash');
  const isOnNode = (report: MemberReport): boolean => nodeAddressOf(report) !== undefined;
  const runsOnlyOnNodes = ({ type }: MemberReport): boolean =>
    type !== 'binlog' &&
    reports.some(isOnNode) &&
    roles.every((other) => other.type !== type || other.isDown === true || isOnNode(other));
  return [...groupBy(roles, ({ instance }) => instance)].flatMap(([address, own]) => {
    const isNode = new Set(own.map(({ type }) => type)).size > 1 || own.some(isOnNode) || own.some(runsOnlyOnNodes);
    return isNode ? [{ address, isDown: own.every(({ isDown }) => isDown === true) }] : [];
  });
}

export function nodesDownProblem(condition: 'majority-down' | 'node-down', nodes: readonly NodeState[]): Problem {
  const down = nodes.flatMap(({ address, isDown }) => (isDown ? [address] : [])).sort();
  const [count = '', total] = [down, nodes].map(({ length }) => NUMBER_WORDS[length] ?? String(length));
  const subject = `${capitalized(count)} of ${total} nodes ${down.length === 1 ? 'is' : 'are'}`;
  const effect = condition === 'majority-down' ? ', so the cluster has no quorum' : '';
  return problem(
    condition,
    `${subject} down${effect}: ${down.join(', ')}`,
    down.length === 1 ? { address: down[0] } : {},
  );
}

export function hostOf(address: string): string {
  return address.slice(0, address.lastIndexOf(':'));
}

/** Replaces the problems that follow from nodes being down by one problem, which lists them as its symptoms. */
export function groupByNode(found: readonly Problem[], reports: readonly MemberReport[]): readonly Problem[] {
  const nodes = nodesIn(reports);
  const down = new Set(nodes.flatMap(({ address, isDown }) => (isDown ? [address] : [])));
  if (down.size === 0) return found;
  const members = reports.filter(({ type }) => type === 'pd');
  // An observer that is cut off from most nodes may still reach a working PD.
  const isOutage =
    found.some(({ severity }) => severity === 'unavailable') &&
    2 * members.filter(({ instance }) => down.has(instance)).length >= members.length;
  // A gateway is listed under its MySQL port, so each node accounts for one silent gateway on its host.
  const explained = new Set(down);
  for (const address of down) {
    const hosts = [address, ...reports.flatMap((one) => (one.instance === address ? [one.statusAddress] : []))].map(
      hostOf,
    );
    const gateway = reports.find(
      ({ type, instance, isDown }) =>
        type === 'tidb' && isDown === true && !explained.has(instance) && hosts.includes(hostOf(instance)),
    );
    if (gateway !== undefined) explained.add(gateway.instance);
  }
  const isSymptom = ({ condition, address = '', message }: Problem): boolean =>
    explained.has(address) || (isOutage && (OUTAGE_CONDITIONS.includes(condition) || message.includes(NO_PD_LEADER)));
  return [
    { ...nodesDownProblem(isOutage ? 'majority-down' : 'node-down', nodes), symptoms: found.filter(isSymptom) },
    ...found.filter((one) => !isSymptom(one)),
  ];
}
