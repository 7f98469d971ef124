/** The part of `node:perf_hooks` that Shoal uses. A browser does not report how long its event loop was idle. */

export const performance = {
  now: globalThis.performance.now.bind(globalThis.performance),
  nodeTiming: { idleTime: 0 },
};
