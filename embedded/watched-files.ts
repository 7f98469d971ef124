/**
 * Expands the `files` option of `prepared`. Each entry is a file, a directory, or a glob pattern with `*`, `**` and
 * `?`.
 */

import { existsSync, readdirSync, statSync } from 'node:fs';
import { join, sep } from 'node:path';

const WILD = /[*?]/;

/**
 * Returns the sorted paths, with forward slashes. Throws if an entry matches nothing, because a typo would otherwise go
 * unnoticed.
 */
export function filesOf(names: readonly string[]): readonly string[] {
  return [...new Set(names.flatMap(filesOfOne))].sort();
}

function filesOfOne(name: string): readonly string[] {
  const found = WILD.test(name) ? fitting(name) : existsSync(name) ? below(name) : [];
  if (found.length === 0) throw new Error(`${name}: no such file`);
  return found;
}

function below(path: string): readonly string[] {
  if (!statSync(path).isDirectory()) return [path];
  return readdirSync(path, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name).split(sep).join('/'));
}

function fitting(pattern: string): readonly string[] {
  const parts = pattern.split('/');
  const fixed =
    parts
      .slice(
        0,
        parts.findIndex((part) => WILD.test(part)),
      )
      .join('/') || (pattern.startsWith('/') ? '/' : '.');
  const expression = new RegExp(
    `^${pattern
      .replace(/^\.\//, '')
      .split(/(\*\*\/|\*\*|\*|\?)/)
      .map(piece)
      .join('')}$`,
  );
  return existsSync(fixed) ? below(fixed).filter((path) => expression.test(path)) : [];
}

function piece(text: string): string {
  switch (text) {
    case '**/':
      return '(?:.*/)?';
    case '**':
      return '.*';
    case '*':
      return '[^/]*';
    case '?':
      return '[^/]';
    default:
      return text.replace(/[\\^$.+()[\]{}|]/g, '\\$&');
  }
}
