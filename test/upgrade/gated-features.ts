/** Table features that an older gateway would not maintain. They are refused until no such gateway is left. */

import assert from 'node:assert/strict';
import { createConnection, type RowDataPacket } from 'mysql2/promise';
import type { Feature } from '../../base/feature-versions.ts';

export interface GatedFeature {
  readonly name: string;
  readonly gate: Feature;
  readonly columns: string;
  /** Matches SHOW CREATE TABLE if the feature is in effect. */
  readonly shown: RegExp;
}

export const GATED_FEATURES: readonly GatedFeature[] = [
  {
    name: 'declared vector formats',
    gate: 'declared-vector-formats',
    columns: 'e VECTOR(3) VECTOR FORMAT BINARY',
    shown: /VECTOR FORMAT BINARY/,
  },
  {
    name: 'vectors',
    gate: 'vectors',
    columns: 'e VECTOR(3), VECTOR INDEX (e)',
    shown: /VECTOR INDEX/,
  },
];

/** Creates a table with the feature, and returns the definition that the gateway shows. */
async function createWith(uri: string, { columns }: GatedFeature): Promise<string> {
  const connection = await createConnection({ uri });
  try {
    await connection.query(`CREATE TABLE d.gated (${columns})`);
    const [tables] = await connection.query<RowDataPacket[]>('SHOW CREATE TABLE d.gated');
    await connection.query('DROP TABLE d.gated');
    return String(tables[0]?.['Create Table']);
  } finally {
    connection.destroy();
  }
}

/** Returns the features that the gateway's version supports. */
export async function supportedFeatures(uri: string): Promise<readonly GatedFeature[]> {
  const supported: GatedFeature[] = [];
  for (const feature of GATED_FEATURES) {
    const created = await createWith(uri, feature).catch(() => undefined);
    if (created !== undefined && feature.shown.test(created)) supported.push(feature);
  }
  return supported;
}

export async function checkFeature(uri: string, feature: GatedFeature, isAllowed: boolean): Promise<void> {
  const creating = createWith(uri, feature);
  if (isAllowed) assert.match(await creating, feature.shown);
  else await assert.rejects(creating, { errno: 1235 });
}
