/**
 * The style sheet of the status page. It follows the system's light or dark mode, and uses one column on narrow
 * screens.
 */

export const PAGE_STYLE = `
:root {
  color-scheme: light dark;
  --ground: light-dark(#f6f7f9, #14171c); --card: light-dark(#fff, #1c2129); --line: light-dark(#dfe3e8, #2e3541);
  --text: light-dark(#1b2430, #e4e8ee); --quiet: light-dark(#5b6675, #9aa5b4); --accent: light-dark(#0b62c4, #6cb0ff);
  --good: light-dark(#157347, #5fd39a); --bad: light-dark(#b42318, #ff8f85);
}
* { box-sizing: border-box; }
body { margin: 0; background: var(--ground); color: var(--text); font: 15px/1.45 system-ui, sans-serif; }
header, main { max-width: 1180px; margin: 0 auto; padding: 0 16px; }
header { display: flex; flex-wrap: wrap; align-items: baseline; gap: 4px 14px; padding-top: 20px; }
h1 { font-size: 22px; margin: 0; }
h2 { font-size: 15px; margin: 0 0 10px; }
.quiet { color: var(--quiet); }
.good { color: var(--good); }
.bad { color: var(--bad); }
.figures { display: grid; grid-template-columns: repeat(auto-fit, minmax(150px, 1fr)); gap: 12px; margin: 16px 0; }
.figure, section { background: var(--card); border: 1px solid var(--line); border-radius: 8px; padding: 12px 14px; }
.figure b { display: block; font-size: 24px; font-weight: 600; font-variant-numeric: tabular-nums; }
.figure svg { display: block; width: 100%; height: 24px; margin-top: 4px; }
polyline { fill: none; stroke: var(--accent); stroke-width: 1.5; vector-effect: non-scaling-stroke; }
section { margin: 0 0 12px; }
.scroll { overflow-x: auto; }
table { border-collapse: collapse; width: 100%; }
th { text-align: left; font-weight: 500; color: var(--quiet); font-size: 13px; white-space: nowrap; }
th, td { padding: 4px 14px 4px 0; vertical-align: top; }
td { border-top: 1px solid var(--line); }
.number { text-align: right; font-variant-numeric: tabular-nums; white-space: nowrap; }
code { font: 13px/1.45 ui-monospace, Menlo, Consolas, monospace; overflow-wrap: anywhere; }
td code { display: block; min-width: 200px; max-height: 5.8em; overflow: auto; }
dl { display: grid; grid-template-columns: max-content 1fr max-content; gap: 6px 12px; margin: 0; align-items: center; }
dt { color: var(--quiet); }
dd { margin: 0; min-width: 0; }
button { font: inherit; font-size: 13px; color: var(--accent); background: none; border: 1px solid var(--line); border-radius: 6px;
  padding: 2px 10px; cursor: pointer; }
button:hover, button:focus-visible { border-color: var(--accent); }
form { margin: 0; }
@media (max-width: 600px) {
  dl { grid-template-columns: 1fr max-content; }
  dt { grid-column: 1 / -1; margin-bottom: -6px; }
  tr { display: flex; flex-wrap: wrap; gap: 2px 14px; padding: 6px 0; border-top: 1px solid var(--line); }
  tr:first-child { display: none; }
  tr:nth-child(2) { border-top: none; padding-top: 0; }
  td { border: none; padding: 0; }
  td.text { flex-basis: 100%; }
  td:not(.text)::before { content: attr(data-title) ' '; color: var(--quiet); }
}
`;
