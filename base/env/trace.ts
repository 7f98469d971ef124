/**
 * The interface for distributed tracing. If tracing is disabled, `Env` has no tracer, so callers check for one first.
 * The current span propagates across promises without being passed explicitly.
 */

import type { ValueOrPromise } from '../value-or-promise.ts';

export interface SpanOptions {
  /** 'server' for handling a request, and 'client' for sending one. The default is an internal span. */
  readonly kind?: 'server' | 'client';
  /** A parent span from another process. The default is the current span. */
  readonly parent?: Uint8Array | undefined;
  /** Called only if the span is recorded. */
  readonly attributes?: () => Readonly<Record<string, string | number>>;
}

export interface Tracer {
  /** Runs `work` in a new span, which ends when the work settles. */
  span<T>(name: string, options: SpanOptions, work: () => ValueOrPromise<T>): ValueOrPromise<T>;
  /**
   * Returns the context of the current span (TRACE_PARENT_BYTES long) to send to another process, or undefined outside
   * a span.
   */
  carried(): Uint8Array | undefined;
}

/** A 16-byte trace id, an 8-byte span id and the flags, as in the W3C traceparent header. */
export const TRACE_PARENT_BYTES = 25;

const TRACE_PARENT = /^00-([0-9a-f]{32})-([0-9a-f]{16})-([0-9a-f]{2})$/;

/** Parses a W3C traceparent header into bytes. Returns undefined if it is invalid. */
export function traceParentOf(text: string): Uint8Array | undefined {
  const [, trace = '', span = '', flags = ''] = TRACE_PARENT.exec(text) ?? [];
  const isNone = /^0*$/;
  return isNone.test(trace) || isNone.test(span) ? undefined : Buffer.from(trace + span + flags, 'hex');
}
