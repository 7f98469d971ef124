/** Placement policies, with TiDB's option names and TiDB's KV encoding. */

import { PLACEMENT_STRING_OPTIONS, type PlacementOption, REPLICA_COUNT_OPTIONS } from '../../../parser/index.ts';
import { decodeRecord, encodeRecord } from '../../metadata/json-records.ts';
import { type NameJson, nameJson } from './partition-json.ts';

export type PlacementSettings = {
  readonly [Name in (typeof PLACEMENT_STRING_OPTIONS)[number]]?: string | undefined;
} & {
  readonly [Name in (typeof REPLICA_COUNT_OPTIONS)[number]]?: number | undefined;
};

export interface PlacementPolicy {
  readonly id: number;
  readonly name: string;
  readonly settings: PlacementSettings;
}

/** The format version byte that precedes the JSON. */
const FORMAT_VERSION_BYTE = Buffer.of(0);
const PUBLIC_SCHEMA_STATE = 5;

export function encodePolicy({ id, name, settings }: PlacementPolicy): Buffer {
  const fields = [
    ...PLACEMENT_STRING_OPTIONS.map((key) => [key.toLowerCase(), settings[key] ?? '']),
    ...REPLICA_COUNT_OPTIONS.map((key) => [key.toLowerCase(), settings[key] ?? 0]),
  ];
  const json = { ...Object.fromEntries(fields), id, name: nameJson(name), state: PUBLIC_SCHEMA_STATE };
  return Buffer.concat([FORMAT_VERSION_BYTE, encodeRecord(json)]);
}

export function decodePolicy(value: Uint8Array): PlacementPolicy {
  const json = decodeRecord<Readonly<Record<string, unknown>>>(value.subarray(FORMAT_VERSION_BYTE.length));
  const fields = [...PLACEMENT_STRING_OPTIONS, ...REPLICA_COUNT_OPTIONS].flatMap((key) => {
    const field = json[key.toLowerCase()];
    return field === undefined || field === '' || field === 0 ? [] : [[key, field]];
  });
  const { O: name } = json['name'] as NameJson;
  return { id: Number(json['id']), name, settings: Object.fromEntries(fields) as PlacementSettings };
}

/** TiDB's order. */
const OPTION_DISPLAY_ORDER: readonly PlacementOption['name'][] = [
  'PRIMARY_REGION',
  'REGIONS',
  'SCHEDULE',
  'CONSTRAINTS',
  'LEADER_CONSTRAINTS',
  'VOTERS',
  'FOLLOWERS',
  'FOLLOWER_CONSTRAINTS',
  'LEARNERS',
  'LEARNER_CONSTRAINTS',
  'SURVIVAL_PREFERENCES',
];

/** Formats settings as SQL, for example `PRIMARY_REGION="a" FOLLOWERS=4`. */
export function settingsText(settings: PlacementSettings): string {
  return OPTION_DISPLAY_ORDER.flatMap((name) => {
    const value = settings[name];
    if (value === undefined) return [];
    return typeof value === 'number' ? `${name}=${value}` : `${name}="${value.replaceAll('"', '\\"')}"`;
  }).join(' ');
}
