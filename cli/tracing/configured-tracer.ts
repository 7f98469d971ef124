/** Opens the tracer that the configuration and the environment ask for. */

import type { Logger } from '../../base/index.ts';
import type { Config } from '../config.ts';
import type { OpenTracer } from './open-tracer.ts';
import { traceSettingsOf } from './trace-settings.ts';

/** Returns undefined if no collector is configured. The OpenTelemetry code is then never loaded. */
export async function tracerOf({ trace }: Config, log: Logger): Promise<OpenTracer | undefined> {
  const settings = traceSettingsOf({
    config: trace,
    variables: process.env,
    // For example, shoal-sql or shoal-store.
    defaultServiceName: `shoal-${process.argv[2] ?? 'start'}`,
    warn: (message) => log.warn(message),
  });
  if (settings === undefined) return undefined;
  const { openTracer } = await import('./open-tracer.ts');
  return openTracer(settings);
}
