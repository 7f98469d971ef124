/** A command is a statement that needs no plan. A family of commands exports its handlers as one table. */

import type { ValueOrPromise } from '../../base/index.ts';
import type { Statement } from '../../parser/index.ts';
import type { Answer, Session } from '../session/session.ts';
import type { SchemaChange, StatementOf } from '../statement/traits.ts';

/** Sends its result to `answer`, or throws a SqlError. `source` is the text that the statement's spans refer to. */
export type Handler<S> = (session: Session, statement: S, answer: Answer, source: Buffer) => ValueOrPromise<void>;

export type CommandKind = Exclude<Statement['kind'], 'query' | 'insert' | 'update' | 'delete' | SchemaChange['kind']>;

export type Commands = { readonly [K in CommandKind]?: Handler<StatementOf<K>> };
