/**
 * Loads the configuration from four sources, of which later ones override earlier ones: defaults, one TOML file,
 * environment variables and command line flags. Every key is validated, and an unknown key is an error, so a typo never
 * goes unnoticed.
 *
 * The setting `sql-port` in the table `[server]` is the TOML key `server.sql-port` and the variable
 * SHOAL_SERVER_SQL_PORT.
 */

import type { z } from 'zod';
import { ConfigError, ConfigFile, type ConfigTree, isConfigTree } from './config-file.ts';
import { closestName } from './spelling.ts';

function merge(base: ConfigTree, over: ConfigTree): ConfigTree {
  const merged: ConfigTree = { ...base };
  for (const [key, value] of Object.entries(over)) {
    const old = merged[key];
    merged[key] = isConfigTree(old) && isConfigTree(value) ? merge(old, value) : value;
  }
  return merged;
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
function isKubernetesServiceVariable(name: string, text: string | undefined): boolean {
  if (/_SERVICE_(HOST|PORT(_\w+)?)$/.test(name) || /_PORT_\d+_(TCP|UDP|SCTP)(_(PROTO|PORT|ADDR))?$/.test(name))
    return true;
  return name.endsWith('_PORT') && /^(tcp|udp|sctp):\/\//.test(text ?? '');
}

function fromEnvironment(defaults: ConfigTree, variables: Readonly<Record<string, string | undefined>>): ConfigTree {
  const tree: ConfigTree = {};
  const known = new Set<string>();
  for (const [table, settings] of Object.entries(defaults)) {
    for (const key of Object.keys(isConfigTree(settings) ? settings : {})) {
      const name = `SHOAL_${table}_${key}`.replaceAll('-', '_').toUpperCase();
      known.add(name);
      const text = variables[name];
      if (text !== undefined && !isKubernetesServiceVariable(name, text))
        tree[table] = { ...(tree[table] as ConfigTree | undefined), [key]: parseScalar(text) };
    }
  }
  const unknown = Object.keys(variables).find(
    (name) => name.startsWith('SHOAL_') && !known.has(name) && !isKubernetesServiceVariable(name, variables[name]),
  );
  if (unknown !== undefined)
    throw new ConfigError(`unknown environment variable ${unknown}${suggestion(closestName(unknown, [...known]))}`);
  return tree;
}

function suggestion(name: string | undefined): string {
  return name === undefined ? '' : ` (did you mean ${name}?)`;
}

/** Returns the key or table that is probably meant: one with a similar name, at best in the same table. */
function intendedKey(defaults: ConfigTree, path: readonly PropertyKey[]): string | undefined {
  const keys = Object.entries(defaults).flatMap(([table, settings]) =>
    Object.keys(isConfigTree(settings) ? settings : {}).map((key) => ({ table, key })),
  );
  const given = String(path.at(-1));
  const among = (candidates: typeof keys): string | undefined => {
    const names = candidates.map(({ key }) => key);
    const isPartOf = (name: string): boolean => `-${name}-`.includes(`-${given.replaceAll('_', '-')}-`);
    const name = closestName(given, names) ?? names.find(isPartOf);
    const found = candidates.find(({ key }) => key === name);
    return found && `${found.table}.${found.key}`;
  };
  if (path.length === 1) return closestName(given, Object.keys(defaults)) ?? among(keys);
  return among(keys.filter(({ table }) => table === path[0])) ?? among(keys);
}

function hasKey(tree: unknown, [table, key]: readonly PropertyKey[]): boolean {
  const settings = isConfigTree(tree) ? tree[String(table)] : undefined;
  return key === undefined ? settings !== undefined : isConfigTree(settings) && String(key) in settings;
}

export interface ConfigSources {
  readonly file?: { readonly path: string; readonly text: string } | undefined;
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** The values of the flags that were given, in the shape of the schema. */
  readonly flags: Readonly<Record<string, unknown>>;
}

/** Merges and validates the sources. Throws a ConfigError that names the key and the problem. */
export function loadConfig<Schema extends z.ZodType>(schema: Schema, sources: ConfigSources): z.infer<Schema> {
  const defaults = schema.parse({}) as ConfigTree;
  const file = sources.file && new ConfigFile(sources.file.path, sources.file.text);
  const overrides = merge(fromEnvironment(defaults, sources.environment), sources.flags as ConfigTree);
  const result = schema.safeParse(merge(file?.values ?? {}, overrides));
  if (result.success) return result.data;
  const origin = (path: readonly PropertyKey[]): string =>
    file === undefined || hasKey(overrides, path) ? 'configuration' : file.locate(path);
  const problems = result.error.issues.flatMap((issue) => {
    if (issue.code !== 'unrecognized_keys') return `${origin(issue.path)}: ${issue.path.join('.')}: ${issue.message}`;
    const paths = issue.keys.map((key) => [...issue.path, key]);
    return paths.map(
      (path) => `${origin(path)}: unknown key ${path.join('.')}${suggestion(intendedKey(defaults, path))}`,
    );
  });
  throw new ConfigError(problems.join('; '));
}
