/** The messages on the IPC channel between the supervisor and a local node, in the order in which they are sent. */

import type { ProcessDescription } from '../assembly/description.ts';
import type { ListeningRole } from '../assembly/process.ts';

export type SupervisorMessage =
  | { readonly kind: 'start'; readonly description: ProcessDescription }
  /** All stores are open, so the roles after 'supervisor-link' may open. */
  | { readonly kind: 'proceed' }
  /** Carries the client's socket. */
  | { readonly kind: 'connection'; readonly isUnixSocket: boolean }
  | { readonly kind: 'stop' }
  | { readonly kind: 'close-store' };

export type NodeMessage =
  | { readonly kind: 'store-registered'; readonly endpoints: readonly string[] }
  | { readonly kind: 'ready'; readonly listeners: readonly ListeningRole[] }
  | { readonly kind: 'connection-closed' }
  | { readonly kind: 'gateway-closed' };

type Message = SupervisorMessage | NodeMessage;

/** Resolves with the next message of a kind. It stays pending if the other process exits. */
export function nextMessage<Kind extends Message['kind']>(
  channel: NodeJS.EventEmitter,
  kind: Kind,
): Promise<Extract<Message, { kind: Kind }>> {
  return new Promise((resolve) => {
    const listener = (message: Message): void => {
      if (message.kind !== kind) return;
      channel.off('message', listener);
      resolve(message as Extract<Message, { kind: Kind }>);
    };
    channel.on('message', listener);
  });
}

/** A failure means that the supervisor has died, which also stops this process. */
export function sendToSupervisor(message: NodeMessage): void {
  process.send?.(message, () => undefined);
}
