/** Fails a test process in which Shoal has recovered from a programming error. See `base/bugs.ts`. */
process.on('warning', ({ code }) => {
  if (code === 'SHOAL_BUG') process.exitCode = 1;
});
