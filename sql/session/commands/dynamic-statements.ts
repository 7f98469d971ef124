/** PREPARE, EXECUTE and DEALLOCATE PREPARE, and the simple commands DO, USE and HELP. */

import { chain, type ValueOrPromise, withFinally } from '../../../base/index.ts';
import { Decimal, sqlErrors, type TypedValue } from '../../../engine/index.ts';
import type { DoStatement, ExecuteStatement, PrepareStatement } from '../../../parser/index.ts';
import { traitsOf } from '../../statement/traits.ts';
import { CapturingWriter } from '../state/capture.ts';
import type { ResultDestination, Session, SessionWith } from '../state/session.ts';
import { type Commands, handlerOf } from './command.ts';
import { describePrepared } from './describe-prepared.ts';

export const SESSION_COMMANDS = {
  use: handlerOf((session, { database }) => session.useDatabase(database.name)),
  do: handlerOf(runDo),
  prepare: runPrepare,
  execute: runExecute,
  deallocate: handlerOf((session, { name }) => session.prepared.deleteNamed(name.name)),
  help: handlerOf(() => ({ query: "SELECT '' AS name, '' AS description, '' AS example LIMIT 0" })),
  comment: (session, _, answer) => session.ok(answer),
} satisfies Commands<SessionWith<'runningStatementMemory'>>;

function runPrepare(session: Session, statement: PrepareStatement, answer: ResultDestination): ValueOrPromise<void> {
  const { name, source } = statement;
  // A previous statement of this name is deallocated even if the new one fails to prepare.
  session.usage.counters.add('Com_stmt_prepare');
  session.prepared.deleteNamedIfExists(name.name);
  const text = source.kind === 'text' ? source.text : textOf(session.functions.userVariable(source.name));
  const prepared = session.statements.parsePrepared(Buffer.from(text, 'utf8'));
  if (!traitsOf(prepared.statement).isPreparable) throw sqlErrors.unsupportedPs();
  return chain(describePrepared(session, prepared.text), () => {
    session.prepared.addNamed(name.name, prepared);
    session.ok(answer, 0, 'Statement prepared');
  });
}

/** An unset variable is the statement NULL, which does not parse. */
function textOf({ value }: TypedValue): string {
  if (value === null) return 'NULL';
  return value instanceof Uint8Array ? Buffer.from(value).toString('utf8') : String(value);
}

function runExecute(
  session: SessionWith<'runningStatementMemory'>,
  statement: ExecuteStatement,
  answer: ResultDestination,
): ValueOrPromise<void> {
  const prepared = session.prepared.named(statement.name.name, 'EXECUTE');
  const parameters = statement.variables.map(({ name }) => ({
    ...session.functions.userVariable(name),
    store: (value: TypedValue) => session.functions.setUserVariable(name, value),
  }));
  if (prepared.isRunning === true) throw sqlErrors.psNoRecursion();
  session.usage.counters.add('Com_stmt_execute');
  prepared.isRunning = true;
  return withFinally(
    () =>
      session.server.runningStatementMemory.withMemoryCharged(prepared.memoryBytes, () =>
        session.statements.runPrepared(prepared, parameters, answer),
      ),
    () => {
      prepared.isRunning = false;
    },
  );
}

/** DO evaluates its expressions and discards the results. */
async function runDo(session: Session, statement: DoStatement, source: Buffer): Promise<void> {
  const texts = statement.expressions.map(({ start, end }) => source.toString('utf8', start, end));
  await session.statements.runText(`SELECT ${texts.join(', ')}`, {
    writer: new CapturingWriter(),
    more: false,
    isExpression: true,
  });
}

/** Converts a value to an integer for statements such as KILL. Returns undefined if it is not a number. */
export function integerOf({ value }: TypedValue): number | undefined {
  if (typeof value === 'number') return Math.trunc(value);
  if (typeof value === 'bigint') return Number(value);
  if (value instanceof Decimal) return Number(value.toBigInt());
  const parsed = typeof value === 'string' ? Number.parseInt(value, 10) : Number.NaN;
  return Number.isNaN(parsed) ? undefined : parsed;
}
