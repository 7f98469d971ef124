/** `shoal ctl binlog check` has the binlog nodes compare their files, and `rebuild` replaces those that differ. */

import { ConfigError, pause } from '../../base/index.ts';
import { binlogpb, callOnce, RpcError, type ServiceClient } from '../../base/rpc/index.ts';
import type { ClientOptions } from '../cluster-clients.ts';

export interface BinlogNodes extends Pick<ClientOptions, 'clock' | 'timers' | 'security'> {
  /** The addresses of all binlog nodes, also of those that are down. */
  readonly addresses: readonly string[];
}

/** One node's copy of a log. */
export interface CheckedLog {
  readonly node: string;
  readonly log: string;
  readonly state: 'identical' | 'majority' | 'outvoted' | 'tied' | 'not compared' | 'failed';
  readonly differsFrom: readonly string[];
  /** The file and the position of the first event that differs. */
  readonly firstDifference: string | null;
  /** The size of that file on this node. */
  readonly fileBytes: number | null;
  readonly problem: string | null;
}

const CALL_OPTIONS = { timeoutMs: 120_000 } as const;
const POLL_MS = 250;

function callNode<T>(
  nodes: BinlogNodes,
  address: string,
  call: (service: ServiceClient<typeof binlogpb.BinaryLogDefinition>) => Promise<T>,
): Promise<T> {
  return callOnce({ ...nodes, address }, binlogpb.BinaryLogDefinition, call);
}

/** Waits for nodes that are still reading or rebuilding their files. */
export async function checkBinlogs(nodes: BinlogNodes): Promise<readonly CheckedLog[]> {
  if (nodes.addresses.length === 0) throw new ConfigError('the cluster has no binlog node');
  const compareAll = async (): Promise<readonly CheckedLog[]> =>
    (await Promise.all(nodes.addresses.toSorted().map((address) => compareOn(nodes, address)))).flat();
  // In the second pass, all nodes are ready and know each other's verdicts.
  await compareAll();
  return compareAll();
}

async function compareOn(nodes: BinlogNodes, node: string): Promise<readonly CheckedLog[]> {
  const failed = (problem: string): readonly CheckedLog[] => [
    { node, log: 'binlog', state: 'failed', differsFrom: [], firstDifference: null, fileBytes: null, problem },
  ];
  try {
    for (; ; await pause(nodes.timers, POLL_MS)) {
      const { logs } = await callNode(nodes, node, (service) => service.compare({}, CALL_OPTIONS));
      if (logs.length === 0) return failed('its binlog is not open');
      if (!logs.some(({ isScanning, isRebuilding }) => isScanning || isRebuilding))
        return logs.map((log) => checkedLogOf(node, log, nodes.addresses.length - 1));
    }
  } catch (error) {
    if (!(error instanceof RpcError)) throw error;
    return failed(error.message);
  }
}

function checkedLogOf(node: string, comparison: binlogpb.LogComparison, otherCount: number): CheckedLog {
  const { log, verdict, sameAs, differsFrom, file, position, fileBytes, rebuildFailure } = comparison;
  const agreement = sameAs.length > 0 || otherCount === 0 ? 'identical' : 'not compared';
  return {
    node,
    log,
    state: verdict === 'outvoted' || verdict === 'tied' ? verdict : differsFrom.length > 0 ? 'majority' : agreement,
    differsFrom,
    firstDifference: file === '' ? null : position === 0n ? file : `${file}:${position}`,
    fileBytes: file === '' ? null : Number(fileBytes),
    problem: rebuildFailure === '' ? null : `the last rebuild has failed: ${rebuildFailure}`,
  };
}

/**
 * Replaces every copy that differs from that of the node `from`, or by default from that of the majority. Returns the
 * comparison afterwards. Rejects with ConfigError, before any change, if a log has no source.
 */
export async function rebuildBinlogs(nodes: BinlogNodes, from: string | undefined): Promise<readonly CheckedLog[]> {
  if (from !== undefined && !nodes.addresses.includes(from))
    throw new ConfigError(`no binlog node has the address ${from}; \`shoal ctl binlog check\` lists them`);
  const checked = await checkBinlogs(nodes);
  const disputed = new Set(
    checked.filter((copy) => isWithheld(copy) || copy.state === 'majority').map(({ log }) => log),
  );
  const sources = [...disputed].map((log) => sourceOf(checked, log, from));
  for (const { node: source, log, differsFrom } of sources) {
    const isWrong = (copy: CheckedLog): boolean => differsFrom.includes(copy.node) || isWithheld(copy);
    const targets = checked.filter((copy) => copy.log === log && copy.node !== source && copy.state !== 'failed');
    try {
      for (const { node } of targets.filter(isWrong))
        await callNode(nodes, node, (service) => service.rebuild({ log, source }, CALL_OPTIONS));
      await callNode(nodes, source, (service) => service.accept({ log }, CALL_OPTIONS));
    } catch (error) {
      if (!(error instanceof RpcError)) throw error;
      throw new ConfigError(`failed to start the rebuild (${error.message}); run the command again`);
    }
  }
  return sources.length === 0 ? checked : checkBinlogs(nodes);
}

function isWithheld({ state }: CheckedLog): boolean {
  return state === 'outvoted' || state === 'tied';
}

function sourceOf(checked: readonly CheckedLog[], log: string, from: string | undefined): CheckedLog {
  const copies = checked.filter((copy) => copy.log === log && copy.state !== 'failed');
  // A node that has purged a file is identical to both sides of a dispute about it.
  const isRight = ({ state }: CheckedLog): boolean =>
    state === 'identical' && copies.every((copy) => copy.differsFrom.length === 0);
  const source =
    from === undefined
      ? (copies.find(({ state }) => state === 'majority') ?? copies.find(isRight))
      : copies.find(({ node }) => node === from);
  if (source !== undefined) return source;
  throw new ConfigError(
    from === undefined
      ? `no majority of the nodes agrees on ${log}; find the right copy with \`shoal ctl binlog check\`, and name its node with --from`
      : `${from} does not respond, or cannot compare ${log}; see \`shoal ctl binlog check\``,
  );
}
