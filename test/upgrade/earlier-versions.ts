/** The earlier versions that the upgrade suite starts from, and how to build them from the repository's history. */

import { execFileSync } from 'node:child_process';
import { copyFile, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

export interface EarlierVersion {
  /** It is also the name of the folder with a data directory of this version. */
  readonly commit: string;
  /** Whether it has the commands `shoal binlog` and `shoal columnar`. */
  readonly hasAllRoles: boolean;
  /** Whether its bundler needs the output of the TypeScript compiler. */
  readonly needsCompiler: boolean;
}

/** The latest release comes first. */
export const EARLIER_VERSIONS: readonly EarlierVersion[] = [
  { commit: '60b0ee131', hasAllRoles: true, needsCompiler: false },
  { commit: '9bf300b7f', hasAllRoles: true, needsCompiler: false },
  { commit: 'ddd71cc8', hasAllRoles: true, needsCompiler: false },
  { commit: '83506da0', hasAllRoles: true, needsCompiler: false },
  { commit: '2cc29ba0', hasAllRoles: true, needsCompiler: false },
  { commit: '47a59200', hasAllRoles: true, needsCompiler: false },
  { commit: '6164e761', hasAllRoles: true, needsCompiler: false },
  { commit: '3d9c464d', hasAllRoles: true, needsCompiler: false },
  { commit: 'bd8842ce', hasAllRoles: true, needsCompiler: false },
  { commit: '4e67f2c5', hasAllRoles: true, needsCompiler: false },
  { commit: 'd4d8ce2d', hasAllRoles: true, needsCompiler: false },
  { commit: '60241362', hasAllRoles: true, needsCompiler: false },
  { commit: '6807d3b8', hasAllRoles: true, needsCompiler: true },
  { commit: '4a3c884', hasAllRoles: false, needsCompiler: true },
];

const root = join(import.meta.dirname, '..', '..', '..');

/** Bundles the program without checking its types, which would take several times as long. */
const BUNDLE = `
await (await import('./scripts/protobuf.mjs')).generateProtobuf();
if ((await import('node:fs')).existsSync('scripts/error-names.mjs'))
  (await import('./scripts/error-names.mjs')).generateErrorNames();
await (await import('./scripts/bundle.mjs')).bundle();
`;

function run(directory: string, command: string, ...args: readonly string[]): void {
  execFileSync(command, args, { cwd: directory, stdio: ['ignore', 'ignore', 'inherit'] });
}

async function lockedPackages(directory: string): Promise<Readonly<Record<string, { readonly version?: string }>>> {
  const text = await readFile(join(directory, 'package-lock.json'), 'utf8');
  return (JSON.parse(text) as { packages: Record<string, { version?: string }> }).packages;
}

/** Links this checkout's packages if they include all that the version needs, and installs them otherwise. */
async function installPackages(directory: string): Promise<void> {
  const [wanted, present] = await Promise.all([lockedPackages(directory), lockedPackages(root)]);
  if (Object.entries(wanted).every(([path, { version }]) => path === '' || present[path]?.version === version))
    await symlink(join(root, 'node_modules'), join(directory, 'node_modules'));
  else run(directory, 'npm', 'ci', '--ignore-scripts', '--no-audit', '--no-fund', '--loglevel=error');
}

/** Builds a version in an empty directory. Rejects if that fails, as it does without the repository's history. */
export async function buildVersion({ commit, needsCompiler }: EarlierVersion, directory: string): Promise<void> {
  const archive = join(directory, 'source.tar');
  run(root, 'git', 'archive', '--output', archive, commit);
  run(directory, 'tar', '-xf', archive);
  await installPackages(directory);
  if (needsCompiler) return run(directory, process.execPath, 'scripts/prepare.mjs');
  await mkdir(join(directory, 'dist', 'cli'), { recursive: true });
  await writeFile(join(directory, 'bundle-only.mjs'), BUNDLE);
  run(directory, process.execPath, 'bundle-only.mjs');
  await copyFile(join(root, 'dist', 'cli', 'shoal.cjs'), join(directory, 'dist', 'cli', 'shoal.cjs'));
}

/** Returns the latest release if `commit` is undefined. */
export function findVersion(commit: string | undefined): EarlierVersion {
  const version = EARLIER_VERSIONS.find((one) => commit === undefined || one.commit === commit);
  if (version !== undefined) return version;
  throw new Error(`the earlier versions are ${EARLIER_VERSIONS.map((one) => one.commit).join(', ')}`);
}

/** Calls `use` with `checkout`, or else with a temporary directory in which the version is built. */
export async function withBuiltVersion(
  version: EarlierVersion,
  checkout: string | undefined,
  use: (checkout: string) => Promise<void>,
): Promise<void> {
  if (checkout !== undefined) return use(checkout);
  const directory = await mkdtemp(join(tmpdir(), 'shoal-earlier-'));
  try {
    await buildVersion(version, directory).catch((cause: unknown) => {
      throw new Error(`${version.commit} cannot be built without the repository's history: ${String(cause)}`, {
        cause,
      });
    });
    await use(directory);
  } finally {
    await rm(directory, { recursive: true, force: true });
  }
}
