/** The public API of the library: `import { Shoal } from 'shoal'`. */
export type { Listening, Mysql2Options, Parameter, Queryable, Result, Session, ShoalOptions } from './api.ts';
export type { Change, ChangesOptions, ChangeToken } from './changes.ts';
export type { CreateOptions } from './create-options.ts';
export type { Fault, FaultOptions, Faults } from './faults.ts';
export { type PreparedOptions, prepared } from './prepared.ts';
export { Shoal } from './shoal.ts';
export { Snapshot } from './snapshot.ts';
