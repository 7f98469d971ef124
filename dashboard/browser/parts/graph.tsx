/** A line graph over time, drawn by uPlot. Its legend shows the values under the pointer, or else the latest ones. */

import { useEffect, useRef } from 'preact/hooks';
import Plot from 'uplot';
import type { Series } from '../../reports/api.ts';
import { clockTime, type Format } from '../format.ts';
import { theme, useObservable } from '../state.ts';

const HEIGHT = 160;
const COLORS = {
  light: ['#0b62c4', '#d9730d', '#b4238c', '#12855f', '#7a4fd6', '#c4372b', '#0e8fa3', '#8a7a00', '#5b6675', '#6b9c1c'],
  dark: ['#6cb0ff', '#ffb057', '#f584d2', '#5fd39a', '#b49bff', '#ff8f85', '#55d2e6', '#d9c94c', '#aab4c2', '#a9dc5a'],
} as const;
/** Steps of the axis that are round numbers in binary units. */
const BYTE_STEPS = Array.from({ length: 50 }, (_, power) => 2 ** power);

interface GraphProps {
  readonly title: string;
  readonly timesMs: readonly number[];
  readonly series: readonly Series[];
  readonly format: Format;
  readonly isBytes: boolean;
  /** Keeps one very slow query from flattening the rest of the graph. */
  readonly isLogarithmic: boolean;
  /** Gives a series the same color in all graphs. */
  readonly colorOf: (name: string, at: number) => number;
}

function optionsOf(
  { series, format, isBytes, isLogarithmic, colorOf }: GraphProps,
  element: HTMLElement,
): Plot.Options {
  const style = getComputedStyle(element);
  const colors = COLORS[theme.value];
  const axis = {
    stroke: style.getPropertyValue('--quiet'),
    font: `11px ${style.fontFamily}`,
    grid: { stroke: style.getPropertyValue('--grid'), width: 1 },
    ticks: { show: false },
  };
  const lines = series.map(({ name }, at): Plot.Series => {
    const color = colors[colorOf(name, at) % colors.length] ?? colors[0];
    return {
      label: name,
      stroke: color,
      width: 1.5,
      ...(at === 0 && (series.length === 1 || name === 'total') && { fill: `${color}22` }),
      value: (plot, value, index, pointed) => format(pointed === null ? plot.data[index]?.at(-1) : value),
      points: { show: false, size: 4, filter: isolatedPoints },
    };
  });
  return {
    width: element.clientWidth,
    height: HEIGHT,
    ms: 1,
    padding: [8, 14, 0, 0],
    cursor: { y: false, drag: { x: false }, sync: { key: 'graphs', setSeries: false } },
    legend: { markers: { width: 0, fill: (_plot, index) => (lines[index - 1]?.stroke as string | undefined) ?? '' } },
    scales: {
      y: isLogarithmic
        ? { distr: 3, range: logScaleRange }
        : { range: (_plot, _least, most) => [0, most > 0 ? most * 1.1 : 1] },
    },
    axes: [
      {
        ...axis,
        size: 26,
        space: 64,
        incrs: [1, 2, 5, 10, 15, 30].map((minutes) => minutes * 60_000),
        values: (_plot, times) => times.map((ms) => clockTime(ms, false)),
      },
      {
        ...axis,
        size: 62,
        space: 28,
        ...(isBytes && { incrs: BYTE_STEPS }),
        ...(isLogarithmic && {
          splits: (_plot, _axis, least, most) => powersBetween(least, most),
          filter: (_plot, values) => values,
        }),
        values: (_plot, values) => values.map((value) => (value === 0 ? '0' : format(value))),
      },
    ],
    series: [
      {
        label: '',
        value: (plot, ms, _index, pointed) => clockTime(pointed === null ? (plot.data[0].at(-1) ?? 0) : ms),
      },
      ...lines,
    ],
  };
}

function logScaleRange(_plot: Plot, least: number, most: number): [number, number] {
  return [10 ** Math.floor(Math.log10(least)), 10 ** (Math.floor(Math.log10(most)) + 1)];
}

function powersBetween(least: number, most: number): number[] {
  return Array.from({ length: Math.round(Math.log10(most / least)) + 1 }, (_, power) => least * 10 ** power);
}

/** Returns the points without a neighbour, which a line cannot show. */
function isolatedPoints(plot: Plot, index: number): number[] {
  const values = Array.from(plot.data[index] ?? [], (value) => value ?? undefined);
  return values.flatMap((value, at) =>
    value !== undefined && (values[at - 1] ?? values[at + 1]) === undefined ? [at] : [],
  );
}

function dataOf({ timesMs, series }: GraphProps): Plot.AlignedData {
  return [[...timesMs], ...series.map(({ values }) => [...values])];
}

export function Graph(props: GraphProps) {
  const element = useRef<HTMLElement>(null);
  const plot = useRef<Plot>(null);
  const currentTheme = useObservable(theme);
  const names = props.series.map(({ name }) => name).join();
  useEffect(() => {
    const parent = element.current;
    if (parent === null) return undefined;
    const drawn = new Plot(optionsOf(props, parent), dataOf(props), parent);
    const observer = new ResizeObserver(() => drawn.setSize({ width: parent.clientWidth, height: HEIGHT }));
    observer.observe(parent);
    plot.current = drawn;
    return () => {
      observer.disconnect();
      drawn.destroy();
    };
  }, [names, currentTheme]);
  useEffect(() => plot.current?.setData(dataOf(props)), [props.timesMs]);
  return <figure ref={element} class="graph" aria-label={`${props.title} over time`} />;
}
