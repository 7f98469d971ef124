/** A simulated process that subscribes to the CDC feed of the whole cluster and checks it. */

import { MIN_KEY, type Ts } from '../../../base/index.ts';
import { type FeedSubscription, openClusterStorage } from '../../../tikv-lite/index.ts';
import { FeedCheck } from '../check/change-feed.ts';
import { feedFor } from './feed-link.ts';
import { Host } from './host.ts';
import { linksOf } from './links.ts';
import type { ClusterWorld } from './world.ts';

export class FeedProcess {
  readonly check: FeedCheck;
  readonly subscription: FeedSubscription;

  constructor(cluster: ClusterWorld, after: Ts) {
    const host = new Host(cluster.world, 'follower');
    const links = linksOf(cluster, host);
    const storage = openClusterStorage({ ...links, ...host.machine });
    host.started();
    this.check = new FeedCheck(after, (error) => cluster.fail(error));
    this.subscription = feedFor(cluster, host, { pd: links.pd, storage }).subscribe({
      ranges: [{ start: MIN_KEY }],
      after,
      listener: this.check,
      failed: (error) => cluster.fail(error),
    });
  }
}
