/** Runs the scripts on one deployment, and returns the text of its golden file. */

import { join } from 'node:path';
import { featuresAt, NEWEST_FEATURE_VERSION } from '../../../../base/index.ts';
import { TransactionError } from '../../../../tikv-lite/client/storage.ts';
import { key } from '../cluster.ts';
import { type Deployment, type DeploymentName, openDeployment } from './deployments.ts';
import { Recorder } from './recorder.ts';
import { SCRIPTS, type Script } from './scripts.ts';

/** The work in the background ends within this time, and no heartbeat is due yet. */
const BACKGROUND_MS = 200;

export function goldenPath(name: DeploymentName): string {
  return join(import.meta.dirname, '../../../../../test/tikv-lite/client/commit-paths', `${name}.txt`);
}

export async function recordScripts(name: DeploymentName): Promise<string> {
  const recorder = new Recorder();
  const deployment = await openDeployment(name, recorder);
  await deployment.world.run(BACKGROUND_MS);
  const blocks: string[] = [];
  for (const script of SCRIPTS) {
    if (script.on?.includes(name) === false) continue;
    blocks.push([`# ${script.name}`, ...(await record(deployment, recorder, script))].join('\n'));
    await deployment.world.settle(deployment.other.destroyRange({ start: key('b'), end: key('z') }));
  }
  return `${blocks.join('\n\n')}\n`;
}

async function record(
  { world, storage, other }: Deployment,
  recorder: Recorder,
  script: Script,
): Promise<readonly string[]> {
  const run = async (): Promise<void> => {
    const features = featuresAt(NEWEST_FEATURE_VERSION);
    const options = { mode: 'optimistic', maxMemoryBytes: 1 << 26, features, ...script.options } as const;
    const txn = storage.begin(await storage.currentTs(), options);
    const stage = { txn, storage, other, recorder };
    recorder.start(txn.startTs);
    await script.run(stage);
    recorder.note('commit');
    try {
      const commitTs = script.finish === undefined ? (await txn.commit()).commitTs : await script.finish(stage);
      recorder.note(`returns ${recorder.describe(commitTs)}`);
    } catch (error) {
      if (!(error instanceof TransactionError)) throw error;
      recorder.note(`fails with ${error.kind}: ${error.message.replace(/\d{10,}/g, 'N')}`);
    }
  };
  await world.settle(run());
  await world.run(BACKGROUND_MS);
  return recorder.stop();
}
