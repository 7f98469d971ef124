/** The `Site` of a page or a web worker: IndexedDB, Web Locks and broadcast channels. */

import { reportIfBug } from '../../bugs.ts';
import type { Site } from '../site.ts';
import { storageUnavailable } from '../unavailable.ts';
import { openIndexedDb } from './indexed-db.ts';

declare const navigator: {
  /** Workers have no `persist`. */
  readonly storage?: { persist?(): Promise<boolean> };
  readonly locks?: {
    request(name: string, options: { readonly signal: AbortSignal }, hold: () => Promise<void>): Promise<void>;
  };
};

export const browserSite: Site = {
  openStore(name, format, options) {
    // The browser may ask its user, so the database does not wait for the decision.
    navigator.storage?.persist?.().catch(reportIfBug);
    return openIndexedDb(name, format, options);
  },

  lock: (name, signal) =>
    new Promise((resolve, reject) => {
      if (navigator.locks === undefined) throw storageUnavailable('Web Locks need HTTPS or localhost');
      navigator.locks
        .request(name, { signal }, () => new Promise((release) => resolve(release)))
        .catch((error: unknown) => {
          if (signal.aborted) resolve(undefined);
          else reject(storageUnavailable(`Web Locks cannot be used (${error})`));
        });
    }),

  openChannel(name, onMessage) {
    const channel = new BroadcastChannel(name);
    channel.onmessage = (event) => onMessage(Object(event).data);
    return { post: (message) => channel.postMessage(message), close: () => channel.close() };
  },
};
