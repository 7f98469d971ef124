// Assembles each file of WebAssembly kernels into a TypeScript module, which is checked in so that the compiler alone
// can build the project. With --check, it only reports whether those modules are up to date.

import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import loadWabt from 'wabt';

const FOLDERS = ['engine/embedding', 'sql/columnar/storage/segments', 'sql/columnar/storage/vector-index'];

const wabt = await loadWabt();
for (const name of FOLDERS) {
  const folder = join(import.meta.dirname, '..', name);
  const target = join(folder, 'kernel-bytes.ts');
  const module = wabt.parseWat('kernels.wat', readFileSync(join(folder, 'kernels.wat'), 'utf8'));
  module.validate();
  const lines = Buffer.from(module.toBinary({}).buffer)
    .toString('base64')
    .match(/.{1,112}/g);
  const text = `/** Generated from kernels.wat by \`npm run kernels\`. */

export const KERNEL_BYTES = [
${lines.map((line) => `  '${line}',`).join('\n')}
].join('');
`;

  if (!process.argv.includes('--check')) writeFileSync(target, text);
  else if (readFileSync(target, 'utf8').replaceAll('\r\n', '\n') !== text) {
    console.error(`${name}/kernel-bytes.ts is out of date. Run \`npm run kernels\`.`);
    process.exitCode = 1;
  }
}
