/** fast-check with a fixed seed, so that a test run is repeatable. `SEED=n npm test` tries other inputs. */

import fc from 'fast-check';

export const SEED = Number(process.env['SEED'] ?? 1);

fc.configureGlobal({ seed: SEED });

export { fc };
