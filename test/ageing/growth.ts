/**
 * Decides whether measurements have levelled off. It compares the highest value of the earlier periods with the lowest of
 * the last ones. Background work that is early or late therefore cannot fail the test, while a leak raises every value.
 */

/** The measurements of one period, by name. A missing one is zero. */
export type Sample = Readonly<Record<string, number>>;

export interface Verdict {
  readonly name: string;
  readonly early: number;
  readonly late: number;
  readonly limit: number;
}

const LATE_PERIODS = 3;

/** The first matching rule gives the limit for a late value. Most figures are summed over all servers. */
const LIMITS: readonly (readonly [RegExp, (early: number, servers: number) => number])[] = [
  // These histories have a fixed length, which only a long run reaches.
  [/^keys of (Diff|SchemaTimes|DDLJobHistory)$/, (_, servers) => 4096 * servers],
  [/^keys of shoal:ttl:job$/, (_, servers) => 1000 * servers],
  // The last 100 ended jobs, and the record of the running ones.
  [/^keys of shoal:backup:jobs$/, (_, servers) => 101 * servers],
  [/^keys of /, (early, servers) => early + 3 * servers],
  [/^records /, (early) => 1.25 * early],
  // The memtable, the block cache, the binlog's tail and the buffer pool take long to reach their limits.
  [/^buffer KB$/, (early, servers) => early + 131_072 * servers],
  // So do compiled code, cached plans and statement summaries.
  [/^heap KB$/, (early, servers) => 1.2 * early + 8192 * servers],
  // Neither LevelDB nor the Raft log frees anything before it has filled some files.
  [/^KB in (kv|raft)$/, (early, servers) => 1.25 * early + 65_536 * servers],
  [/^KB in /, (early, servers) => 1.25 * early + 1024 * servers],
  [/^(descriptors|timers|files in kv|unversioned records)$/, (early, servers) => early + 12 * servers],
  [/^files in /, (early, servers) => early + 4 * servers],
];

export function sumOf(samples: readonly Sample[]): Sample {
  const sum: Record<string, number> = {};
  for (const sample of samples)
    for (const [name, value] of Object.entries(sample)) sum[name] = (sum[name] ?? 0) + value;
  return sum;
}

export function judge(samples: readonly Sample[], earlyPeriods: number, servers: number): readonly Verdict[] {
  return Object.keys(sumOf(samples))
    .sort()
    .map((name) => {
      const values = samples.map((sample) => sample[name] ?? 0);
      const early = Math.max(...values.slice(0, earlyPeriods));
      const [, limitOf] = LIMITS.find(([pattern]) => pattern.test(name))!;
      return {
        name,
        early,
        late: Math.min(...values.slice(-LATE_PERIODS)),
        limit: Math.floor(limitOf(early, servers)),
      };
    });
}

export function hasGrown({ late, limit }: Verdict): boolean {
  return late > limit;
}
