/** Statements that somebody looks after: they take turns by their resource group, and leave spans. */

import type { ValueOrPromise } from '../../base/index.ts';
import { type TracedSession, tracedStatement } from '../monitoring/traced-statement.ts';
import { OWN_CONNECTION } from '../session/limits.ts';
import type { ServerContext } from '../session/server-context.ts';
import { type GroupedSession, GroupedStatement } from './grouped-statement.ts';

/** Without resource groups and spans statements go on as if there were no such thing. */
export function isWatching({ resources, env }: Pick<ServerContext, 'resources' | 'env'>): boolean {
  return resources.isOn || env.tracer !== undefined;
}

export interface WatchedSession extends GroupedSession, TracedSession {
  readonly server: Pick<ServerContext, 'resources' | 'env'>;
  readonly state: GroupedSession['state'];
  /** Of the running statement. */
  turn: GroupedStatement | undefined;
}

export function watched(session: WatchedSession, text: Buffer, run: () => ValueOrPromise<void>): ValueOrPromise<void> {
  const { resources, env } = session.server;
  if (session.connectionId === OWN_CONNECTION) return run();
  const inTurn = (): ValueOrPromise<void> => {
    if (!resources.isOn) return run();
    session.turn = new GroupedStatement(session, resources, text);
    return session.turn.run(run);
  };
  return env.tracer === undefined ? inTurn() : tracedStatement(env.tracer, session, text, inTurn);
}
