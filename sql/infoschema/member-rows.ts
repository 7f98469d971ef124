/** The information_schema tables about the cluster's processes, with TiDB's columns. */

import { sqlErrors } from '../../engine/index.ts';
import { PdError } from '../../pd/index.ts';
import type { MemberReport } from '../session/cluster/cluster-members.ts';
import { settingDisplayName } from '../session/cluster/scheduling-names.ts';
import { uptime } from './region-rows.ts';
import { localTime, type RowProviders, type VirtualContext, type VirtualRow } from './virtual-rows.ts';

const MEMBER_TYPE_ORDER: readonly MemberReport['type'][] = ['tidb', 'pd', 'tikv', 'binlog'];

/** Throws 1227. */
async function fetchMemberReports({ server, statement }: VirtualContext): Promise<readonly MemberReport[]> {
  if (!statement.access.hasGlobalPrivilege('PROCESS')) throw sqlErrors.specificAccessDenied('PROCESS');
  const { members, gateways } = server;
  if (members === undefined) return [];
  const [here, others] = await Promise.all([gateways.reports(), members.others()]);
  return [...here, ...others].sort(
    (a, b) =>
      MEMBER_TYPE_ORDER.indexOf(a.type) - MEMBER_TYPE_ORDER.indexOf(b.type) || (a.instance < b.instance ? -1 : 1),
  );
}

async function clusterInfo(context: VirtualContext): Promise<VirtualRow[]> {
  const nowMs = context.server.env.clock.nowMs();
  const { timeZone } = context.statement.evaluation;
  return (await fetchMemberReports(context)).map(({ type, instance, statusAddress, version, startedAtMs }) => ({
    TYPE: type,
    INSTANCE: instance,
    STATUS_ADDRESS: statusAddress,
    VERSION: version,
    GIT_HASH: '',
    START_TIME: startedAtMs === 0 ? '' : String(localTime(startedAtMs, timeZone)),
    UPTIME: startedAtMs === 0 ? '' : uptime(nowMs - startedAtMs),
    SERVER_ID: 0,
  }));
}

async function clusterConfig(context: VirtualContext): Promise<VirtualRow[]> {
  const found = await fetchMemberReports(context);
  const scheduling = found.some(({ type }) => type === 'pd') ? await fetchSchedulingConfig(context) : {};
  return found.flatMap(({ type, instance, config }) =>
    Object.entries(type === 'pd' ? { ...config, ...scheduling } : config).map(([key, value]) => ({
      TYPE: type,
      INSTANCE: instance,
      KEY: key,
      VALUE: value,
    })),
  );
}

/** Returns the current scheduling settings, which all PD instances share, or none if PD is unreachable. */
async function fetchSchedulingConfig({ server }: VirtualContext): Promise<Readonly<Record<string, string>>> {
  try {
    const settings = (await server.cluster?.ask({ kind: 'settings' })) ?? {};
    return Object.fromEntries(Object.entries(settings).map(([name, value]) => [settingDisplayName(name), value]));
  } catch (error) {
    if (error instanceof PdError) return {};
    throw error;
  }
}

async function clusterLoad(context: VirtualContext): Promise<VirtualRow[]> {
  return (await fetchMemberReports(context)).flatMap(({ type, instance, load }) =>
    load.map(({ device, deviceName, name, value }) => ({
      TYPE: type,
      INSTANCE: instance,
      DEVICE_TYPE: device,
      DEVICE_NAME: deviceName,
      NAME: name,
      VALUE: value,
    })),
  );
}

export const memberRows: RowProviders = {
  cluster_info: clusterInfo,
  cluster_config: clusterConfig,
  cluster_load: clusterLoad,
};
