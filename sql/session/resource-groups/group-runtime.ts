/** A resource group's share of the event loop: its weight in the scheduler, and its quota of request units. */

import { type Clock, SchedulingGroup } from '../../../base/index.ts';
import { TokenBucket, unitsOfCpu } from './request-units.ts';

export class ResourceGroupRuntime extends SchedulingGroup {
  readonly name: string;
  readonly bucket: TokenBucket;
  /** The request units used since the server started. */
  units = 0;
  readonly #clock: Pick<Clock, 'monotonicMs'>;

  constructor(name: string, weight: number, clock: Pick<Clock, 'monotonicMs'>, bucket = new TokenBucket()) {
    super(weight);
    this.name = name;
    this.bucket = bucket;
    this.#clock = clock;
  }

  take(units: number): void {
    this.units += units;
    this.bucket.take(units);
  }

  override charge(ms: number): void {
    super.charge(ms);
    this.take(unitsOfCpu(ms));
  }

  override throttledForMs(): number {
    return this.bucket.msUntilAvailable(this.#clock.monotonicMs());
  }
}
