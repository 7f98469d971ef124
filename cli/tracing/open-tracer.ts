/** Exports trace spans to an OpenTelemetry collector with OTLP over HTTP. Loaded only if a collector is configured. */

import { type Context, context, ROOT_CONTEXT, type Span, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http';
import { resourceFromAttributes } from '@opentelemetry/resources';
import {
  BasicTracerProvider,
  BatchSpanProcessor,
  ParentBasedSampler,
  TraceIdRatioBasedSampler,
} from '@opentelemetry/sdk-trace-base';
import { isPromise, TRACE_PARENT_BYTES, type Tracer, version } from '../../base/index.ts';
import type { TraceSettings } from './trace-settings.ts';

const KINDS = { server: SpanKind.SERVER, client: SpanKind.CLIENT } as const;

export interface OpenTracer extends Tracer {
  /** Flushes the remaining spans. */
  close(): Promise<void>;
}

export function openTracer({ url, sampleRatio, isParentBased, attributes }: TraceSettings): OpenTracer {
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
  const exporter = new OTLPTraceExporter({ url });
  const root = new TraceIdRatioBasedSampler(sampleRatio);
  const provider = new BasicTracerProvider({
    resource: resourceFromAttributes({ 'service.version': version, ...attributes }),
    sampler: isParentBased ? new ParentBasedSampler({ root }) : root,
    // The batch processor buffers a bounded number of spans and drops the excess.
    spanProcessors: [new BatchSpanProcessor(exporter)],
  });
  const spans = provider.getTracer('shoal', version);
  return {
    span(name, options, work) {
      const outside = options.parent === undefined ? context.active() : contextOf(options.parent);
      const span = spans.startSpan(name, options.kind === undefined ? {} : { kind: KINDS[options.kind] }, outside);
      if (span.isRecording()) span.setAttributes(options.attributes?.() ?? {});
      return context.with(trace.setSpan(outside, span), () => runAndEndSpan(span, work));
    },
    carried() {
      const running = trace.getSpanContext(context.active());
      if (running === undefined) return undefined;
      const flags = running.traceFlags.toString(16).padStart(2, '0');
      return Buffer.from(running.traceId + running.spanId + flags, 'hex');
    },
    close: () => provider.shutdown(),
  };
}

/** Returns the context of a remote parent span. If `parent` is malformed, a new trace begins. */
function contextOf(parent: Uint8Array): Context {
  if (parent.length !== TRACE_PARENT_BYTES) return ROOT_CONTEXT;
  const text = Buffer.from(parent).toString('hex');
  return trace.setSpanContext(ROOT_CONTEXT, {
    traceId: text.slice(0, 32),
    spanId: text.slice(32, 48),
    traceFlags: Number.parseInt(text.slice(48), 16),
    isRemote: true,
  });
}

function runAndEndSpan<T>(span: Span, work: () => T): T {
  const failed = (error: unknown): never => {
    span.setStatus({ code: SpanStatusCode.ERROR, message: error instanceof Error ? error.name : 'error' });
    span.end();
    throw error;
  };
  try {
    const done = work();
    if (!isPromise(done)) {
      span.end();
      return done;
    }
    return done.then((value) => {
      span.end();
      return value;
    }, failed) as T;
  } catch (error) {
    return failed(error);
  }
}
