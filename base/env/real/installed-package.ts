/**
 * Finds the files of the installed package that an application's bundler cannot include: the script of the worker
 * thread and the native storage engine. The running code may be the package itself, or a copy in such a bundle.
 */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { runInThisContext } from 'node:vm';
import { tryOr } from '../../bugs.ts';
import { build } from '../../version.ts';

function isThisBuild(directory: string): boolean {
  return tryOr(undefined, () => JSON.parse(readFileSync(join(directory, 'package.json'), 'utf8')).shoalBuild) === build;
}

/** Returns the package's `dist/program`, or undefined if the same build is not installed near the application. */
export function programDirectory(): string | undefined {
  // The package is CommonJS, so its own file name is undefined inside a bundle that is an ES module.
  const own = tryOr(undefined, () => fileURLToPath(import.meta.url));
  if (own !== undefined && isThisBuild(dirname(own))) return dirname(own);
  return [own, process.argv[1], 'index.js']
    .map((file) => tryOr(undefined, () => dirname(createRequire(resolve(file ?? '')).resolve('shoal'))))
    .find((directory) => directory !== undefined && isThisBuild(directory));
}

/**
 * Loads a dependency of the installed package, or returns undefined if it cannot be loaded. It uses the loader of the main
 * context, because Jest's jsdom context lacks some of Node's globals.
 */
export function loadInstalled<T>(name: string): T | undefined {
  const directory = programDirectory();
  if (directory === undefined) return undefined;
  return tryOr(undefined, () => {
    const modules = (runInThisContext('process') as NodeJS.Process).getBuiltinModule('node:module');
    return modules.createRequire(join(directory, 'index.js'))(name) as T;
  });
}
