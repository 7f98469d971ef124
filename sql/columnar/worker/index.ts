/**
 * The exports that a helper process imports. A helper is a child process that runs expensive queries or holds columnar
 * replicas.
 */
export { runQueryWorker } from './run-helper.ts';
