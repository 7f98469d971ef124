/**
 * Combines the `[trace]` configuration with OpenTelemetry's environment variables. The configuration takes precedence.
 *
 * https://opentelemetry.io/docs/specs/otel/configuration/sdk-environment-variables/
 */

export interface TraceSettings {
  /** The whole URL to which spans are posted. */
  readonly url: string;
  readonly sampleRatio: number;
  /** Whether a span with a parent follows the parent's sampling decision. */
  readonly isParentBased: boolean;
  /** Attributes of the resource, including `service.name`. */
  readonly attributes: Readonly<Record<string, string>>;
}

export interface TraceSources {
  readonly config: { readonly 'otlp-endpoint': string; readonly 'sample-ratio': number };
  readonly variables: Readonly<Record<string, string | undefined>>;
  readonly defaultServiceName: string;
  /** Receives a message for each variable that has no effect. */
  readonly warn: (message: string) => void;
}

/** Returns undefined where tracing is off. */
export function traceSettingsOf(sources: TraceSources): TraceSettings | undefined {
  const { config, variables, warn } = sources;
  const word = (name: string): string => variables[name]?.trim().toLowerCase() ?? '';
  const exporters = word('OTEL_TRACES_EXPORTER') || 'otlp';
  if (word('OTEL_SDK_DISABLED') === 'true' || exporters === 'none') return undefined;
  if (exporters !== 'otlp') warn(`OTEL_TRACES_EXPORTER=${exporters} is not supported; spans are exported only by OTLP`);
  const url =
    tracesUrl(config['otlp-endpoint']) ||
    variables['OTEL_EXPORTER_OTLP_TRACES_ENDPOINT'] ||
    tracesUrl(variables['OTEL_EXPORTER_OTLP_ENDPOINT']);
  if (url === '') return undefined;
  const protocol = word('OTEL_EXPORTER_OTLP_TRACES_PROTOCOL') || word('OTEL_EXPORTER_OTLP_PROTOCOL') || 'http/json';
  if (protocol !== 'http/json')
    warn(
      `the OTLP protocol ${protocol} is not supported; spans are sent as http/json, which needs the collector's HTTP port`,
    );
  const attributes = { 'service.name': sources.defaultServiceName, ...resourceAttributes(sources) };
  attributes['service.name'] = variables['OTEL_SERVICE_NAME'] || attributes['service.name'];
  return { url, attributes, ...samplerOf(word('OTEL_TRACES_SAMPLER'), word('OTEL_TRACES_SAMPLER_ARG'), sources) };
}

function tracesUrl(base: string | undefined): string {
  return base ? `${base.replace(/\/+$/, '')}/v1/traces` : '';
}

function samplerOf(
  name: string,
  argument: string,
  { config, warn }: TraceSources,
): Pick<TraceSettings, 'sampleRatio' | 'isParentBased'> {
  const configured = { sampleRatio: config['sample-ratio'], isParentBased: true };
  if (name === '' || configured.sampleRatio !== 1) return configured;
  const [, parentBased, kind] = /^(parentbased_)?(always_on|always_off|traceidratio)$/.exec(name) ?? [];
  const sampleRatio = kind === 'traceidratio' ? Number(argument || 1) : Number(kind === 'always_on');
  if (kind === undefined) warn(`OTEL_TRACES_SAMPLER=${name} is not supported; using parentbased_always_on`);
  else if (sampleRatio >= 0 && sampleRatio <= 1) return { sampleRatio, isParentBased: parentBased !== undefined };
  else warn(`OTEL_TRACES_SAMPLER_ARG=${argument} is not a number from 0 to 1; using parentbased_always_on`);
  return configured;
}

function resourceAttributes({ variables, warn }: TraceSources): Record<string, string> {
  const pairs = (variables['OTEL_RESOURCE_ATTRIBUTES'] ?? '').split(',').filter((pair) => pair.trim() !== '');
  try {
    return Object.fromEntries(
      pairs.map((pair) => {
        const [name, value] = pair.split(/=(.*)/s, 2).map((part) => decodeURIComponent(part.trim()));
        if (!name || value === undefined) throw new URIError(pair);
        return [name, value];
      }),
    );
  } catch (error) {
    if (!(error instanceof URIError)) throw error;
    warn('OTEL_RESOURCE_ATTRIBUTES is not of the form name=value,name=value; it is ignored');
    return {};
  }
}
