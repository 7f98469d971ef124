/** The reads or writes of each table and index, their heat map by key range over time, and the busiest ranges. */

import { useEffect, useRef, useState } from 'preact/hooks';
import type { HeatGroup, HeatMap, Rates, Status, TableLoad } from '../../reports/api.ts';
import { clockTime, compactNumber, count, decimal, duration } from '../format.ts';
import { Await, Card, Choice, Empty, FilterInput, TimeSpanSelector, Unreported, ViewHead } from '../parts/layout.tsx';
import { type Column, column, numeric, Table, wideColumn } from '../parts/table.tsx';
import { useView } from '../server.ts';
import { type Theme, theme, useObservable, useSetting, useSpanMinutes } from '../state.ts';

type Kind = 'reads' | 'writes';
type Color = readonly [red: number, green: number, blue: number];

const KINDS = [
  ['reads', 'Reads'],
  ['writes', 'Writes'],
] as const;
/** From cold to hot. The lightness changes steadily, so the scale does not depend on telling hues apart. */
const COLOR_SCALES: Readonly<Record<Theme, readonly Color[]>> = {
  light: [
    [254, 240, 190],
    [253, 190, 100],
    [240, 110, 50],
    [190, 30, 60],
    [90, 10, 80],
  ],
  dark: [
    [50, 30, 85],
    [130, 40, 115],
    [210, 70, 75],
    [248, 150, 40],
    [252, 240, 150],
  ],
};
const ROW_PIXELS = 6;
const MIN_GROUP_PIXELS = 36;
const BUSIEST_RANGES = 10;
const BUSIEST_TABLES = 20;
const LEGEND = [Array.from({ length: 64 }, (_, at) => ((at + 1) / 64) ** 2)];

function colorOf(share: number, ramp: readonly Color[]): string {
  const position = Math.sqrt(share) * (ramp.length - 1);
  const [from, to] = [ramp[Math.floor(position)]!, ramp[Math.ceil(position)]!];
  return `rgb(${from.map((value, at) => value + (to[at]! - value) * (position % 1)).join(' ')})`;
}

interface CellsProps {
  readonly cells: readonly (readonly number[])[];
  readonly highest: number;
  readonly label: string;
  readonly heightPixels: number;
  readonly onPoint?: (row: number, column: number) => void;
}

/** Draws one pixel for each cell. The style sheet enlarges them. */
function Cells({ cells, highest, label, heightPixels, onPoint }: CellsProps) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const ramp = COLOR_SCALES[useObservable(theme)];
  const [width, height] = [cells[0]?.length ?? 0, cells.length];
  useEffect(() => {
    const context = canvas.current?.getContext('2d');
    if (context === null || context === undefined) return;
    context.clearRect(0, 0, width, height);
    for (const [y, row] of cells.entries()) {
      for (const [x, value] of row.entries()) {
        context.fillStyle = value === 0 ? 'transparent' : colorOf(value / highest, ramp);
        context.fillRect(x, y, 1, 1);
      }
    }
  });
  const point = ({ offsetX, offsetY }: PointerEvent): void => {
    const { clientWidth = 1, clientHeight = 1 } = canvas.current ?? {};
    const index = (share: number, length: number): number =>
      Math.max(0, Math.min(length - 1, Math.floor(share * length)));
    onPoint?.(index(offsetY / clientHeight, height), index(offsetX / clientWidth, width));
  };
  return (
    <canvas
      ref={canvas}
      class="cells"
      role="img"
      aria-label={label}
      width={width}
      height={height}
      style={{ height: `${heightPixels}px` }}
      onPointerMove={point}
      onPointerDown={point}
    />
  );
}

function nameOf({ table, part }: HeatGroup): string {
  return part === '' ? table : `${table}, ${part}`;
}

function HeatMapChart({ map, kind }: { readonly map: HeatMap; readonly kind: Kind }) {
  const { startMs, columnMs, columns } = map;
  const [pointed, setPointed] = useState('Point at a cell for its key range and rate.');
  const groups = map.groups.filter(({ rows }) => rows.some((row) => row[kind].some((value) => value > 0)));
  const highest = Math.max(...groups.flatMap(({ rows }) => rows.map((row) => Math.max(...row[kind]))));
  if (groups.length === 0) return <Empty title="No range has been busy" />;
  const describe = (group: HeatGroup, row: number, column: number): void => {
    const { range, [kind]: values } = group.rows[row]!;
    const keys = range === '' ? '' : `, keys ${range}`;
    setPointed(
      `${nameOf(group)}${keys}, at ${clockTime(startMs + column * columnMs)}: ${decimal(values[column])} per second`,
    );
  };
  return (
    <div class="heat">
      <div class="heat-key">
        <span class="quiet">{pointed}</span>
        <span class="heat-scale">
          0 <Cells cells={LEGEND} highest={1} label="Color scale" heightPixels={10} /> {compactNumber(highest)}/s
        </span>
      </div>
      {groups.map((group) => (
        <div key={nameOf(group)} class="heat-row">
          <div>
            <strong>{group.table}</strong> <span class="quiet">{group.part}</span>
          </div>
          <Cells
            cells={group.rows.map((row) => row[kind])}
            highest={highest}
            label={`The ${kind} of ${nameOf(group)} over time`}
            heightPixels={Math.max(MIN_GROUP_PIXELS, group.rows.length * ROW_PIXELS)}
            onPoint={(row, column) => describe(group, row, column)}
          />
          <div class="heat-keys quiet">
            <span>{group.rows[0]?.range.split(' – ')[0]}</span>
            <span>
              {group.rows
                .findLast(({ range }) => range !== '')
                ?.range.split(' – ')
                .at(-1)}
            </span>
          </div>
        </div>
      ))}
      <div class="heat-row">
        <div />
        <div class="heat-times quiet">
          {[0, 1, 2, 3].map((third) => (
            <span key={third}>{clockTime(startMs + (columns * columnMs * third) / 3)}</span>
          ))}
        </div>
      </div>
    </div>
  );
}

function rateColumns<Row>(ratesOf: (row: Row) => Rates): Column<Row>[] {
  return [
    numeric('Mean', (row) => ratesOf(row).mean, decimal),
    numeric('Peak', (row) => ratesOf(row).peak, decimal),
    numeric('Latest', (row) => ratesOf(row).latest, decimal),
  ];
}

function TableLoads({ map, kind }: { readonly map: HeatMap; readonly kind: Kind }) {
  const { startMs, columnMs, columns, knownMs, tables, matchingTables, metadata, other } = map;
  const endMs = startMs + columns * columnMs;
  const busy = tables.filter((load) => load[kind].total > 0).sort((a, b) => b[kind].total - a[kind].total);
  return (
    <>
      <Table<TableLoad>
        columns={[
          wideColumn('Table', ({ table }) => table),
          column('Index', ({ index }) => index || '(rows)'),
          ...rateColumns<TableLoad>((load) => load[kind]),
          numeric('Total keys', (load) => load[kind].total, count),
        ]}
        rows={busy}
        limit={BUSIEST_TABLES}
        total={matchingTables > tables.length ? matchingTables : busy.length}
        keyOf={({ table, index }) => `${table}\0${index}`}
        empty={<Empty title={`No ${kind} in this time span`}>Load appears here within twenty seconds.</Empty>}
      />
      <p class="quiet">
        Mean and Total keys cover the {duration(knownMs)} up to{' '}
        <time dateTime={new Date(endMs).toISOString()}>{clockTime(endMs)}</time>, and Latest the last{' '}
        {duration(columnMs)} of them. Shoal’s own metadata adds {decimal(metadata[kind].mean)} per second.{' '}
        {kind === 'reads' && 'Reads from columnar replicas are not counted.'}
      </p>
      {other[kind].total > 0 && (
        <p class="notice">
          So many tables were busy at once that {decimal(other[kind].mean)} keys per second of the least busy were
          counted together. The figures of those tables are too low.
        </p>
      )}
    </>
  );
}

function BusiestRanges({ map, kind }: { readonly map: HeatMap; readonly kind: Kind }) {
  const ranges = map.groups.flatMap((group) =>
    group.rows.map(({ range, [kind]: values }) => ({
      name: nameOf(group),
      range: range || (group.rows.length === 1 ? 'all' : 'unknown'),
      mean: (values.reduce((sum, value) => sum + value, 0) * map.columnMs) / map.knownMs,
      peak: Math.max(...values),
      latest: values.at(-1) ?? 0,
    })),
  );
  type Range = (typeof ranges)[number];
  return (
    <Table<Range>
      columns={[
        wideColumn('Table', ({ name }) => name),
        column('Keys', ({ range }) => range),
        ...rateColumns<Range>((rates) => rates),
      ]}
      rows={ranges.filter(({ peak }) => peak > 0).sort((a, b) => b.mean - a.mean)}
      limit={BUSIEST_RANGES}
      keyOf={({ name, range }) => `${name} ${range}`}
      empty={<Empty title="No range has been busy" />}
    />
  );
}

export function Heat({ status }: { readonly status: Status }) {
  if (!status.isTikv) return <HeatOfStores />;
  return (
    <>
      <ViewHead title="Heat map" />
      <Card title="Key ranges over time">
        <Empty title="There is no heat map on TiKV">
          The table information_schema.TIDB_HOT_REGIONS lists the busiest regions.
        </Empty>
      </Card>
    </>
  );
}

function HeatOfStores() {
  const [setting, setKind] = useSetting('kind');
  const kind = setting === 'writes' ? 'writes' : 'reads';
  const view = useView('heat', 5000, { minutes: useSpanMinutes(), filter: useSetting('filter')[0] });
  const unit = `keys ${kind === 'reads' ? 'read' : 'written'} per second`;
  return (
    <>
      <ViewHead title="Heat map">
        <FilterInput />
        <Choice<Kind> label="Kind of load" options={KINDS} value={kind} onChange={setKind} />
        <TimeSpanSelector />
      </ViewHead>
      <Await view={view}>
        {(map) => (
          <>
            <Unreported addresses={map.unreported} />
            <Card title="Tables and indexes" note={`${unit}, counted`}>
              <TableLoads map={map} kind={kind} />
            </Card>
            <Card title="Key ranges over time" note={`${unit}, estimated from samples`}>
              <HeatMapChart key={kind} map={map} kind={kind} />
            </Card>
            <Card title="Busiest ranges" note={`${unit}, estimated from samples`}>
              <BusiestRanges map={map} kind={kind} />
            </Card>
          </>
        )}
      </Await>
    </>
  );
}
