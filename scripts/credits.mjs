/**
 * Credits the npm packages in a bundle: their licence and NOTICE texts, and a CycloneDX software bill of materials
 * (SBOM), because `npm audit` does not see bundled code. The output has no time, random id or path, so it is reproducible.
 */
import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..');
const LICENCE_FILE = /^(licen[cs]e|copying)/i;
const NOTICE_FILE = /^(copyright)?notice/i;
const PACKAGE_FOLDER = /^[^\0]*[\\/]node_modules[\\/](@[^\\/]+[\\/])?[^\\/]+/;

const manifestIn = (folder) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));

function textsIn(folder, pattern) {
  const names = existsSync(folder) ? readdirSync(folder).filter((name) => pattern.test(name)) : [];
  return names
    .sort()
    .map((name) => readFileSync(join(folder, name), 'utf8').trim())
    .filter((text) => text !== '');
}

function readPackage(folder) {
  const { name, version, license } = manifestIn(folder);
  const supplied = `scripts/licence-texts/${name}`;
  const texts = (pattern) => [...textsIn(folder, pattern), ...textsIn(join(root, supplied), pattern)];
  const own = texts(LICENCE_FILE);
  // One text may stand for all packages of a scope that lack theirs.
  const isScoped = name.startsWith('@');
  const licences = own.length === 0 && isScoped ? textsIn(join(root, supplied, '..'), LICENCE_FILE) : own;
  if (licences.length === 0)
    throw new Error(`the bundled package ${name} has no licence text; copy it from upstream to ${supplied}/LICENSE`);
  return { name, version, license, texts: [...licences, ...texts(NOTICE_FILE)] };
}

function packageUrl({ name, version }) {
  return `pkg:npm/${name.replace('@', '%40')}@${encodeURIComponent(version)}`;
}

/** Returns the packages that contain the modules, sorted, with one entry for each version. */
function packagesOf(modules) {
  const folders = new Set(modules.flatMap((module) => PACKAGE_FOLDER.exec(module)?.[0] ?? []));
  const byUrl = new Map([...folders].map(readPackage).map((found) => [packageUrl(found), found]));
  return [...byUrl.keys()].sort().map((url) => byUrl.get(url));
}

function licenceText(packages) {
  const intro = 'The following packages are bundled into the files in this directory, each under its own licence.\n';
  const sections = packages.map(({ name, version, texts }) => `${name} ${version}\n\n${texts.join('\n\n')}\n`);
  return [intro, ...sections].join(`\n${'-'.repeat(80)}\n\n`);
}

function componentOf({ name, version, license }) {
  const purl = packageUrl({ name, version });
  // The Eclipse Distribution License has no SPDX identifier of its own. It is an instance of BSD-3-Clause.
  const licenses = typeof license === 'string' ? [{ expression: license.replace('EDL-1.0', 'BSD-3-Clause') }] : [];
  return { type: 'library', 'bom-ref': purl, name, version, purl, licenses };
}

function billOfMaterials(packages) {
  // Shoal is not in the npm registry, so a package URL would name another project.
  const { name, version, license } = manifestIn(root);
  return {
    bomFormat: 'CycloneDX',
    specVersion: '1.5',
    version: 1,
    metadata: { component: { type: 'application', name, version, licenses: [{ expression: license }] } },
    components: packages.map(componentOf),
  };
}

/** Writes both files for the bundle with these module paths. Throws if a package has no licence text. */
export function writeCredits(directory, modules, suffix = '') {
  const packages = packagesOf(modules);
  writeFileSync(join(directory, `LICENCES${suffix}.txt`), licenceText(packages));
  writeFileSync(join(directory, `sbom${suffix}.cdx.json`), `${JSON.stringify(billOfMaterials(packages), null, 2)}\n`);
}
