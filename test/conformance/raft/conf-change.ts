/** Runs the confchange/ cases, which apply a sequence of changes to one Raft configuration per file. */
import type { ChangeProtocol } from '../../../raft/confchange/conf-change.ts';
import { changeMembership, type InvalidChange, type Membership } from '../../../raft/confchange/membership.ts';
import { EMPTY_TRACKER_CONFIG } from '../../../raft/tracker/tracker.ts';
import { describeProgressMap, describeTrackerConfig, parseConfChanges } from './describe.ts';
import { type Case, valuesOf } from './script.ts';

const LIMITS = { maxInflightMsgs: 10, maxInflightBytes: Number.POSITIVE_INFINITY };

/** The wording of etcd-io/raft, which its cases expect. */
const ERRORS: Readonly<Record<InvalidChange, string>> = {
  'no-voters-before': "can't make a zero-voter config joint",
  'no-voters-after': 'removed all voters',
  'needs-joint-consensus': 'more than one voter changed without entering joint config',
  'simple-while-joint': "can't apply simple config change in joint config",
  'joint-while-joint': 'config is already joint',
  'leave-while-not-joint': "can't leave a non-joint config",
};

function protocolOfCase({ command, args }: Case): ChangeProtocol | undefined {
  if (command === 'enter-joint') return valuesOf(args, 'autoleave')[0] === 'true' ? 'jointAutoLeave' : 'jointExplicit';
  if (command === 'leave-joint') return 'leaveJoint';
  return command === 'simple' ? 'simple' : undefined;
}

/** A function that runs one case after the other; each counts as one log entry for the `next` of new members. */
export function confChangeRunner(): (one: Case) => string {
  let membership: Membership = { config: EMPTY_TRACKER_CONFIG, progress: new Map() };
  let lastIndex = 0;

  return (one) => {
    const context = { limits: LIMITS, lastIndex: lastIndex++ };
    const changes = parseConfChanges(one.input);
    const protocol = protocolOfCase(one);
    if ('unknown' in changes) return `unknown input: ${changes.unknown}\n`;
    if (protocol === undefined) return 'unknown command\n';
    if (protocol === 'leaveJoint' && changes.length > 0) return 'this command takes no input\n';
    const outcome = changeMembership(membership, context, protocol, changes);
    if (typeof outcome === 'string') return `${ERRORS[outcome]}\n`;
    membership = outcome;
    return `${describeTrackerConfig(membership.config)}\n${describeProgressMap(membership.progress)}`;
  };
}
