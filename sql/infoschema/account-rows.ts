/**
 * The performance_schema tables about accounts, users and hosts: their connections, and their statements since this
 * server started.
 */

import { groupBy, memoized } from '../../base/index.ts';
import { type AccountActivity, StatementTotals } from '../session/monitoring/account-activity.ts';
import type { Process } from '../session/monitoring/process-list.ts';
import { totalsColumns } from './statement-rows.ts';
import type { RowProviders, VirtualContext, VirtualRow } from './virtual-rows.ts';

type AccountColumn = 'USER' | 'HOST';

interface AccountGroup {
  readonly names: VirtualRow;
  readonly activities: AccountActivity[];
}

/** Groups the activities by user, host, or both. */
function groupByAccount({ server }: VirtualContext, columns: readonly AccountColumn[]): Iterable<AccountGroup> {
  const namesOf = ({ user, host }: AccountActivity): VirtualRow =>
    Object.fromEntries(columns.map((column) => [column, column === 'USER' ? user : host]));
  const groups = groupBy(server.activities.all(), (activity) => JSON.stringify(namesOf(activity)));
  return [...groups.values()].map((activities) => ({ names: namesOf(activities[0]!), activities }));
}

function* connectionCountRows(context: VirtualContext, ...columns: readonly AccountColumn[]): Generator<VirtualRow> {
  const processes = context.server.processes.all();
  for (const { names, activities } of groupByAccount(context, columns)) {
    const isTheirs = ({ user, host }: Process): boolean =>
      activities.some((each) => each.user === user && each.host === host);
    yield {
      ...names,
      CURRENT_CONNECTIONS: processes.filter(isTheirs).length,
      TOTAL_CONNECTIONS: activities.reduce((total, each) => total + each.connections, 0),
    };
  }
}

/** With no `columns`, the totals cover all accounts. */
function* statementSummaryRows(context: VirtualContext, ...columns: readonly AccountColumn[]): Generator<VirtualRow> {
  for (const { names, activities } of groupByAccount(context, columns)) {
    const totals = new Map<string, StatementTotals>();
    for (const [event, own] of activities.flatMap((activity) => [...activity.statements])) {
      memoized(totals, event, () => new StatementTotals()).merge(own);
    }
    for (const [event, sum] of totals) {
      yield { ...names, EVENT_NAME: event, ...totalsColumns(sum) };
    }
  }
}

export const accountRows: RowProviders = {
  accounts: (context) => connectionCountRows(context, 'USER', 'HOST'),
  users: (context) => connectionCountRows(context, 'USER'),
  hosts: (context) => connectionCountRows(context, 'HOST'),
  events_statements_summary_by_account_by_event_name: (context) => statementSummaryRows(context, 'USER', 'HOST'),
  events_statements_summary_by_user_by_event_name: (context) => statementSummaryRows(context, 'USER'),
  events_statements_summary_by_host_by_event_name: (context) => statementSummaryRows(context, 'HOST'),
  events_statements_summary_global_by_event_name: (context) => statementSummaryRows(context),
};
