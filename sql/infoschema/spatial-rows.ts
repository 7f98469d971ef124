/** The information_schema tables about spatial columns and spatial reference systems. */

import { LENGTH_UNITS, REFERENCE_SYSTEMS } from '../../engine/index.ts';
import type { RowProviders, VirtualContext, VirtualRow } from './virtual-rows.ts';
import { storedTables } from './wanted-tables.ts';

function* geometryColumnRows(context: VirtualContext): Generator<VirtualRow> {
  for (const { schema, table } of storedTables(context)) {
    for (const { name, type } of table.columns) {
      if (type.geometry === undefined) continue;
      const { srid, kind } = type.geometry;
      yield {
        TABLE_CATALOG: 'def',
        TABLE_SCHEMA: schema,
        TABLE_NAME: table.name,
        COLUMN_NAME: name,
        SRS_NAME: REFERENCE_SYSTEMS.find((system) => system.srid === srid)?.name ?? null,
        SRS_ID: srid ?? null,
        GEOMETRY_TYPE_NAME: kind,
      };
    }
  }
}

const referenceSystemRows: readonly VirtualRow[] = REFERENCE_SYSTEMS.map(({ srid, name, definition }) => ({
  SRS_NAME: name,
  SRS_ID: srid,
  ORGANIZATION: srid === 0 ? null : 'EPSG',
  ORGANIZATION_COORDSYS_ID: srid === 0 ? null : srid,
  DEFINITION: definition,
  DESCRIPTION: null,
}));

export const spatialRows: RowProviders = {
  st_geometry_columns: geometryColumnRows,
  st_spatial_reference_systems: () => referenceSystemRows,
  st_units_of_measure: () =>
    [...LENGTH_UNITS].map(([name, metres]) => ({
      UNIT_NAME: name,
      UNIT_TYPE: 'LINEAR',
      CONVERSION_FACTOR: metres,
      DESCRIPTION: '',
    })),
};
