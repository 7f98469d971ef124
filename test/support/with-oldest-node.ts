/** `with-oldest-node.js COMMAND…`: runs a command with the oldest supported Node.js, from conda-forge, first in the PATH. */

import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { condaFolder } from './conda.ts';

const version = JSON.parse(readFileSync('package.json', 'utf8')).engines.node.replace('>=', '');
const bin = join(condaFolder([`nodejs=${version}`]), 'bin');
const env = { ...process.env, PATH: `${bin}${delimiter}${process.env['PATH']}` };
assert.ok(execFileSync('node', ['--version'], { env, encoding: 'utf8' }).startsWith(`v${version}.`));
const [program, ...args] = process.argv.slice(2);
process.exitCode = spawnSync(program!, args, { env, stdio: 'inherit' }).status ?? 1;
