/** SET CONFIG: how the placement drivers schedule regions, as TiDB changes it. */

import { sqlErrors } from '../../engine/index.ts';
import type { SetConfig } from '../../parser/index.ts';
import { settingNamed } from '../cluster/scheduling-names.ts';
import type { Answer, Session } from '../session/session.ts';
import { askDriver } from './placement.ts';

/** Throws 1105 for what no process changes while it runs, and for what the placement driver refuses. */
export async function runSetConfig(
  session: Session,
  { target, name, value: given }: SetConfig,
  answer: Answer,
  source: Buffer,
): Promise<void> {
  if (target.toLowerCase() !== 'pd') {
    const way = 'change its configuration file and start it again; of pd the settings of scheduling can be changed';
    throw sqlErrors.unknownError(`${target} takes no settings while it runs: ${way}`);
  }
  if (given === 'default') throw sqlErrors.unknownError(`${name} has to be given a value`);
  const isWord = given.kind === 'column' && given.table === undefined;
  const value = isWord
    ? given.name.name
    : (await session.statements.evaluate(source.subarray(given.start, given.end))).value;
  await askDriver(session, { kind: 'set', name: settingNamed(name), value: String(value ?? '') });
  session.ok(answer);
}
