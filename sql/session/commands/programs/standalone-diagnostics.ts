/** Runs SIGNAL, RESIGNAL and GET DIAGNOSTICS outside a stored program, as a program body of one statement. */

import { chain, type ValueOrPromise } from '../../../../base/index.ts';
import type { Statement } from '../../../../parser/index.ts';
import { runStandaloneStatement } from '../../../execution/program/compiled-program.ts';
import type { ProgramSession } from './body-host.ts';
import { ResultSetRejectingWriter, StoredProgramHost } from './body-host.ts';

export function runOutsideProgram(session: ProgramSession, statement: Statement, source: Buffer): ValueOrPromise<void> {
  const host = new StoredProgramHost(session, { writer: new ResultSetRejectingWriter('procedure') });
  return chain(runStandaloneStatement(statement, source, host), () => undefined);
}
