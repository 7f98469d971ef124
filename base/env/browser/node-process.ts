/** The part of the global `process` that Shoal and its dependencies use. */

export const process = {
  pid: 0,
  platform: 'browser',
  env: {},
  versions: {},
  cwd: (): string => '/',
  emitWarning: (message: string): void => console.warn(message),
};
