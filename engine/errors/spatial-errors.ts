/** MySQL's errors for spatial functions and columns, ordered by error number. */

import { error, generalError } from './sql-error.ts';

const PARAMETER_MESSAGE_PREFIX = 'A parameter of function';

export const spatialErrors = {
  invalidHash: (hash: string, name: string) =>
    generalError(1411, `Incorrect geohash value: '${hash}' for function ${name.toUpperCase()}`),
  cannotCreateGeometry: () =>
    error(1416, '22003', 'Cannot get geometry object from data you send to the GEOMETRY field'),
  hashArgument: (what: string, name: string) => error(1690, '22003', `${what} value is out of range in '${name}'`),
  differentSrids: (name: string, left: number, right: number) =>
    generalError(
      3033,
      `Binary geometry function ${name} given two geometries of different srids: ${left} and ${right}, which should have been identical.`,
    ),
  invalidData: (name: string) => error(3037, '22023', `Invalid GIS data provided to function ${name}.`),
  notLittleEndian: () => error(3055, '22023', 'Geometry byte string must be little endian.'),
  geoJsonMember: (name: string, member: string) =>
    generalError(3070, `Invalid GeoJSON data provided to function ${name}: Missing required member '${member}'`),
  invalidGeoJson: (name: string) => generalError(3072, `Invalid GeoJSON data provided to function ${name}`),
  unexpectedType: (expected: string, kind: string, name: string) =>
    error(3516, '22S01', `${expected} value is a geometry of unexpected type ${kind} in ${name}.`),
  srsNotFound: (srid: number) => error(3548, 'SR001', `There's no spatial reference system with SRID ${srid}.`),
  invalidOptionKey: (key: string, name: string) =>
    error(3558, '22023', `Invalid option key '${key}' in function ${name}.`),
  invalidOptionValue: (value: string, key: string, name: string) =>
    error(3559, '22023', `Invalid value '${value}' for option '${key}' in function '${name}'.`),
  invalidOptions: (text: string, name: string) =>
    error(3560, '22023', `The string '${text}' is not a valid key = value pair in function ${name}.`),
  longitude: (value: number, name: string, ofParameter: boolean) =>
    ofParameter
      ? error(
          3731,
          '22S02',
          `${PARAMETER_MESSAGE_PREFIX} ${name} contains a geometry with longitude ${value.toFixed(6)}, which is out of range. It must be within (-180.000000, 180.000000].`,
        )
      : error(
          3616,
          '22S02',
          `Longitude ${value.toFixed(6)} is out of range in function ${name}. It must be within (-180.000000, 180.000000].`,
        ),
  latitude: (value: number, name: string, ofParameter: boolean) =>
    ofParameter
      ? error(
          3732,
          '22S03',
          `${PARAMETER_MESSAGE_PREFIX} ${name} contains a geometry with latitude ${value.toFixed(6)}, which is out of range. It must be within [-90.000000, 90.000000].`,
        )
      : error(
          3617,
          '22S03',
          `Latitude ${value.toFixed(6)} is out of range in function ${name}. It must be within [-90.000000, 90.000000].`,
        ),
  notForGeographic: (name: string, kinds: string) =>
    error(3618, '22S00', `${name}(${kinds}) has not been implemented for geographic spatial reference systems.`),
  wrongSrid: (column: string, srid: number, expected: number) =>
    generalError(
      3643,
      `The SRID of the geometry does not match the SRID of the column '${column}'. The SRID of the geometry is ${srid}, but the SRID of the column is ${expected}. Consider changing the SRID of the geometry or the SRID property of the column.`,
    ),
  /** An error even under IGNORE, because a geometry column has no implicit default. */
  badNull: (column: string) => error(3673, '23000', `Column '${column}' cannot be null`),
  notForCartesian: (name: string, kinds: string) =>
    error(3704, '22S00', `${name}(${kinds}) has not been implemented for Cartesian spatial reference systems.`),
  radius: (name: string) =>
    error(3706, '22003', `Invalid radius provided to function ${name}: Radius must be greater than zero.`),
  onlyGeographic: (name: string, srid: number) =>
    error(
      3726,
      '22S00',
      `Function ${name} is only defined for geographic spatial reference systems, but one of its arguments is in SRID ${srid}, which is not geographic.`,
    ),
  notTransformed: (side: 'from' | 'to', srid: number) =>
    error(side === 'from' ? 3741 : 3742, '22S00', `Transformation ${side} SRID ${srid} is not supported.`),
  noLengthUnit: (name: string, unit: string) =>
    error(
      3882,
      'SU001',
      `The geometry passed to function ${name} is in SRID 0, which doesn't specify a length unit. Can't convert to '${unit}'.`,
    ),
  unitNotFound: (unit: string) => error(3902, 'SU001', `There's no unit of measure named '${unit}'.`),
  invalidCast: (from: string, to: string) => error(4032, '22S01', `Invalid cast from ${from} to ${to}.`),
  ringDirection: (from: string, to: string) =>
    error(4033, '22S04', `Invalid cast from ${from} to ${to}. A polygon ring is in the wrong direction.`),
  mixedSrids: (name: string, left: number, right: number) =>
    error(
      4034,
      '22S05',
      `Arguments to function ${name} contains geometries with different SRIDs: ${left} and ${right}. All geometries must have the same SRID.`,
    ),
};
