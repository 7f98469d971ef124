/**
 * Creates the tracing span of a statement. Its parent is taken from a sqlcommenter comment (`traceparent='00-…'`), if
 * there is one.
 */

import { type Tracer, traceParentOf, type ValueOrPromise } from '../../../base/index.ts';
import { digestText, type ParserMode } from '../../../parser/index.ts';

/** Only the start and the end of the statement are searched for the comment. */
const SEARCHED_BYTES = 1024;
const TRACE_PARENT = /traceparent\s*=\s*['"]?(00-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2})/;

const FIRST_WORD = /^(?:\s|\(|\/\*[\s\S]*?\*\/)*(\w+)/;

function findTraceParent(text: Buffer): Uint8Array | undefined {
  const start = text.toString('latin1', 0, SEARCHED_BYTES);
  const end = text.toString('latin1', Math.max(0, text.length - SEARCHED_BYTES));
  const found = TRACE_PARENT.exec(end) ?? TRACE_PARENT.exec(start);
  return found?.[1] === undefined ? undefined : traceParentOf(found[1]);
}

export interface TracedSession {
  readonly user: string;
  readonly connectionId: number;
  readonly state: { readonly database: string | null; readonly sqlMode: ParserMode };
}

export function tracedStatement(
  tracer: Tracer,
  { user, connectionId, state }: TracedSession,
  text: Buffer,
  run: () => ValueOrPromise<void>,
): ValueOrPromise<void> {
  const name = FIRST_WORD.exec(text.toString('latin1', 0, SEARCHED_BYTES))?.[1]?.toUpperCase() ?? 'STATEMENT';
  const attributes = () => ({
    'db.system.name': 'mysql',
    'db.namespace': state.database ?? '',
    // The digest text contains no literal values.
    'db.query.text': digestText(text, state.sqlMode),
    'db.operation.name': name,
    'db.user': user,
    'db.connection_id': connectionId,
  });
  return tracer.span(name, { kind: 'server', parent: findTraceParent(text), attributes }, run);
}
