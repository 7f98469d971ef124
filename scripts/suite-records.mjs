/** Records the last run of each suite in `dist/suite-records.json`: its duration, its outcome and its sources. */
import { spawnSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/** Returns hashes of the Markdown files and of all other files, committed or not, or undefined outside a git checkout. */
function hashSources(root) {
  const args = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
  const { status, stdout } = spawnSync('git', args, {
    cwd: root,
    encoding: 'utf8',
    maxBuffer: Number.POSITIVE_INFINITY,
  });
  if (status !== 0) return undefined;
  const [manual, code] = [createHash('sha256'), createHash('sha256')];
  for (const name of stdout.split('\0').sort()) {
    const stats = statSync(join(root, name), { throwIfNoEntry: false });
    if (!stats?.isFile()) continue;
    (name.endsWith('.md') ? manual : code).update(`${name}\0${stats.size}\0`).update(readFileSync(join(root, name)));
  }
  return { manual: manual.digest('hex'), code: code.digest('hex') };
}

export class SuiteRecords {
  #path;
  #sources;

  constructor(root) {
    this.#path = join(root, 'dist', 'suite-records.json');
    this.#sources = hashSources(root);
  }

  #read() {
    return existsSync(this.#path) ? JSON.parse(readFileSync(this.#path, 'utf8')) : {};
  }

  /** Returns the outcome of a suite that has passed on the current sources. The manual counts only if the suite tests it. */
  passOf({ name, testsManual }) {
    const { sources, outcome } = this.#read()[name] ?? {};
    if (sources === undefined || sources.code !== this.#sources?.code || outcome.failed > 0) return undefined;
    return testsManual && sources.manual !== this.#sources.manual ? undefined : outcome;
  }

  secondsOf({ name }) {
    return this.#read()[name]?.seconds;
  }

  record({ name }, outcome, seconds) {
    const records = { ...this.#read(), [name]: { seconds, outcome, sources: this.#sources } };
    const draft = `${this.#path}.${process.pid}`;
    mkdirSync(dirname(this.#path), { recursive: true });
    writeFileSync(draft, JSON.stringify(records, undefined, 2));
    renameSync(draft, this.#path);
  }
}
