/** Runs SIGNAL, RESIGNAL and GET DIAGNOSTICS outside a stored program, as a program body of one statement. */

import { chain, type ValueOrPromise } from '../../../../base/index.ts';
import type { Statement } from '../../../../parser/index.ts';
import { compileStandalone } from '../../../execution/program/compiled-program.ts';
import type { Answer, Session } from '../../state/session.ts';
import { BodyHost, RefusingWriter } from './body-host.ts';

export function runOutsideProgram(
  session: Session,
  statement: Statement,
  answer: Answer,
  source: Buffer,
): ValueOrPromise<void> {
  const host = new BodyHost(session, {
    inner: undefined,
    outer: undefined,
    writer: new RefusingWriter('procedure'),
    handled: () => undefined,
  });
  return chain(compileStandalone(statement, source).run(host), () => session.ok(answer));
}
