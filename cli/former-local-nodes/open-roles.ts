/** Runs the roles of a former local node inside this process. */

import { type Logger, ResourceStack, realEnv } from '../../base/index.ts';
import { openRoles } from '../assembly/assemble.ts';
import { Assembly } from '../assembly/assembly.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import type { ProcessContext } from '../assembly/process.ts';
import { memorySettings } from '../memory-settings.ts';

export function contextOf(description: ProcessDescription, log: Logger): ProcessContext {
  const { config, memory } = memorySettings(description, realEnv.host, log);
  return { env: { ...realEnv, host: memory.host }, config, log, memory };
}

export async function openInProcess(
  description: ProcessDescription,
  log: Logger,
  opened: ResourceStack,
): Promise<Assembly> {
  const assembly = new Assembly(contextOf(description, log), description, new ResourceStack());
  opened.add(await openRoles(assembly));
  return assembly;
}
