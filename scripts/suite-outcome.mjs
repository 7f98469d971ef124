/** Reads the outcome of a test suite from its output and its exit status. */

const EXCERPT_LINES = 80;
const FAILURE_LINE = /(^|[^a-z])(not ok|✖|FAIL|failed:|different:|Error:)/;
/** Test titles, and the warnings that servers log while a test injects faults, also mention errors. */
const HARMLESS_LINE = /^\s*(ok|# Subtest|✔|# \{"level":40,)/;

/** Returns the counts of a line `N passed, N failed`, of Node's test runner, or of `go test -v`. */
function printedCounts(output) {
  const last = (pattern) => [...output.matchAll(pattern)].at(-1)?.slice(1).map(Number);
  const count = (pattern) => [...output.matchAll(pattern)].length;
  return (
    last(/^(\d+) passed, (\d+) failed$/gm) ??
    last(/^(?:#|ℹ) pass (\d+)\n(?:#|ℹ) fail (\d+)$/gm) ?? [count(/^--- PASS/gm), count(/^--- FAIL/gm)]
  );
}

/**
 * Returns the counts of a suite, and the parts of it that a line `skipped: …` reports. A suite that passes no test
 * fails, whatever its exit status. For a suite that `isSingleTest`, only the exit status counts.
 */
export function outcomeOf(output, { hasSucceeded, isSingleTest = false }) {
  const [passed, failed] = isSingleTest ? [Number(hasSucceeded), 0] : printedCounts(output);
  const skipped = [...new Set([...output.matchAll(/^skipped: (.*)$/gm)].map(([, what]) => what))];
  return { passed, failed: hasSucceeded && passed > 0 ? failed : Math.max(1, failed), skipped };
}

/** Returns the lines of the output that report failures, followed by its last lines. */
export function excerptOf(output) {
  const lines = output.split('\n');
  let remaining = 0;
  const reported = lines.filter((line) => {
    remaining = FAILURE_LINE.test(line) && !HARMLESS_LINE.test(line) ? 25 : remaining - 1;
    return remaining > 0;
  });
  return [...reported.slice(0, EXCERPT_LINES), '…', ...lines.slice(-20)].map((line) => line.slice(0, 400)).join('\n');
}
