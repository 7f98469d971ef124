/**
 * The gRPC service through which each cluster process reports its configuration and load, and the client that collects
 * these reports for the dashboard and the CLUSTER_* tables of information_schema.
 */

import { recoverWith, reportIfBug } from '../../base/index.ts';
import { GrpcChannel, type GrpcServer, memberinfo, RpcError } from '../../base/rpc/index.ts';
import { binlogAddresses } from '../../binlog/remote/index.ts';
import { LastKnownValue, nodeAddressOf, type RefreshResult } from '../../dashboard/index.ts';
import { membersAt, TikvPdApi } from '../../pd/rpc/index.ts';
import { type ClusterMembers, type DetailRequest, type MemberReport, withColumnarNodeList } from '../../sql/index.ts';
import type { StorageAccess } from '../cluster-clients.ts';
import { type LocalClusterMember, localMemberReport } from './own-report.ts';

const TIMEOUT_MS = 2000;

/** Must be called before the server listens. `members` returns the roles that the process has opened so far. */
export function addMemberService(server: GrpcServer, members: () => readonly LocalClusterMember[]): void {
  server.add(memberinfo.MemberInfoDefinition, {
    report: async ({ topic, sinceMs, type }) => {
      const member = members().find((one) => type === '' || one.type === type);
      if (member === undefined) throw new RpcError('unavailable', 'this role is not running in this process');
      return { report: JSON.stringify(await localMemberReport(member, { topic, sinceMs: Number(sinceMs) })) };
    },
  });
}

export interface MemberClients extends StorageAccess {
  /** The configured PD addresses, as host:port. */
  readonly endpoints: readonly string[];
}

type ListedMember = Pick<MemberReport, 'type' | 'instance'> & Partial<MemberReport>;

const MEMBER_LISTERS = [pdMembers, stores, columnarNodes, listBinlogNodes] as const;

/** Collects reports during an outage too: a list of processes that cannot be read is replaced by its last version. */
export class MemberReportCollector {
  readonly #clients: MemberClients;
  readonly #memberListers: readonly (() => Promise<RefreshResult<readonly ListedMember[]>>)[];

  constructor(links: MemberClients, waitMs: number) {
    this.#clients = links;
    this.#memberListers = MEMBER_LISTERS.map((list) => {
      const known = new LastKnownValue(links.timers, waitMs, list === pdMembers ? configuredPdMembers(links) : []);
      return () => known.refresh(() => list(links));
    });
  }

  async reports(request: DetailRequest): Promise<RefreshResult<readonly MemberReport[]>> {
    const lists = await Promise.all(this.#memberListers.map((refresh) => refresh()));
    const reports = lists.flatMap(({ value }) => value).map((place) => reportOf(this.#clients, place, request));
    return { value: await Promise.all(reports), error: lists.find(({ error }) => error !== undefined)?.error };
  }
}

/** Requests for a topic come from the dashboard. The system tables fail instead of showing an outdated list. */
export function clusterMembers(links: MemberClients, own: () => LocalClusterMember): ClusterMembers {
  const survey = new MemberReportCollector(links, TIMEOUT_MS);
  return {
    own: (request) => localMemberReport(own(), request),
    others: async (request) => {
      if (request !== undefined) return (await survey.reports(request)).value;
      const places = await Promise.all(MEMBER_LISTERS.map((list) => list(links)));
      return await Promise.all(places.flat().map((place) => reportOf(links, place, request)));
    },
  };
}

/** Each PD member can list the others without a leader. */
export async function pdMemberReports(links: MemberClients, request: DetailRequest): Promise<readonly MemberReport[]> {
  return Promise.all((await pdMembers(links)).map((member) => reportOf(links, member, request)));
}

/** Asks the nodes that have sent `reports` about their gateways. Nodes that are starting are left out. */
export async function nodeGatewayReports(
  links: MemberClients,
  reports: readonly MemberReport[],
  request: DetailRequest,
): Promise<readonly MemberReport[]> {
  const nodes = [...new Set(reports.flatMap((report) => nodeAddressOf(report) ?? []))];
  const gateways = await Promise.all(nodes.map((instance) => reportOf(links, { type: 'tidb', instance }, request)));
  return gateways.filter(({ isDown }) => isDown !== true);
}

async function pdMembers(links: MemberClients): Promise<readonly ListedMember[]> {
  for (const address of new Set([links.pd.leaderAddress, ...links.endpoints])) {
    try {
      const { members, leader } = await membersAt(address, links, TIMEOUT_MS);
      return members.map(({ clientUrls, peerUrls, memberId }) => ({
        type: 'pd',
        instance: (clientUrls[0] ?? peerUrls[0] ?? '').replace(/^https?:\/\//, ''),
        isLeader: memberId === leader?.memberId,
      }));
    } catch (error) {
      // Try the next endpoint.
      reportIfBug(error);
    }
  }
  return configuredPdMembers(links);
}

function configuredPdMembers({ endpoints }: MemberClients): readonly ListedMember[] {
  return endpoints.map((instance) => ({ type: 'pd', instance }));
}

async function stores({ pd }: MemberClients): Promise<readonly ListedMember[]> {
  const known = await pd.getAllStores();
  return known.map(({ address, statusAddress, tikvBuild, version, startedAtMs }) => ({
    type: 'tikv',
    instance: address,
    statusAddress,
    ...(tikvBuild !== undefined && { version, startedAtMs }),
  }));
}

/** Returns none while PD is unreachable. */
async function columnarNodes({ pd, storage }: MemberClients): Promise<readonly ListedMember[]> {
  const nodes = await withColumnarNodeList(pd, storage)
    .ask({ kind: 'columnar-nodes' })
    .catch(recoverWith(() => []));
  return nodes.map(({ address }) => ({ type: 'tiflash', instance: address }));
}

async function listBinlogNodes({ storage }: MemberClients): Promise<readonly ListedMember[]> {
  return (await binlogAddresses(storage)).map((instance) => ({ type: 'binlog', instance }));
}

/** TiKV and its PD have no member service. What is known about them comes from PD. */
async function describeFromPd(
  { storage, security, timers }: MemberClients,
  place: ListedMember,
): Promise<ListedMember> {
  if (place.type !== 'pd' || storage.isTikv !== true) return { ...place, isLeader: undefined };
  const api = new TikvPdApi({ address: () => place.instance, security, timers });
  return { ...place, statusAddress: place.instance, ...(await api.member().catch(recoverWith(() => ({})))) };
}

async function reportOf(
  links: MemberClients,
  place: ListedMember,
  wanted: DetailRequest | undefined,
): Promise<MemberReport> {
  const { clock, security, logger } = links;
  const channel = new GrpcChannel({ address: place.instance, clock, security });
  const request = memberinfo.ReportRequest.create({
    topic: wanted?.topic ?? '',
    sinceMs: BigInt(wanted?.sinceMs ?? 0),
    type: place.type,
  });
  try {
    const { report } = await channel.client(memberinfo.MemberInfoDefinition).report(request, { timeoutMs: TIMEOUT_MS });
    return { ...(JSON.parse(report) as MemberReport), instance: place.instance };
  } catch (error) {
    // The process is down, or is TiKV's and lacks this service.
    logger.debug({ err: error, address: place.instance }, 'failed to get the report of a cluster member');
    const isDown = !(error instanceof RpcError && error.code === 'unimplemented');
    const { type, instance, statusAddress = '' } = place;
    const known = isDown ? { type, instance, statusAddress } : await describeFromPd(links, place);
    return { statusAddress, version: '', startedAtMs: 0, config: {}, load: [], isDown, ...known };
  } finally {
    channel.close();
  }
}
