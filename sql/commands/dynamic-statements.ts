/** PREPARE, EXECUTE, DO. */

import { chain, type ValueOrPromise, whateverComes } from '../../base/index.ts';
import { Decimal, sqlErrors, type TypedValue } from '../../engine/index.ts';
import type { DoStatement, ExecuteStatement, PrepareStatement, Statement } from '../../parser/index.ts';
import { CapturingWriter } from '../session/capture.ts';
import { describePrepared } from '../session/describe-prepared.ts';
import type { Answer, Session } from '../session/session.ts';
import { isDiagnostics } from '../session/statement-kinds.ts';

/** Statements that PREPARE does not take: 1295. */
const UNPREPARABLE: ReadonlySet<Statement['kind']> = new Set([
  'prepare',
  'execute',
  'deallocate',
  'comment',
  'signal',
  'resignal',
  'get-diagnostics',
  'start-transaction',
  'savepoint',
  'rollback-to-savepoint',
  'release-savepoint',
  'xa',
  'use',
  'lock-tables',
  'unlock-tables',
  'lock-instance',
  'unlock-instance',
  'handler',
  'help',
  'load-data',
  'purge-binary-logs',
  'alter-database',
  'create-role',
]);
/** Of the commands that Shoal does not have. */
const UNPREPARABLE_COMMAND = /^(SHUTDOWN|RESTART|IMPORT|LOAD|CREATE SERVER)\b/;

export function isPreparable(statement: Statement): boolean {
  if (UNPREPARABLE.has(statement.kind) || isDiagnostics(statement)) return false;
  switch (statement.kind) {
    case 'create-view':
      return statement.mode !== 'alter';
    case 'table-maintenance':
      return statement.operation !== 'check';
    case 'explain':
      return statement.target.kind !== 'connection';
    case 'other':
      return !UNPREPARABLE_COMMAND.test(statement.command);
    default:
      return !/-program$/.test(statement.kind) || !('type' in statement) || statement.type === 'event';
  }
}

export function runPrepare(session: Session, statement: PrepareStatement, answer: Answer): ValueOrPromise<void> {
  const { name, source } = statement;
  // The former one is gone even if this one cannot be prepared.
  session.prepared.forgetNamed(name.name);
  const text = source.kind === 'text' ? source.text : textOf(session.functions.userVariable(source.name));
  const prepared = session.parsePrepared(Buffer.from(text, 'utf8'));
  if (!isPreparable(prepared.statement)) throw sqlErrors.unsupportedPs();
  return chain(describePrepared(session, prepared), () => {
    session.prepared.addNamed(name.name, prepared);
    session.ok(answer, 0, 'Statement prepared');
  });
}

/** An unset variable is the statement NULL, which does not parse. */
function textOf({ value }: TypedValue): string {
  if (value === null) return 'NULL';
  return value instanceof Uint8Array ? Buffer.from(value).toString('utf8') : String(value);
}

export function runExecute(session: Session, statement: ExecuteStatement, answer: Answer): ValueOrPromise<void> {
  const prepared = session.prepared.named(statement.name.name, 'EXECUTE');
  const parameters = statement.variables.map(({ name }) => ({
    ...session.functions.userVariable(name),
    store: (value: TypedValue) => session.functions.setUserVariable(name, value),
  }));
  if (prepared.isRunning === true) throw sqlErrors.psNoRecursion();
  prepared.isRunning = true;
  return whateverComes(
    () =>
      session.server.runningTrees.hold(prepared.memoryBytes, () => session.runPrepared(prepared, parameters, answer)),
    () => {
      prepared.isRunning = false;
    },
  );
}

/** DO evaluates and forgets. */
export async function runDo(session: Session, statement: DoStatement, source: Buffer, answer: Answer): Promise<void> {
  const texts = statement.expressions.map(({ start, end }) => source.toString('utf8', start, end));
  await session.runText(`SELECT ${texts.join(', ')}`, { writer: new CapturingWriter(), more: false });
  session.ok(answer);
}

/** A number out of an expression's value, for KILL and the like; undefined when it is none. */
export function integerOf({ value }: TypedValue): number | undefined {
  if (typeof value === 'number') return Math.trunc(value);
  if (typeof value === 'bigint') return Number(value);
  if (value instanceof Decimal) return Number(value.toBigInt());
  const parsed = typeof value === 'string' ? Number.parseInt(value, 10) : Number.NaN;
  return Number.isNaN(parsed) ? undefined : parsed;
}
