import type { Outcome } from '../support/outcome.ts';

/** The type of a planted bug: a faulty component, and a simulation that should detect it. */
export interface PlantedBug {
  readonly name: string;
  /** The seed at which the search starts. */
  readonly firstSeed: number;
  run(seed: number): Promise<Outcome>;
}
