/** Requests to PD, including ADMIN WHY REGION n and ADMIN WHY STORE n, which explain PD's scheduling decisions. */

import { sqlErrors } from '../../../engine/index.ts';
import type { AdminRequest, AdminResponse } from '../../../pd/index.ts';
import type { ClusterView } from '../../../tikv-lite/index.ts';
import { sqlErrorOfPd } from '../cluster/pd-errors.ts';
import type { SessionWith } from '../state/session.ts';
import type { CommandResult } from './command.ts';
import { textColumn } from './rows.ts';

const TEXT_COLUMN_LENGTH = 1024;
const REASON_COLUMNS = [textColumn('ABOUT', 64), textColumn('VERDICT', 64), textColumn('REASON', TEXT_COLUMN_LENGTH)];

/** Throws error 1235 if the storage has no regions, 9001 if PD is unreachable, and 1105 if PD refuses. */
export async function withClusterView<T>(
  session: SessionWith<'cluster'>,
  ask: (cluster: ClusterView) => Promise<T>,
): Promise<T> {
  const { cluster } = session.server;
  if (cluster === undefined) throw sqlErrors.notSupportedYet('regions on this storage');
  try {
    return await ask(cluster);
  } catch (error) {
    throw sqlErrorOfPd(error);
  }
}

export function requestFromPd<Question extends AdminRequest>(
  session: SessionWith<'cluster'>,
  question: Question,
): Promise<AdminResponse<Question['kind']>> {
  return withClusterView(session, (cluster) => cluster.ask(question));
}

export async function explainSchedule(
  session: SessionWith<'cluster'>,
  { subject, id }: { readonly subject: 'region' | 'store'; readonly id: number },
): Promise<CommandResult> {
  const reasons =
    subject === 'region'
      ? await requestFromPd(session, { kind: 'why-region', regionId: id })
      : await requestFromPd(session, { kind: 'why-store', storeId: id });
  const rows = reasons.map(({ about, verdict, text }) => [about, verdict, text]);
  return { columns: REASON_COLUMNS, rows };
}
