/** `SHOAL_TEST_SAMPLE=N:K` makes the long data-driven tests run every Nth case, from case K on. K is 0 by default. */

const SAMPLE = process.env['SHOAL_TEST_SAMPLE'] ?? '1';

export const isSampled = Number.parseInt(SAMPLE, 10) > 1;

export function isInSample(index: number, sample = SAMPLE): boolean {
  const [step = 0, first = 0] = /^\d+(:\d+)?$/.test(sample) ? sample.split(':').map(Number) : [];
  if (first >= step) throw new Error(`SHOAL_TEST_SAMPLE must be N or N:K with K below N, but is '${sample}'`);
  return index % step === first;
}

export function sampleOf<Case>(cases: readonly Case[], sample = SAMPLE): readonly Case[] {
  return cases.filter((_, index) => isInSample(index, sample));
}
