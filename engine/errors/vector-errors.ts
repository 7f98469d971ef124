/** The errors about vectors. As in TiDB, most have the number 1105. They are part of `sqlErrors`. */

import { clip, generalError } from './sql-error.ts';

export const vectorErrors = {
  invalidVectorText: (text: string) => generalError(1105, `Invalid vector text: ${clip(text, 128)}`),
  invalidPackedVector: (bytes: number) =>
    generalError(1105, `Invalid vector: ${bytes} bytes are neither text such as '[1,2]' nor floats of 4 bytes each`),
  notAVector: (type: string) => generalError(1105, `Cannot convert a value of type ${type} to a vector`),
  nanInVector: () => generalError(1105, 'NaN not allowed in vector'),
  infinityInVector: () => generalError(1105, 'infinite value or value out of range for float32 not allowed in vector'),
  tooManyDimensions: (max: number) => generalError(1105, `vector cannot have more than ${max} dimensions`),
  zeroDimensions: () => generalError(1105, 'dimensions for type vector must be at least 1'),
  wrongDimension: (given: number, wanted: number) =>
    generalError(1105, `vector has ${given} dimensions, does not fit VECTOR(${wanted})`),
  differentDimensions: (left: number, right: number) =>
    generalError(1105, `vectors have different dimensions: ${left} and ${right}`),
  unknownMetric: (name: string) =>
    generalError(1210, `Unknown distance metric '${clip(name, 64)}'; use COSINE, DOT, EUCLIDEAN or MANHATTAN`),
  noVectorIndexForDistance: () =>
    generalError(
      1210,
      'VEC_DISTANCE needs a column with exactly one vector index; use VEC_COSINE_DISTANCE or VEC_L2_DISTANCE',
    ),
  ignoredNeighbors: () =>
    generalError(1618, '<M> option ignored; shoal_vector_search_effort sets the recall of a search'),
  invalidVectorIndex: (reason: string) => generalError(8200, `Unsupported vector index: ${reason}`),
} as const;
