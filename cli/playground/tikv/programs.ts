/** Finds the two programs of a TiKV cluster, which Shoal neither contains nor downloads. */

import { accessSync, constants, statSync } from 'node:fs';
import { delimiter, resolve } from 'node:path';
import { ConfigError, tryOr } from '../../../base/index.ts';

/** The absolute paths of `pd-server` and `tikv-server`. */
export interface TikvPrograms {
  readonly pd: string;
  readonly store: string;
}

const WHERE_TO_GET = `Shoal does not include TiKV. Its makers distribute both programs for Linux and macOS through TiUP (https://tiup.io):
  tiup install pd:v8.5.7 tikv:v8.5.7
That puts them under ~/.tiup/components/. https://github.com/tikv/tikv also links to archives of them.
Add their folders to the PATH, or put both programs into one folder and name it: shoal playground --tikv FOLDER`;

function isProgram(path: string): boolean {
  return tryOr(false, () => {
    accessSync(path, constants.X_OK);
    return statSync(path).isFile();
  });
}

/** Searches the folder, or without one the PATH. Throws a ConfigError that says where to get missing programs. */
export function findTikvPrograms(folder: string | undefined): TikvPrograms {
  const folders = folder === undefined ? (process.env['PATH'] ?? '').split(delimiter).filter(Boolean) : [folder];
  const names = ['pd-server', 'tikv-server'];
  const found = names.map((name) => folders.map((each) => resolve(each, name)).find(isProgram));
  const [pd, store] = found;
  if (pd !== undefined && store !== undefined) return { pd, store };
  const missing = names.filter((_, at) => found[at] === undefined).join(' or ');
  throw new ConfigError(`there is no executable ${missing} in ${folder ?? 'the PATH'}.\n${WHERE_TO_GET}`);
}
