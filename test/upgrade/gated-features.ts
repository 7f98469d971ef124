/** Table features that an older gateway would not maintain. They take no effect until no such gateway is left. */

import assert from 'node:assert/strict';
import { createConnection, type RowDataPacket } from 'mysql2/promise';
import type { Feature } from '../../base/feature-versions.ts';

export interface GatedFeature {
  readonly name: string;
  readonly gate: Feature;
  readonly columns: string;
  /** Matches SHOW CREATE TABLE if the feature is in effect. */
  readonly shown: RegExp;
  /** While an older gateway is left, the statement fails with this error, or ignores the feature with this warning. */
  readonly refusal: { readonly errno: number } | { readonly warning: RegExp };
}

export const GATED_FEATURES: readonly GatedFeature[] = [
  {
    name: 'declared vector formats',
    gate: 'declared-vector-formats',
    columns: 'e VECTOR(3) VECTOR FORMAT BINARY',
    shown: /VECTOR FORMAT BINARY/,
    refusal: { errno: 1235 },
  },
  {
    name: 'vectors',
    gate: 'vectors',
    columns: 'e VECTOR(3), VECTOR INDEX (e)',
    shown: /VECTOR INDEX/,
    refusal: { errno: 1235 },
  },
  {
    name: 'multi-valued indexes',
    gate: 'multi-valued-indexes',
    columns: 'j JSON, KEY ((CAST(j AS SIGNED ARRAY)))',
    shown: /array/i,
    refusal: { errno: 1235 },
  },
  {
    name: 'AUTO_RANDOM',
    gate: 'sharded-ids',
    columns: 'id BIGINT AUTO_RANDOM PRIMARY KEY',
    shown: /AUTO_RANDOM/,
    refusal: { warning: /AUTO_RANDOM.*not all gateways support it/ },
  },
];

/** Creates a table with the feature, and returns the warnings and the definition that the gateway shows. */
async function createWith(uri: string, { columns }: GatedFeature): Promise<{ warnings: string; definition: string }> {
  const connection = await createConnection({ uri });
  try {
    await connection.query(`CREATE TABLE d.gated (${columns})`);
    const [warnings] = await connection.query<RowDataPacket[]>('SHOW WARNINGS');
    const [tables] = await connection.query<RowDataPacket[]>('SHOW CREATE TABLE d.gated');
    await connection.query('DROP TABLE d.gated');
    return { warnings: JSON.stringify(warnings), definition: String(tables[0]?.['Create Table']) };
  } finally {
    connection.destroy();
  }
}

/** Returns the features that the gateway's version supports. */
export async function supportedFeatures(uri: string): Promise<readonly GatedFeature[]> {
  const supported: GatedFeature[] = [];
  for (const feature of GATED_FEATURES) {
    const created = await createWith(uri, feature).catch(() => undefined);
    if (created !== undefined && feature.shown.test(created.definition)) supported.push(feature);
  }
  return supported;
}

export async function checkFeature(uri: string, feature: GatedFeature, isAllowed: boolean): Promise<void> {
  const { shown, refusal } = feature;
  const creating = createWith(uri, feature);
  if (isAllowed) return assert.match((await creating).definition, shown);
  if ('errno' in refusal) return assert.rejects(creating, refusal);
  const { warnings, definition } = await creating;
  assert.match(warnings, refusal.warning);
  assert.doesNotMatch(definition, shown);
}
