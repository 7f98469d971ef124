/** What tests can expect of the operating system. */

export const isPosix = process.platform !== 'win32';

/** The options of a test that needs file modes, named pipes, O_NOFOLLOW or `sh`. */
export const POSIX_ONLY = { skip: isPosix ? false : 'it tests a feature that Windows lacks' };
