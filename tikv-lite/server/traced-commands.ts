/** Wraps commands so that a traced request runs in a child span of the client's span. */

import { TRACE_PARENT_BYTES, type Tracer } from '../../base/index.ts';

type Command = (request: never) => Promise<unknown>;

/** Trace ids in other formats, which TiKV's own clients may send, are ignored. */
function traceParentOf(request: unknown): Uint8Array | undefined {
  const { context } = request as { readonly context?: { readonly traceId?: Uint8Array } };
  return context?.traceId?.length === TRACE_PARENT_BYTES ? context.traceId : undefined;
}

export function withTracing<Commands extends Readonly<Record<string, Command>>>(
  tracer: Tracer | undefined,
  commands: Commands,
): Commands {
  if (tracer === undefined) return commands;
  const wrap = (name: string, run: Command): Command => {
    return (request) => {
      const parent = traceParentOf(request);
      if (parent === undefined) return run(request);
      return Promise.resolve(tracer.span(`store.${name}`, { kind: 'server', parent }, () => run(request)));
    };
  };
  return Object.fromEntries(Object.entries(commands).map(([name, run]) => [name, wrap(name, run)])) as Commands;
}
