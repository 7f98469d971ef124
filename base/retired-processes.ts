/**
 * The refusals of an upgrade that does not start from a finished Shoal 0.19.0. This release uses all features of that one
 * without a check, so it cannot run beside an older process, nor beside one of 0.19.0 that still keeps them off.
 */

import { ConfigError } from './config-file.ts';
import { BASELINE_FEATURE_VERSION } from './feature-versions.ts';

/** Returns the message that refuses to run beside the processes, with the steps to take. */
export function whyRetired(processes: readonly string[]): string {
  return (
    'a rolling upgrade to this release must start from a finished upgrade to Shoal 0.19.0, which these running processes ' +
    `have not reached: ${processes.join(', ')}. Either stop every process of the cluster, and then start this release on ` +
    'all of them. Or first upgrade every process to 0.19.0 without --hold-upgrade, and wait until /status shows ' +
    `featureVersion ${BASELINE_FEATURE_VERSION}`
  );
}

/** Throws ConfigError if an existing directory is too old to stay readable for the release that wrote it. */
export function refuseHeldUpgrade(
  directory: string,
  identity: { readonly featureVersion?: number | undefined } | undefined,
): void {
  if (identity === undefined || (identity.featureVersion ?? 0) >= BASELINE_FEATURE_VERSION) return;
  throw new ConfigError(
    `an upgrade can be held only from a finished upgrade to Shoal 0.19.0, and ${directory} is older. Either finish the ` +
      'upgrade to 0.19.0 first, or take a backup and start this release without --hold-upgrade (holdUpgrade in the library)',
  );
}
