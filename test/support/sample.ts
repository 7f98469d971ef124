/** `SHOAL_TEST_SAMPLE=N` makes the long data-driven tests run only every Nth case, so that they fit into CI. */

const step = Number(process.env['SHOAL_TEST_SAMPLE'] ?? 1);

export const isSampled = step > 1;

export function sampleOf<Case>(cases: readonly Case[]): readonly Case[] {
  return cases.filter((_, at) => at % step === 0);
}
