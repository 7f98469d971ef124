/**
 * Generates the table of symbolic error names from that of mysql2, so that the library and mysql2
 * report the same `code`.
 * mysql2 does not export its table, so the source cannot import it.
 */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';

const target = join(import.meta.dirname, '..', 'engine', 'errors', 'generated', 'error-names.ts');
/** The lower numbers are internal to MySQL's storage engines, and never reach a client. */
const FIRST_SERVER_ERRNO = 1000;

export function generateErrorNames() {
  const require = createRequire(import.meta.url);
  const constants = require(join(dirname(require.resolve('mysql2')), 'lib', 'constants', 'errors.js'));
  const names = Object.fromEntries(Object.entries(constants).filter(([key]) => Number(key) >= FIRST_SERVER_ERRNO));
  const source = `export const ERROR_NAMES: Readonly<Record<number, string>> = ${JSON.stringify(names)};\n`;
  if (existsSync(target) && readFileSync(target, 'utf8') === source) return;
  mkdirSync(dirname(target), { recursive: true });
  writeFileSync(target, source);
}
