/**
 * `npm run test:ecosystem -- vectors`: tidb-vector and the TiDB stores of LangChain and LlamaIndex insert, filter, search
 * and delete. The Python program checks the results itself. Needs Python, and the network for the first run.
 */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { startServer } from '../../support/server-process.ts';
import { folders } from '../clients/folders.ts';
import { prepareAll } from '../tools.ts';

const PACKAGES = [
  'langchain-community==0.4.2',
  'llama-index-core==0.14.25',
  'llama-index-vector-stores-tidbvector==0.6.0',
  'pymysql==1.2.4',
  'tidb-vector==0.0.15',
];

/** Prints `N passed, N failed` and returns the exit code. */
export async function runVectors(): Promise<number> {
  mkdirSync(folders.cache, { recursive: true });
  const folder = join(folders.cache, 'vector-stores');
  const python = join(folder, 'bin', 'python');
  const prepare = [
    `[ -e ${python} ] || python3 -m venv ${folder}`,
    `${python} -m pip install --quiet --no-compile --disable-pip-version-check ${PACKAGES.join(' ')}`,
  ];
  const missing = await prepareAll([{ tools: ['python3'], prepare }], folders.cache)[0];
  if (missing !== undefined) {
    console.error(`the vector stores cannot be run: ${missing}`);
    return 2;
  }
  const server = await startServer();
  try {
    const env = { ...process.env, LANGSMITH_TRACING: 'false', LANGCHAIN_TRACING_V2: 'false' };
    const child = spawn(python, [join(folders.sources, '..', 'vectors', 'stores.py'), String(server.sqlPort)], {
      stdio: 'inherit',
      env,
    });
    const [code] = (await once(child, 'exit')) as [number | null];
    return code ?? 1;
  } finally {
    await server.stop();
  }
}
