/** OpenTelemetry's environment variables. */

import { deepEqual, equal, match } from 'node:assert/strict';
import { test } from 'node:test';
import { traceSettingsOf } from '../../cli/tracing/trace-settings.ts';

function settingsWith(variables: Record<string, string>, config = {}) {
  const warnings: string[] = [];
  const settings = traceSettingsOf({
    config: { 'otlp-endpoint': '', 'sample-ratio': 1, ...config },
    variables: { OTEL_EXPORTER_OTLP_ENDPOINT: 'http://base/', ...variables },
    defaultServiceName: 'shoal-sql',
    warn: (message) => warnings.push(message),
  });
  return { ...settings, warnings };
}

test('OTEL_EXPORTER_OTLP_TRACES_ENDPOINT is used unchanged, unless the configuration names an endpoint', () => {
  const variables = { OTEL_EXPORTER_OTLP_TRACES_ENDPOINT: 'http://own/spans' };
  equal(settingsWith({}).url, 'http://base/v1/traces');
  equal(settingsWith(variables).url, 'http://own/spans');
  equal(settingsWith(variables, { 'otlp-endpoint': 'http://config' }).url, 'http://config/v1/traces');
});

test('tracing can be switched off', () => {
  equal(settingsWith({ OTEL_SDK_DISABLED: 'TRUE' }).url, undefined);
  equal(settingsWith({ OTEL_TRACES_EXPORTER: 'none' }).url, undefined);
});

test('OTEL_RESOURCE_ATTRIBUTES is decoded, and OTEL_SERVICE_NAME overrides the service name in it', () => {
  const variables = { OTEL_RESOURCE_ATTRIBUTES: 'service.name=db, team=a%2Cb' };
  deepEqual(settingsWith(variables).attributes, { 'service.name': 'db', team: 'a,b' });
  equal(settingsWith({ ...variables, OTEL_SERVICE_NAME: 'named' }).attributes?.['service.name'], 'named');
});

test('OTEL_TRACES_SAMPLER selects the sampler, and a configured ratio overrides it', () => {
  for (const [name, ratio, isParentBased] of [
    ['always_off', 0, false],
    ['traceidratio', 0.25, false],
    ['parentbased_always_on', 1, true],
    ['parentbased_traceidratio', 0.25, true],
  ] as const) {
    const settings = settingsWith({ OTEL_TRACES_SAMPLER: name, OTEL_TRACES_SAMPLER_ARG: '0.25' });
    deepEqual([settings.sampleRatio, settings.isParentBased, settings.warnings], [ratio, isParentBased, []]);
  }
  equal(settingsWith({ OTEL_TRACES_SAMPLER: 'always_off' }, { 'sample-ratio': 0.5 }).sampleRatio, 0.5);
});

test('an unsupported or malformed value of an OTEL_* environment variable raises a warning', () => {
  for (const [name, value, warning] of [
    ['OTEL_EXPORTER_OTLP_PROTOCOL', 'grpc', /grpc is not supported/],
    ['OTEL_TRACES_EXPORTER', 'zipkin', /zipkin is not supported/],
    ['OTEL_TRACES_SAMPLER', 'xray', /xray is not supported/],
    ['OTEL_RESOURCE_ATTRIBUTES', 'a', /is ignored/],
  ] as const)
    match(settingsWith({ [name]: value }).warnings.join(), warning);
});
