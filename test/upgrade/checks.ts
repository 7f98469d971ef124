/** Runs the checks of the upgrade suite. One that fails is reported, and the suite goes on. */

let passed = 0;
let failed = 0;

export async function check(what: string, action: () => Promise<void>): Promise<void> {
  try {
    await action();
    passed++;
    console.log(`ok   ${what}`);
  } catch (error) {
    failed++;
    console.log(`FAIL ${what}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/** Prints the totals, and returns the exit status. */
export function reportChecks(): number {
  console.log(`${passed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}
