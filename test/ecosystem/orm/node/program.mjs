/**
 * Shared setup of the ORM programs in this directory: the location of their packages, and the empty database to use.
 */

import { createRequire } from 'node:module';
import { join } from 'node:path';

const [, , packages, port, database, httpPort] = process.argv;

/** From the folder that the suite fetched them into. */
export const require = createRequire(join(packages, 'package.json'));

export const server = { host: '127.0.0.1', port: Number(port), user: 'root', database };

/** The same database over HTTP, for the programs that get that port. */
export const url = `http://root+${database}@127.0.0.1:${httpPort}`;
