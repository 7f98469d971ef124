/** Random vectors for tests and benchmarks, and the wait for a vector index. */

import { setTimeout as delay } from 'node:timers/promises';
import type { Random } from '../../base/index.ts';

const LATENT_DIMENSION = 16;
const TOPIC_SPREAD = 0.6;
const NOISE = 0.4;

/** Returns standard normal elements. */
export function normalVector(random: Random, dimension: number): Float32Array {
  return new Float32Array(dimension).map(
    () => Math.sqrt(-2 * Math.log(1 - random.float())) * Math.cos(2 * Math.PI * random.float()),
  );
}

/** Returns a source of vectors that resemble embeddings: overlapping topics in a space of fewer dimensions, plus noise. */
export function topicalVectors(random: Random, dimension: number, topicCount: number): () => Float32Array {
  const axes = Array.from({ length: LATENT_DIMENSION }, () => normalVector(random, dimension));
  const topics = Array.from({ length: topicCount }, () => normalVector(random, LATENT_DIMENSION));
  return () => {
    const topic = topics[random.below(topicCount)]!;
    const offset = normalVector(random, LATENT_DIMENSION);
    const vector = normalVector(random, dimension).map((element) => NOISE * element);
    for (const [at, axis] of axes.entries()) {
      const weight = topic[at]! + TOPIC_SPREAD * offset[at]!;
      for (let i = 0; i < dimension; i++) vector[i]! += weight * axis[i]!;
    }
    return vector;
  };
}

export function packedLiteral({ buffer, byteOffset, byteLength }: Float32Array): string {
  return `x'${Buffer.from(buffer, byteOffset, byteLength).toString('hex')}'`;
}

/** Waits until all vector indexes are built. */
export async function untilIndexed(
  rowsOf: (sql: string) => Promise<readonly unknown[]>,
  pollMs = 10,
  limitMs = 60_000,
): Promise<void> {
  const endMs = performance.now() + limitMs;
  while ((await rowsOf('SELECT 1 FROM information_schema.tiflash_indexes WHERE PROGRESS < 1')).length > 0) {
    if (performance.now() > endMs) throw new Error('a vector index was not built in time');
    await delay(pollMs);
  }
}

/** Converts the result of SHOW CREATE TABLE to what a MySQL replica shows for the same table. */
export function withVectorsAsBlobs(definition: string): string {
  return definition
    .replace(/ \/\*T!\[vector_format].*?\*\//g, '')
    .replace(/` vector(\(\d+\))?( DEFAULT NULL)?/g, '` longblob')
    .replace(/VECTOR INDEX (`\w+`) \(\(\w+\((`\w+`)\)\)\)/g, 'KEY $1 ($2(1))');
}
