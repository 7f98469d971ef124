/** Encodes the session state changes in an OK packet, for clients with CLIENT_SESSION_TRACK. */

import { assertNever } from '../../../../base/index.ts';
import type { SessionStateChange } from '../session-port.ts';
import { PacketBuffer } from '../wire/packet-buffer.ts';

const SESSION_TRACK_TYPES = { variable: 0, schema: 1, state: 2 } as const;

export function stateChangeBytes(changes: readonly SessionStateChange[]): Buffer {
  const entries = new PacketBuffer();
  for (const change of changes.toSorted(byKindAndName)) {
    entries.u8(SESSION_TRACK_TYPES[change.kind]);
    entries.lenencBytes(encodeStateChange(change));
  }
  return entries.takeCopy();
}

/** Sorts changes in the order in which MySQL reports them. */
function byKindAndName(left: SessionStateChange, right: SessionStateChange): number {
  if (left.kind !== right.kind) return SESSION_TRACK_TYPES[left.kind] - SESSION_TRACK_TYPES[right.kind];
  const [first, second] = [left, right].map((change) => ('name' in change ? change.name : ''));
  return (first ?? '') < (second ?? '') ? -1 : 1;
}

function encodeStateChange(change: SessionStateChange): Buffer {
  const data = new PacketBuffer();
  switch (change.kind) {
    case 'variable':
      data.lenencText(change.name);
      data.lenencText(change.value);
      break;
    case 'schema':
      data.lenencText(change.name);
      break;
    case 'state':
      // The one kind whose data has no length of its own.
      data.text('1');
      break;
    default:
      assertNever(change);
  }
  return data.takeCopy();
}
