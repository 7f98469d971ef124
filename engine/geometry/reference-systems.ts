/**
 * The supported spatial reference systems by SRID. Each says whether its coordinates are geographic, and in which order
 * WKT lists the axes.
 */

export interface ReferenceSystem {
  readonly srid: number;
  readonly name: string;
  readonly isGeographic: boolean;
  /** The latitude comes first. */
  readonly isSwapped: boolean;
  /** The definition in well-known text. */
  readonly definition: string;
}

const WGS_84 =
  'GEOGCS["WGS 84",DATUM["World Geodetic System 1984",SPHEROID["WGS 84",6378137,298.257223563,AUTHORITY["EPSG","7030"]],' +
  'AUTHORITY["EPSG","6326"]],PRIMEM["Greenwich",0,AUTHORITY["EPSG","8901"]],' +
  'UNIT["degree",0.017453292519943278,AUTHORITY["EPSG","9122"]],AXIS["Lat",NORTH],AXIS["Lon",EAST],AUTHORITY["EPSG","4326"]]';

/** Formats a projection parameter with its EPSG name and number. */
const parameter = (name: string, id: number): string => `PARAMETER["${name}",0,AUTHORITY["EPSG","${id}"]]`;

const WEB_MERCATOR = [
  `PROJCS["WGS 84 / Pseudo-Mercator",${WGS_84}`,
  'PROJECTION["Popular Visualisation Pseudo Mercator",AUTHORITY["EPSG","1024"]]',
  parameter('Latitude of natural origin', 8801),
  parameter('Longitude of natural origin', 8802),
  parameter('False easting', 8806),
  parameter('False northing', 8807),
  'UNIT["metre",1,AUTHORITY["EPSG","9001"]],AXIS["X",EAST],AXIS["Y",NORTH],AUTHORITY["EPSG","3857"]]',
].join();

export const REFERENCE_SYSTEMS: readonly ReferenceSystem[] = [
  { srid: 0, name: '', isGeographic: false, isSwapped: false, definition: '' },
  { srid: 3857, name: 'WGS 84 / Pseudo-Mercator', isGeographic: false, isSwapped: false, definition: WEB_MERCATOR },
  { srid: 4326, name: 'WGS 84', isGeographic: true, isSwapped: true, definition: WGS_84 },
];
const bySrid = new Map(REFERENCE_SYSTEMS.map((system) => [system.srid, system]));

export function findReferenceSystem(srid: number): ReferenceSystem | undefined {
  return bySrid.get(srid);
}
