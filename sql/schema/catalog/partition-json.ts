/**
 * Encodes a table's partitioning as JSON. It uses TiDB's field names where they exist, and adds fields for the rest.
 */

import type { TableId } from '../../../base/index.ts';
import type {
  PartitionDeclarationStyle,
  PartitionInfo,
  PartitioningInfo,
  PartitionPart,
  PartitionRule,
} from '../../../engine/index.ts';
import { STRING_KEY_FORMAT } from '../../../engine/index.ts';

export interface NameJson {
  readonly O: string;
  readonly L: string;
}

export interface PartitionRuleJson {
  /** TiDB's numbers: 1 RANGE, 2 HASH, 3 LIST, 4 KEY. */
  readonly type: number;
  readonly expr: string;
  readonly columns: readonly NameJson[];
  readonly linear?: boolean;
  readonly algorithm?: 1;
  /** Earlier releases placed strings differently, and lack these. See `old-table-formats.ts`. */
  readonly pads_strings?: true | undefined;
  readonly key_format?: number | undefined;
}

interface PartitionPartJson {
  readonly id: number;
  readonly name: NameJson;
  readonly comment: string;
  readonly options?: Readonly<Record<string, string>>;
}

interface DefinitionJson extends PartitionPartJson {
  readonly less_than?: readonly string[];
  readonly in_values?: readonly (readonly string[])[];
  readonly subpartitions?: readonly PartitionPartJson[];
}

export interface PartitioningJson extends PartitionRuleJson {
  readonly enable: true;
  readonly num: number;
  /** Defaults to 'names'. */
  readonly listing?: PartitionDeclarationStyle;
  readonly subpartition?: (PartitionRuleJson & { readonly listing: PartitionDeclarationStyle }) | undefined;
  readonly definitions: readonly DefinitionJson[];
  readonly leftovers?: PartitioningInfo['leftovers'];
}

const METHODS: readonly PartitionRule['method'][] = ['range', 'hash', 'list', 'key'];

export function nameJson(name: string): NameJson {
  return { O: name, L: name.toLowerCase() };
}

function encodeRule({ method, expression, columns, linear, algorithm }: PartitionRule): PartitionRuleJson {
  return {
    type: METHODS.indexOf(method) + 1,
    expr: expression ?? '',
    columns: columns.map(nameJson),
    ...(method === 'range' && expression === undefined && { pads_strings: true }),
    ...(method === 'key' && { key_format: STRING_KEY_FORMAT }),
    ...(linear ? { linear } : {}),
    ...(algorithm === undefined ? {} : { algorithm }),
  };
}

function encodePart({ id, name, comment, options }: PartitionPart): PartitionPartJson {
  const hasOptions = Object.keys(options).length > 0;
  return { id, name: nameJson(name), comment, ...(hasOptions ? { options } : {}) };
}

export function encodePartitioning(info: PartitioningInfo): PartitioningJson {
  const { subpartitions: rule, partitions, listing, subpartitionListing = 'names', method } = info;
  return {
    ...encodeRule(info),
    enable: true,
    num: partitions.length,
    ...(info.leftovers && { leftovers: info.leftovers }),
    ...(listing === 'names' ? {} : { listing }),
    ...(rule === undefined ? {} : { subpartition: { ...encodeRule(rule), listing: subpartitionListing } }),
    definitions: partitions.map((partition) => ({
      ...encodePart(partition),
      ...(method === 'range' ? { less_than: partition.values } : {}),
      ...(method === 'list' ? { in_values: partition.values.map((value) => [value]) } : {}),
      ...(rule === undefined ? {} : { subpartitions: partition.subpartitions.map(encodePart) }),
    })),
  };
}

function decodeRule({ type, expr, columns, linear = false, algorithm }: PartitionRuleJson): PartitionRule {
  return {
    method: METHODS[type - 1] ?? 'hash',
    linear,
    expression: expr === '' ? undefined : expr,
    columns: columns.map(({ O }) => O),
    ...(algorithm === undefined ? {} : { algorithm }),
  };
}

function decodePart({ id, name, comment, options = {} }: PartitionPartJson): PartitionPart {
  return { id: id as TableId, name: name.O, comment, options };
}

export function decodePartitioning(json: PartitioningJson): PartitioningInfo {
  const { subpartition: rule, listing = 'names' } = json;
  return {
    ...decodeRule(json),
    ...(rule === undefined ? {} : { subpartitions: decodeRule(rule), subpartitionListing: rule.listing }),
    listing,
    ...(json.leftovers && { leftovers: json.leftovers }),
    partitions: json.definitions.map(
      (definition): PartitionInfo => ({
        ...decodePart(definition),
        values: definition.less_than ?? definition.in_values?.map(([value = 'NULL']) => value) ?? [],
        subpartitions: definition.subpartitions?.map(decodePart) ?? [],
      }),
    ),
  };
}
