/**
 * The types of command handlers. A command is a statement that runs without a query plan, such as SET, SHOW or COMMIT.
 * A module with several related commands exports one object that maps their statement kinds to handlers.
 */

import type { ValueOrPromise } from '../../../base/index.ts';
import type { Statement } from '../../../parser/index.ts';
import type { SchemaChange, StatementOf } from '../../statement/traits.ts';
import type { ResultDestination, Session } from '../state/session.ts';

/** Sends its result to `answer`, or throws a SqlError. `source` is the text that the statement's spans refer to. */
export type Handler<S> = (
  session: Session,
  statement: S,
  answer: ResultDestination,
  source: Buffer,
) => ValueOrPromise<void>;

export type CommandKind = Exclude<
  Statement['kind'],
  'query' | 'insert' | 'update' | 'delete' | 'flashback-to-timestamp' | SchemaChange['kind']
>;

export type Commands = { readonly [K in CommandKind]?: Handler<StatementOf<K>> };
