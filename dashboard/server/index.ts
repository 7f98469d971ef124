/** The dashboard's routes. Only a SQL server loads them, after it has started. */

export { Dashboard } from './dashboard.ts';
