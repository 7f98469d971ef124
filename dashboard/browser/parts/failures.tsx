/** The columns of a list of failed statements. */

import type { FailedStatement } from '../../reports/api.ts';
import { count, timestampText } from '../format.ts';
import { Badge } from './layout.tsx';
import { type Column, column, numeric, wideColumn } from './table.tsx';

export const OTHER_DIGESTS = '(statements beyond the limit on digests)';

export const FAILURE_COLUMNS: Column<FailedStatement>[] = [
  wideColumn('Statement', ({ statement, digest, errno, message }) => (
    <>
      <code class="clamped">{statement ?? digest ?? OTHER_DIGESTS}</code>
      <p class="reason">
        <Badge tone="bad">{errno}</Badge> {message}
      </p>
    </>
  )),
  column('Database', ({ database }) => database ?? '–'),
  numeric('Failures', (failure) => failure.count, count),
  numeric('Latest', ({ atMs }) => atMs, timestampText),
];
