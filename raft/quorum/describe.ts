/** Formats quorums for logs, as in `(1 2)&&(3)`. */
import type { JointConfig, VoterSet } from './quorum.ts';

export function describeVoters(voters: VoterSet): string {
  return `(${[...voters].sort((a, b) => a - b).join(' ')})`;
}

export function describeJoint(config: JointConfig): string {
  const incoming = describeVoters(config.incoming);
  return config.outgoing.size === 0 ? incoming : `${incoming}&&${describeVoters(config.outgoing)}`;
}
