/** Tests the licence texts and the software bill of materials (SBOM) of the bundled packages. */

import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';

const root = join(import.meta.dirname, '..', '..', '..');
const { writeCredits } = await import(new URL('../../../scripts/credits.mjs', import.meta.url).href);
const directory = mkdtempSync(join(tmpdir(), 'shoal-credits-'));
after(() => rmSync(directory, { recursive: true }));

const read = (...path: string[]): string => readFileSync(join(...path), 'utf8');

/** Creates a package, and returns the path of a module in it. */
function install(parent: string, name: string, version: string, files: Record<string, string>): string {
  const folder = join(directory, parent, 'node_modules', name);
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, 'package.json'), JSON.stringify({ name, version, license: 'MIT' }));
  for (const [file, text] of Object.entries(files)) writeFileSync(join(folder, file), text);
  return join(folder, 'lib', 'index.js');
}

test('the build fails if the licence text of a bundled package is missing or empty', () => {
  for (const files of [{}, { NOTICE: 'a notice' }, { LICENSE: '\n' }])
    assert.throws(() => writeCredits(directory, [install('', 'bare', '1.0.0', files)]), /bare has no licence text/);
});

test('the SBOM lists each version once, regardless of the order and the location of the modules', () => {
  const modulesIn = (parent: string): string[] => [
    install(parent, 'b', '1.0.0', { LICENSE: 'text' }),
    install(`${parent}/node_modules/b`, '@scope/a', '2.0.0', { LICENSE: 'text' }),
    install(parent, '@scope/a', '1.0.0', { LICENSE: 'text' }),
    join(directory, 'own.ts'),
  ];
  writeCredits(directory, modulesIn('one'));
  writeCredits(directory, [...modulesIn('two'), ...modulesIn('three')].reverse(), '-again');
  assert.equal(read(directory, 'sbom-again.cdx.json'), read(directory, 'sbom.cdx.json'));
  assert.deepEqual(
    JSON.parse(read(directory, 'sbom.cdx.json')).components.map(({ purl }: { purl: string }) => purl),
    ['pkg:npm/%40scope/a@1.0.0', 'pkg:npm/%40scope/a@2.0.0', 'pkg:npm/b@1.0.0'],
  );
});

test('the built program has the licence and NOTICE texts of every package in its SBOM', () => {
  const sections = read(root, 'dist/program/LICENCES.txt').split(`\n${'-'.repeat(80)}\n\n`);
  const textOf = (name: string): string => sections.find((section) => section.startsWith(name)) ?? '';
  for (const { name, version } of JSON.parse(read(root, 'dist/program/sbom.cdx.json')).components)
    assert.match(textOf(`${name} ${version}\n`), /warrant/i, name);
  for (const name of ['jsts', 'saxes', '@bufbuild/protobuf', 'preact', 'uplot'])
    assert.match(textOf(name), /Copyright/, name);
  assert.ok(textOf('apache-arrow').includes(read(root, 'node_modules/apache-arrow/NOTICE.txt').trim()));
});
