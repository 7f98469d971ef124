/** Runs the body of an event in an internal session. */

import { compiledProgram, runEvent as runEventBody } from '../../../execution/program/compiled-program.ts';
import type { ProgramInfo } from '../../../statement/program-info.ts';
import { CapturingWriter } from '../../state/capture.ts';
import type { Session } from '../../state/session.ts';
import { StoredProgramHost } from './body-host.ts';
import { runInProgramContext } from './program-settings.ts';

/** Discards the results of the event's queries. */
class DiscardingWriter extends CapturingWriter {
  override rows(): void {}
}

export async function runEvent(session: Session, info: ProgramInfo): Promise<void> {
  const host = { writer: new DiscardingWriter() };
  if (info.event !== undefined) session.state.variables.setByName('time_zone', info.event.timeZone);
  const program = compiledProgram(session.env.host, info);
  await runInProgramContext(session, program, () => runEventBody(program, new StoredProgramHost(session, host)));
}
