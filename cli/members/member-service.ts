/** How the processes of a cluster ask each other for what they tell of themselves. */

import type { Clock, Logger } from '../../base/index.ts';
import { GrpcChannel, type GrpcServer, memberinfo, pdpb, type RpcSecurity } from '../../base/rpc/index.ts';
import { binlogAddresses } from '../../binlog/remote/index.ts';
import type { GrpcPdClient } from '../../pd/rpc/index.ts';
import type { ClusterMembers, MemberReport } from '../../sql/index.ts';
import type { Storage } from '../../tikv-lite/index.ts';
import { type OwnMember, ownReport } from './own-report.ts';

const ANSWER_MS = 2000;

/** Before the server listens; `member` is asked when somebody asks. */
export function addMemberService(server: GrpcServer, member: () => OwnMember): void {
  server.add(memberinfo.MemberInfoDefinition, {
    report: () => ({ report: JSON.stringify(ownReport(member())) }),
  });
}

export interface MemberLinks {
  readonly pd: GrpcPdClient;
  /** host:port of the placement drivers that were named. */
  readonly endpoints: readonly string[];
  readonly storage: Storage;
  readonly clock: Clock;
  readonly security: RpcSecurity | undefined;
  readonly logger: Logger;
}

type Place = Pick<MemberReport, 'type' | 'instance'> & Partial<MemberReport>;

export function clusterMembers(links: MemberLinks, own: () => OwnMember): ClusterMembers {
  return {
    own: () => ownReport(own()),
    others: async () => {
      const places = await Promise.all([drivers(links), stores(links), columnarNodes(links), binlogs(links)]);
      return await Promise.all(places.flat().map((place) => reportOf(links, place)));
    },
  };
}

async function drivers({ endpoints, clock, security }: MemberLinks): Promise<readonly Place[]> {
  for (const address of endpoints) {
    const channel = new GrpcChannel({ address, clock, security });
    try {
      const request = pdpb.GetMembersRequest.create();
      const { members } = await channel.client(pdpb.PDDefinition).getMembers(request, { timeoutMs: ANSWER_MS });
      return members.map(({ clientUrls }) => ({
        type: 'pd',
        instance: (clientUrls[0] ?? '').replace(/^https?:\/\//, ''),
      }));
    } catch {
      // The next one may be there.
    } finally {
      channel.close();
    }
  }
  return endpoints.map((instance) => ({ type: 'pd', instance }));
}

async function stores({ pd }: MemberLinks): Promise<readonly Place[]> {
  const known = await pd.getAllStores();
  return known.map(({ address, statusAddress }) => ({ type: 'tikv', instance: address, statusAddress }));
}

/** A placement driver of an earlier version knows none. */
async function columnarNodes({ pd }: MemberLinks): Promise<readonly Place[]> {
  const nodes = await pd.ask({ kind: 'columnar-nodes' }).catch(() => []);
  return nodes.map(({ address }) => ({ type: 'tiflash', instance: address }));
}

async function binlogs({ storage }: MemberLinks): Promise<readonly Place[]> {
  return (await binlogAddresses(storage)).map((instance) => ({ type: 'binlog', instance }));
}

async function reportOf({ clock, security, logger }: MemberLinks, place: Place): Promise<MemberReport> {
  const channel = new GrpcChannel({ address: place.instance, clock, security });
  const request = memberinfo.ReportRequest.create();
  try {
    const { report } = await channel.client(memberinfo.MemberInfoDefinition).report(request, { timeoutMs: ANSWER_MS });
    return { ...(JSON.parse(report) as MemberReport), instance: place.instance };
  } catch (error) {
    // It is gone, or of an earlier version.
    logger.debug({ err: error, address: place.instance }, 'a process of the cluster does not tell of itself');
    return { statusAddress: '', version: '', startedAtMs: 0, config: {}, load: [], ...place };
  } finally {
    channel.close();
  }
}
