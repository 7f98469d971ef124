/** Runs the body of an event in an internal session. */

import { compiledProgram, runEvent as runEventBody } from '../../../execution/program/compiled-program.ts';
import type { ProgramInfo } from '../../../statement/program-info.ts';
import { DISCARDING_WRITER } from '../../state/capture.ts';
import type { ProgramSession } from './body-host.ts';
import { StoredProgramHost } from './body-host.ts';
import { runInProgramContext } from './program-settings.ts';

export async function runEvent(session: ProgramSession, info: ProgramInfo): Promise<void> {
  const host = { writer: DISCARDING_WRITER };
  if (info.event !== undefined) session.state.variables.setByName('time_zone', info.event.timeZone);
  const program = compiledProgram(session.env.host, info);
  await runInProgramContext(session, program, () => runEventBody(program, new StoredProgramHost(session, host)));
}
