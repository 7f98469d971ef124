/** The part of the SQL layer's API that a helper process imports. */
export { runHelper } from './run-helper.ts';
