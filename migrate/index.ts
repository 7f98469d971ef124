/** The public exports of `migrate`, apart from those in `options.ts`. */

export { MigrationError } from './errors.ts';
export { migrate } from './migrate.ts';
