/** MySQL's errors about partitioning. They are part of `sqlErrors`. */

import { clip, error, generalError } from './sql-error.ts';

export const partitionErrors = {
  noNativePartitioning: () =>
    error(1178, '42000', "The storage engine for the table doesn't support native partitioning"),
  partitionRequiresValues: (kind: string, values: string) =>
    generalError(1479, `Syntax error: ${kind} PARTITIONING requires definition of VALUES ${values} for each partition`),
  partitionWrongValues: (kind: string, values: string) =>
    generalError(1480, `Only ${kind} PARTITIONING can use VALUES ${values} in partition definition`),
  partitionMaxvalue: () => generalError(1481, 'MAXVALUE can only be used in last partition definition'),
  partitionWrongNoPart: () => generalError(1484, 'Wrong number of partitions defined, mismatch with previous setting'),
  partitionWrongNoSubpart: () =>
    generalError(1485, 'Wrong number of subpartitions defined, mismatch with previous setting'),
  wrongExprInPartitionFunc: () =>
    generalError(
      1486,
      'Constant, random or timezone-dependent expressions in (sub)partitioning function are not allowed',
    ),
  fieldNotFoundPart: () => generalError(1488, 'Field in list of fields for partition function not found in table'),
  partitionFuncNotAllowed: (kind: string) => generalError(1491, `The ${kind} function returns the wrong type`),
  partitionsMustBeDefined: (kind: string) =>
    generalError(1492, `For ${kind} partitions each partition must be defined`),
  rangeNotIncreasing: () => generalError(1493, 'VALUES LESS THAN value must be strictly increasing for each partition'),
  multipleDefConstInListPart: () => generalError(1495, 'Multiple definition of same constant in list partitioning'),
  tooManyPartitions: () => generalError(1499, 'Too many partitions (including subpartitions) were defined'),
  subpartition: () =>
    generalError(
      1500,
      'It is only possible to mix RANGE/LIST partitioning with HASH/KEY partitioning for subpartitioning',
    ),
  blobFieldInPartFunc: () => generalError(1502, 'A BLOB field is not allowed in partition function'),
  uniqueKeyNeedAllFieldsInPf: (key: string) =>
    generalError(
      1503,
      `A ${key} must include all columns in the table's partitioning function (prefixed columns are not considered).`,
    ),
  noParts: (what: string) => generalError(1504, `Number of ${what} = 0 is not an allowed value`),
  partitionMgmtOnNonpartitioned: () =>
    generalError(1505, 'Partition management on a not partitioned table is not possible'),
  foreignKeyOnPartitioned: () =>
    generalError(1506, 'Foreign keys are not yet supported in conjunction with partitioning'),
  dropPartitionNonExistent: (action: string) => generalError(1507, `Error in list of partitions to ${action}`),
  dropLastPartition: () => generalError(1508, 'Cannot remove all partitions, use DROP TABLE instead'),
  coalesceOnlyOnHashPartition: () => generalError(1509, 'COALESCE PARTITION can only be used on HASH/KEY partitions'),
  reorgHashOnlyOnSameNo: () =>
    generalError(1510, 'REORGANIZE PARTITION can only be used to reorganize partitions not to change their numbers'),
  reorgNoParam: () =>
    generalError(
      1511,
      'REORGANIZE PARTITION without parameters can only be used on auto-partitioned tables using HASH PARTITIONs',
    ),
  onlyOnRangeListPartition: (action: string) =>
    generalError(1512, `${action} PARTITION can only be used on RANGE/LIST partitions`),
  addPartitionSubpart: () => generalError(1513, 'Trying to Add partition(s) with wrong number of subpartitions'),
  addPartitionNoNewPartition: () => generalError(1514, 'At least one partition must be added'),
  coalescePartitionNoPartition: () => generalError(1515, 'At least one partition must be coalesced'),
  reorgPartitionNotExist: () => generalError(1516, 'More partitions to reorganize than there are partitions'),
  sameNamePartition: (name: string) => generalError(1517, `Duplicate partition name ${name}`),
  consecutiveReorgPartitions: () =>
    generalError(1519, 'When reorganizing a set of partitions they must be in consecutive order'),
  reorgOutsideRange: () =>
    generalError(
      1520,
      'Reorganize of range partitions cannot change total ranges except for last partition where it can extend the range',
    ),
  noPartitionForGivenValue: (value: string) =>
    generalError(1526, `Table has no partition for value ${clip(value, 64)}`),
  partitionNoTemporary: () => generalError(1562, 'Cannot create temporary table with partitions'),
  partitionConstDomain: () => generalError(1563, 'Partition constant is out of partition function domain'),
  partitionFunctionIsNotAllowed: () => generalError(1564, 'This partition function is not allowed'),
  nullInValuesLessThan: () => generalError(1566, 'Not allowed to use NULL value in VALUES LESS THAN'),
  sameNamePartitionField: (name: string) => generalError(1652, `Duplicate partition field name '${name}'`),
  partitionColumnList: () => generalError(1653, 'Inconsistency in usage of column lists for partitioning'),
  wrongTypeColumnValue: () => generalError(1654, 'Partition column values of incorrect type'),
  tooManyPartitionFuncFields: (what: string) => generalError(1655, `Too many fields in '${what}'`),
  tooManyValues: (kind: string) =>
    generalError(1657, `Cannot have more than one value for this type of ${kind} partitioning`),
  rowSinglePartitionField: () =>
    generalError(1658, 'Row expressions in VALUES IN only allowed for multi-field column partitioning'),
  fieldTypeNotAllowedAsPartitionField: (name: string) =>
    generalError(1659, `Field '${name}' is of a not allowed type for this type of partitioning`),
  valuesIsNotIntType: (partition: string) =>
    generalError(1697, `VALUES value for partition '${partition}' must have type INT`),
  partitionExchangeDifferentOption: (option: string) =>
    generalError(1731, `Non matching attribute '${option}' between partition and table`),
  partitionExchangePartTable: (table: string) =>
    generalError(1732, `Table to exchange with partition is partitioned: '${table}'`),
  partitionExchangeTempTable: (table: string) =>
    generalError(1733, `Table to exchange with partition is temporary: '${table}'`),
  partitionInsteadOfSubpartition: () =>
    generalError(1734, 'Subpartitioned table, use subpartition instead of partition'),
  unknownPartition: (partition: string, table: string) =>
    generalError(1735, `Unknown partition '${clip(partition, 64)}' in table '${clip(table, 64)}'`),
  tablesDifferentMetadata: () => generalError(1736, 'Tables have different definitions'),
  rowDoesNotMatchPartition: () => generalError(1737, 'Found a row that does not match the partition'),
  partitionExchangeForeignKey: (table: string) =>
    generalError(1740, `Table to exchange with partition has foreign key references: '${table}'`),
  partitionClauseOnNonpartitioned: () => generalError(1747, 'PARTITION () clause on non partitioned table'),
  rowDoesNotMatchGivenPartitionSet: () => generalError(1748, 'Found a row not matching the given partition set'),
  dependentByPartitionFunction: (column: string) =>
    generalError(3855, `Column '${column}' has a partitioning function dependency and cannot be dropped or renamed.`),
  wrongPartitionName: () => generalError(1567, 'Incorrect partition name'),
  tooLongTablePartitionComment: (name: string, max: number) =>
    generalError(1793, `Comment for table partition '${clip(name, 64)}' is too long (max = ${max})`),
} as const;
