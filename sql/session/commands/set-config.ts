/** TiDB's SET CONFIG statement, which changes PD's scheduling settings. */

import { sqlErrors } from '../../../engine/index.ts';
import type { SetConfig } from '../../../parser/index.ts';
import { withoutSectionPrefix } from '../cluster/scheduling-names.ts';
import type { SessionWith } from '../state/session.ts';
import { requestFromPd } from './placement.ts';

/** Throws error 1105 for a setting that cannot be changed at run time, or one that PD rejects. */
export async function runSetConfig(
  session: SessionWith<'cluster'>,
  { target, name, value: given }: SetConfig,
  source: Buffer,
): Promise<void> {
  if (target.toLowerCase() !== 'pd') {
    const way = 'edit its configuration file and restart it; SET CONFIG changes only the scheduling settings of pd';
    throw sqlErrors.unknownError(`${target} cannot be reconfigured at run time: ${way}`);
  }
  if (given === 'default') throw sqlErrors.unknownError(`${name} requires an explicit value`);
  const isWord = given.kind === 'column' && given.table === undefined;
  const value = isWord
    ? given.name.name
    : (await session.statements.evaluate(source.subarray(given.start, given.end))).value;
  await requestFromPd(session, { kind: 'set', name: withoutSectionPrefix(name), value: String(value ?? '') });
}
