/** Runs the roles of a former local node inside this process. */

import { type Logger, ResourceStack } from '../../base/index.ts';
import { openRoles } from '../assembly/assemble.ts';
import { Assembly } from '../assembly/assembly.ts';
import type { ProcessDescription } from '../assembly/description.ts';
import { contextOf } from '../node/open-store.ts';

export async function openInProcess(
  description: ProcessDescription,
  log: Logger,
  opened: ResourceStack,
): Promise<Assembly> {
  const assembly = new Assembly(contextOf(description, log), description, new ResourceStack());
  opened.add(await openRoles(assembly));
  return assembly;
}
