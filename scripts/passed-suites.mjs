/** Records which suites have passed on which sources, so that `npm run test:all -- --resume` can leave them out. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Returns a hash of the last commit and the uncommitted changes, or undefined outside a git checkout. */
function sourcesOf(root) {
  const git = (args, input) => spawnSync('git', args, { cwd: root, input, maxBuffer: Number.POSITIVE_INFINITY });
  const untracked = git(['ls-files', '--others', '--exclude-standard']);
  const results = [
    untracked,
    git(['hash-object', '--stdin-paths'], untracked.stdout ?? ''),
    git(['rev-parse', 'HEAD^{tree}']),
    git(['diff', '--binary', 'HEAD']),
  ];
  if (results.some(({ status }) => status !== 0)) return undefined;
  return createHash('sha256')
    .update(Buffer.concat(results.map(({ stdout }) => stdout)))
    .digest('hex');
}

export class PassedSuites {
  #path;
  #sources;
  /** The last successful outcome of each suite, with the sources on which it ran. */
  #records;

  constructor(root) {
    this.#path = join(root, 'dist', 'passed-suites.json');
    this.#sources = sourcesOf(root);
    this.#records = existsSync(this.#path) ? JSON.parse(readFileSync(this.#path, 'utf8')) : {};
  }

  /** Returns the outcome of a suite that has passed on the current sources. */
  outcomeOf(name) {
    const record = this.#records[name];
    return this.#sources !== undefined && record?.sources === this.#sources ? record.outcome : undefined;
  }

  record(name, outcome) {
    this.#records[name] = outcome.failed === 0 ? { sources: this.#sources, outcome } : undefined;
    mkdirSync(dirname(this.#path), { recursive: true });
    writeFileSync(`${this.#path}.new`, JSON.stringify(this.#records));
    renameSync(`${this.#path}.new`, this.#path);
  }
}
