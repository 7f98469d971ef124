/** DuckDB macros that derive repeatable random values from a row number and a salt. */

/** A non-negative 63-bit hash, a uniform number in [0, 1), and a rank in [0, n) with a power-law distribution. */
export const RANDOM_MACROS: readonly string[] = [
  'bits(x, salt) AS (hash(hash(x) || salt) >> 1)::BIGINT',
  'uniform(x, salt) AS (bits(x, salt) % 1000000007) / 1000000007',
  'skewed(x, salt, n, power) AS floor(n * pow(uniform(x, salt), power))::BIGINT',
];
