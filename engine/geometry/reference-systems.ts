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

const epsgAuthorityWkt = (id: number): string => `AUTHORITY["EPSG","${id}"]`;

/** Formats a geographic system in degrees. `datum` is the contents of its DATUM clause. */
const geographicWkt = (srid: number, name: string, datum: string): string =>
  `GEOGCS["${name}",DATUM[${datum}],PRIMEM["Greenwich",0,${epsgAuthorityWkt(8901)}],` +
  `UNIT["degree",0.017453292519943278,${epsgAuthorityWkt(9122)}],AXIS["Lat",NORTH],AXIS["Lon",EAST],${epsgAuthorityWkt(srid)}]`;

const WGS_84 = geographicWkt(
  4326,
  'WGS 84',
  `"World Geodetic System 1984",SPHEROID["WGS 84",6378137,298.257223563,${epsgAuthorityWkt(7030)}],${epsgAuthorityWkt(6326)}`,
);

const GRS_1980 = `SPHEROID["GRS 1980",6378137,298.257222101,${epsgAuthorityWkt(7019)}]`;

/** Returns a system on the GRS 1980 ellipsoid. It is measured as WGS 84, whose polar radius differs by 0.1 mm. */
function nationalReferenceSystem(srid: number, name: string, datum: string): ReferenceSystem {
  return { srid, name, isGeographic: true, isSwapped: true, definition: geographicWkt(srid, name, datum) };
}

/** Formats a projection parameter with its EPSG name and number. */
const parameterWkt = (name: string, id: number, value = 0): string =>
  `PARAMETER["${name}",${value},AUTHORITY["EPSG","${id}"]]`;

const WEB_MERCATOR = [
  `PROJCS["WGS 84 / Pseudo-Mercator",${WGS_84}`,
  'PROJECTION["Popular Visualisation Pseudo Mercator",AUTHORITY["EPSG","1024"]]',
  parameterWkt('Latitude of natural origin', 8801),
  parameterWkt('Longitude of natural origin', 8802),
  parameterWkt('False easting', 8806),
  parameterWkt('False northing', 8807),
  'UNIT["metre",1,AUTHORITY["EPSG","9001"]],AXIS["X",EAST],AXIS["Y",NORTH],AUTHORITY["EPSG","3857"]]',
].join();

const OSGB_1936 = `"OSGB 1936",SPHEROID["Airy 1830",6377563.396,299.3249646,${epsgAuthorityWkt(7001)}],TOWGS84[446.448,-125.157,542.06,0.15,0.247,0.842,-20.489],${epsgAuthorityWkt(6277)}`;

const BRITISH_GRID = [
  `PROJCS["OSGB 1936 / British National Grid",${geographicWkt(4277, 'OSGB 1936', OSGB_1936)}`,
  `PROJECTION["Transverse Mercator",${epsgAuthorityWkt(9807)}]`,
  parameterWkt('Latitude of natural origin', 8801, 49),
  parameterWkt('Longitude of natural origin', 8802, -2),
  parameterWkt('Scale factor at natural origin', 8805, 0.9996012717),
  parameterWkt('False easting', 8806, 400_000),
  parameterWkt('False northing', 8807, -100_000),
  `UNIT["metre",1,${epsgAuthorityWkt(9001)}],AXIS["E",EAST],AXIS["N",NORTH],${epsgAuthorityWkt(27700)}]`,
].join();

export const REFERENCE_SYSTEMS: readonly ReferenceSystem[] = [
  { srid: 0, name: '', isGeographic: false, isSwapped: false, definition: '' },
  { srid: 3857, name: 'WGS 84 / Pseudo-Mercator', isGeographic: false, isSwapped: false, definition: WEB_MERCATOR },
  nationalReferenceSystem(
    4258,
    'ETRS89',
    `"European Terrestrial Reference System 1989",${GRS_1980},TOWGS84[0,0,0,0,0,0,0],${epsgAuthorityWkt(6258)}`,
  ),
  nationalReferenceSystem(
    4269,
    'NAD83',
    `"North American Datum 1983",${GRS_1980},TOWGS84[1,1,-1,0,0,0,0],${epsgAuthorityWkt(6269)}`,
  ),
  { srid: 4326, name: 'WGS 84', isGeographic: true, isSwapped: true, definition: WGS_84 },
  nationalReferenceSystem(
    4490,
    'China Geodetic Coordinate System 2000',
    `"China 2000",SPHEROID["CGCS2000",6378137,298.257222101,${epsgAuthorityWkt(1024)}],${epsgAuthorityWkt(1043)}`,
  ),
  {
    srid: 27700,
    name: 'OSGB 1936 / British National Grid',
    isGeographic: false,
    isSwapped: false,
    definition: BRITISH_GRID,
  },
];
const bySrid = new Map(REFERENCE_SYSTEMS.map((system) => [system.srid, system]));

export function findReferenceSystem(srid: number): ReferenceSystem | undefined {
  return bySrid.get(srid);
}
