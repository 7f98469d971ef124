/** Checks the relative links of the Markdown files in the package, which contains the manual but no source files. */

import { existsSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';

function withoutCodeBlocks(path: string): string {
  return readFileSync(path, 'utf8').replace(/^```[\s\S]*?^```$/gm, '');
}

/** Returns the anchors that GitHub generates for the headings of a page. */
function anchorsOf(path: string): readonly string[] {
  return [...withoutCodeBlocks(path).matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replace(/[^\w -]/g, '')
      .replaceAll(' ', '-'),
  );
}

/** Returns the links that lead to no entry of `files`, or to no heading. `files` are paths relative to `root`. */
export function brokenLinks(root: string, files: readonly string[]): readonly string[] {
  const pages = files.filter((file) => file.endsWith('.md'));
  return pages.flatMap((page) =>
    [...withoutCodeBlocks(join(root, page)).matchAll(/\]\((?!\w+:)([^)#\s]*)(?:#([^)]*))?\)/g)]
      .filter(([, path = '', anchor]) => {
        const target = path === '' ? page : posix.join(posix.dirname(page), path);
        if (!files.includes(target) || !existsSync(join(root, target))) return true;
        return anchor !== undefined && !anchorsOf(join(root, target)).includes(anchor);
      })
      .map(([link]) => `${page}: ${link.slice(2, -1)}`),
  );
}
