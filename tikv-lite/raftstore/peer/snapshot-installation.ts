/** The state of a peer between the moment a snapshot replaces its log and the moment the engine holds the data of that snapshot. */

import type { Message } from '../../../raft/index.ts';
import type { RegionCheckpoint } from '../checkpoint.ts';

export interface InstallationDependencies {
  readonly applier: { jump(snapshot: RegionCheckpoint): void };
  readonly readIndex: { applied(): void };
}

export class SnapshotInstallation {
  readonly #dependencies: InstallationDependencies;
  #isActive = false;
  #installCount = 0;
  #installedEpochVersion: number;
  #heldMessages: readonly Message[] = [];

  constructor(parts: InstallationDependencies, version: number) {
    this.#dependencies = parts;
    this.#installedEpochVersion = version;
  }

  get isActive(): boolean {
    return this.#isActive;
  }

  /** The number of installations that have begun. */
  get count(): number {
    return this.#installCount;
  }

  /** The epoch version of the last snapshot. A merge may be rolled back only with evidence that this can provide (see `TargetState`). */
  get version(): number {
    return this.#installedEpochVersion;
  }

  begin(snapshot: RegionCheckpoint): void {
    this.#isActive = true;
    this.#installCount++;
    this.#installedEpochVersion = snapshot.region.epoch.version;
    this.#dependencies.applier.jump(snapshot);
  }

  /** Holds back the replies that acknowledge the snapshot. */
  deferReplies(messages: readonly Message[]): void {
    this.#heldMessages = messages;
  }

  /** Returns the replies that were held back. */
  end(): readonly Message[] {
    const held = this.#heldMessages;
    this.#heldMessages = [];
    this.#isActive = false;
    this.#dependencies.readIndex.applied();
    return held;
  }
}
