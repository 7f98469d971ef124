/**
 * The types of command handlers. A command is a statement that runs without a query plan, such as SET, SHOW or COMMIT.
 * A module with several related commands exports one object that maps their statement kinds to handlers. `In` is
 * the type of the session, which names the server's services that the handlers use (see `SessionWith`).
 */

import { chain, type ValueOrPromise } from '../../../base/index.ts';
import type { Statement } from '../../../parser/index.ts';
import type { SchemaChange, StatementOf } from '../../statement/traits.ts';
import type { ResultDestination, Session } from '../state/session.ts';
import { type ResultRows, sendRows } from './rows.ts';

/** Sends its result to `answer`, or throws a SqlError. `source` is the text that the statement's spans refer to. */
export type Handler<S, In extends Session = Session> = (
  session: In,
  statement: S,
  answer: ResultDestination,
  source: Buffer,
) => ValueOrPromise<void>;

export type CommandKind = Exclude<
  Statement['kind'],
  'query' | 'insert' | 'update' | 'delete' | 'flashback-to-timestamp' | SchemaChange['kind']
>;

export type Commands<In extends Session = Session> = { readonly [K in CommandKind]?: Handler<StatementOf<K>, In> };

/** The rows of a command, a query that selects them, or a function that sends them. */
export type CommandResult =
  ResultRows | { readonly query: string } | ((answer: ResultDestination) => ValueOrPromise<void>);

/** A command that returns its result instead of sending it. If it returns nothing, the client gets an OK packet. */
export type Command<S, In extends Session = Session> = (
  session: In,
  statement: S,
  source: Buffer,
) => ValueOrPromise<void> | ValueOrPromise<CommandResult | undefined>;

/** Returns the handler that runs a command and sends its result. */
export function handlerOf<S, In extends Session = Session>(command: Command<S, In>): Handler<S, In> {
  return (session, statement, answer, source) =>
    chain(command(session, statement, source) as ValueOrPromise<CommandResult | undefined>, (result) => {
      if (result === undefined) return session.ok(answer);
      if (typeof result === 'function') return result(answer);
      return 'query' in result ? session.statements.runText(result.query, answer) : sendRows(session, result, answer);
    });
}
