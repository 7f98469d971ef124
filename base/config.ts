/**
 * Loads the configuration from four sources, of which later ones override earlier ones: defaults, one TOML file,
 * environment variables and command line flags. Every key is validated, and an unknown key is an error, so a typo never
 * goes unnoticed.
 *
 * The setting `sql-port` in the table `[server]` is the TOML key `server.sql-port` and the variable
 * SHOAL_SERVER_SQL_PORT.
 */

import { parse } from 'smol-toml';
import type { z } from 'zod';

export class ConfigError extends Error {
  override readonly name = 'ConfigError';
}

type Tree = { [key: string]: unknown };

function isTree(value: unknown): value is Tree {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

function merge(base: Tree, over: Tree): Tree {
  const merged: Tree = { ...base };
  for (const [key, value] of Object.entries(over)) {
    const old = merged[key];
    merged[key] = isTree(old) && isTree(value) ? merge(old, value) : value;
  }
  return merged;
}

function parseToml(text: string, path: string): Tree {
  try {
    return parse(text) as Tree;
  } catch (error) {
    throw new ConfigError(`${path}: ${error instanceof Error ? error.message.split('\n')[0] : String(error)}`);
  }
}

/** Converts the text of an environment variable to the value that TOML would give it. */
function parseScalar(text: string): unknown {
  if (text === 'true' || text === 'false') return text === 'true';
  return /^-?\d+(\.\d+)?$/.test(text) ? Number(text) : text;
}

/**
 * Recognizes the variables that Kubernetes sets in every container for a Service whose name begins with `shoal`, such
 * as SHOAL_SERVICE_HOST, SHOAL_PD_PORT=tcp://… and SHOAL_PORT_4000_TCP_ADDR. They are not Shoal settings.
 */
function isOfService(name: string, text: string | undefined): boolean {
  if (/_SERVICE_(HOST|PORT(_\w+)?)$/.test(name) || /_PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$/.test(name))
    return true;
  return name.endsWith('_PORT') && /^(tcp|udp|sctp):\/\//.test(text ?? '');
}

function fromEnvironment(defaults: Tree, variables: Readonly<Record<string, string | undefined>>): Tree {
  const tree: Tree = {};
  const known = new Set<string>();
  for (const [table, settings] of Object.entries(defaults)) {
    for (const key of Object.keys(isTree(settings) ? settings : {})) {
      const name = `SHOAL_${table}_${key}`.replaceAll('-', '_').toUpperCase();
      known.add(name);
      const text = variables[name];
      if (text !== undefined && !isOfService(name, text))
        tree[table] = { ...(tree[table] as Tree | undefined), [key]: parseScalar(text) };
    }
  }
  const unknown = Object.keys(variables).find(
    (name) => name.startsWith('SHOAL_') && !known.has(name) && !isOfService(name, variables[name]),
  );
  if (unknown !== undefined) throw new ConfigError(`unknown environment variable ${unknown}`);
  return tree;
}

function describe(issue: z.core.$ZodIssue): string {
  const at = issue.path.join('.');
  if (issue.code === 'unrecognized_keys') {
    return `unknown key ${issue.keys.map((key) => (at === '' ? key : `${at}.${key}`)).join(', ')}`;
  }
  return `${at}: ${issue.message}`;
}

export interface ConfigSources {
  readonly file?: { readonly path: string; readonly text: string } | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The values of the flags that were given, in the shape of the schema. */
  readonly flags: Readonly<Record<string, unknown>>;
}

/** Merges and validates the sources. Throws a ConfigError that names the key and the problem. */
export function loadConfig<Schema extends z.ZodType>(schema: Schema, sources: ConfigSources): z.infer<Schema> {
  const defaults = schema.parse({}) as Tree;
  const fromFile = sources.file === undefined ? {} : parseToml(sources.file.text, sources.file.path);
  const environment = fromEnvironment(defaults, sources.environment);
  const result = schema.safeParse(merge(merge(fromFile, environment), sources.flags as Tree));
  if (result.success) return result.data;
  const origin = sources.file === undefined ? 'configuration' : sources.file.path;
  throw new ConfigError(`${origin}: ${result.error.issues.map(describe).join('; ')}`);
}
