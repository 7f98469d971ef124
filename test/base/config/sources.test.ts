import assert from 'node:assert/strict';
import { test } from 'node:test';
import { z } from 'zod';
import { ConfigError, loadConfig } from '../../../base/index.ts';

const server = z.strictObject({
  host: z.string().default('127.0.0.1'),
  'sql-port': z.number().int().max(65_535).default(4000),
});
const schema = z.strictObject({ server: server.default(server.parse({})) });

function load(
  text: string | undefined,
  environment: Record<string, string> = {},
  flags: Record<string, unknown> = {},
): unknown {
  return loadConfig(schema, {
    file: text === undefined ? undefined : { path: 'shoal.toml', text },
    environment,
    flags,
  });
}

function refusal(action: () => unknown): string {
  try {
    action();
  } catch (error) {
    assert.ok(error instanceof ConfigError);
    return error.message;
  }
  return assert.fail('a ConfigError was expected');
}

test('flags override the environment, which overrides the file, which overrides the defaults', () => {
  assert.deepEqual(load(undefined), { server: { host: '127.0.0.1', 'sql-port': 4000 } });
  assert.deepEqual(load('[server]\nsql-port = 1'), { server: { host: '127.0.0.1', 'sql-port': 1 } });
  assert.deepEqual(load('[server]\nsql-port = 1', { SHOAL_SERVER_SQL_PORT: '2' }), {
    server: { host: '127.0.0.1', 'sql-port': 2 },
  });
  assert.deepEqual(load('[server]\nsql-port = 1', { SHOAL_SERVER_SQL_PORT: '2' }, { server: { 'sql-port': 3 } }), {
    server: { host: '127.0.0.1', 'sql-port': 3 },
  });
});

test('an unknown configuration key from any source is refused with an error that names it', () => {
  assert.match(
    refusal(() => load('[server]\nsqlport = 1')),
    /shoal\.toml: line 2: unknown key server\.sqlport \(did you mean server\.sql-port\?\)/,
  );
  assert.match(
    refusal(() => load('[sevrer]\nhost = "x"')),
    /unknown key sevrer/,
  );
  assert.match(
    refusal(() => load(undefined, { SHOAL_SERVER_SQLPORT: '1' })),
    /unknown environment variable SHOAL_SERVER_SQLPORT/,
  );
});

test('environment variables that Kubernetes generates for a Service are ignored', () => {
  const address = 'tcp://10.0.0.7:4000';
  const variables = {
    SHOAL_SERVICE_HOST: '10.0.0.7',
    SHOAL_SERVICE_PORT: '4000',
    SHOAL_SERVICE_PORT_MYSQL: '4000',
    SHOAL_PORT: address,
    SHOAL_PORT_4000_TCP: address,
    SHOAL_PORT_4000_TCP_PROTO: 'tcp',
    SHOAL_PORT_4000_TCP_PORT: '4000',
    SHOAL_PORT_4000_TCP_ADDR: '10.0.0.7',
    SHOAL_PD_SERVICE_HOST: '10.0.0.8',
    // Kubernetes sets this for a Service named shoal-server-sql.
    SHOAL_SERVER_SQL_PORT: address,
  };
  assert.deepEqual(load(undefined, variables), { server: { host: '127.0.0.1', 'sql-port': 4000 } });
  assert.match(
    refusal(() => load(undefined, { SHOAL_PORT: '4000' })),
    /unknown environment variable SHOAL_PORT/,
  );
});

test('an invalid value is reported with its key, and a syntax error with its file', () => {
  assert.match(
    refusal(() => load('[server]\nsql-port = "x"')),
    /server\.sql-port/,
  );
  assert.match(
    refusal(() => load('[server]\nsql-port = 70000')),
    /server\.sql-port/,
  );
  assert.match(
    refusal(() => load('[server\n')),
    /^shoal\.toml: /,
  );
});

test('a mistake in the file is reported with its line, its key and the likely cause', () => {
  const cases: readonly (readonly [string, RegExp])[] = [
    ['[server]\nsql_port = 1', /line 2: unknown key server\.sql_port \(did you mean server\.sql-port\?\)$/],
    ['[server]\nport = 1', /line 2: unknown key server\.port \(did you mean server\.sql-port\?\)$/],
    ['host = "x"', /line 1: unknown key host \(did you mean server\.host\?\)$/],
    ['\n[sevrer]', /line 2: unknown key sevrer \(did you mean server\?\)$/],
    ['[server]\ncolour = 1', /unknown key server\.colour$/],
    ['[server]\r\n\r\nsql-port = "x"', /line 3: server\.sql-port: /],
    ['[server]\nhost = localhost', /line 2: server\.host: .*text must be in quotes/],
    ['[server]\nhost = “x”', /line 2: server\.host: .*straight quotes/],
    ['[server]\nhost = "C:\\Users\\me"', /line 2: server\.host: .*single quotes/],
    ['[server]\nhost = "C:\\temp\\new"', /line 2: server\.host: .*single quotes/],
    ['[server]\nhost = "K\ufffdse"', /line 2: server\.host: the text is not valid UTF-8/],
  ];
  for (const [text, message] of cases)
    assert.match(
      refusal(() => load(text)),
      message,
    );
});

test('config file comments may have any encoding, and the error for an invalid flag does not blame the file', () => {
  assert.deepEqual(load("# K\ufffdse\r[server]\rhost = 'C:\\temp'"), {
    server: { host: 'C:\\temp', 'sql-port': 4000 },
  });
  assert.match(
    refusal(() => load('[server]\nsql-port = 1', {}, { server: { 'sql-port': 70_000 } })),
    /^configuration: server\.sql-port/,
  );
});
