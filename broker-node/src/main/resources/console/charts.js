// Time-series charts, drawn with uPlot in the colors of the current theme.
import { html, useEffect, useRef } from "./preact.js";
import { minute } from "./format.js";
import { isExact, plotted } from "./measurement.js";

let loaded;
const addToHead = (tag, attributes) =>
  new Promise((onload, onerror) =>
    document.head.append(Object.assign(document.createElement(tag), attributes, { onload, onerror })),
  );
const load = () =>
  (loaded ??= Promise.all([
    addToHead("script", { src: "uplot.js" }),
    addToHead("link", { rel: "stylesheet", href: "uplot.css" }),
  ]).then(() => window.uPlot));

function color(name) {
  const probe = document.body.appendChild(document.createElement("i"));
  probe.style.color = `var(--${name})`;
  const value = getComputedStyle(probe).color;
  probe.remove();
  return value;
}
const abbreviate = v => (v >= 1e6 ? v / 1e6 + " M" : v >= 1e3 ? v / 1e3 + " k" : String(Number(v.toPrecision(3))));

function draw(uPlot, container, times, series, onPoint, minScale, ceiling) {
  const axis = {
    stroke: color("muted"),
    font: "11px system-ui",
    ticks: { show: false },
    grid: { stroke: color("line"), width: 1 },
  };
  const fill = c => c.replace("rgb", "rgba").replace(")", ", .14)");
  return new uPlot(
    {
      width: container.clientWidth,
      height: container.clientHeight,
      legend: { show: false },
      padding: [8, 12, 0, 0],
      cursor: { y: false, points: { size: 6 }, drag: { x: false } },
      scales: { y: { range: (_, __, max) => [0, Math.max(Math.min(max, ceiling), minScale) * 1.12] } },
      axes: [
        {
          ...axis,
          grid: { show: false },
          size: 24,
          space: 90,
          incrs: [60, 300, 600, 900, 1800, 3600],
          values: (_, all) => all.map(t => minute(t * 1000)),
        },
        { ...axis, size: 52, space: 34, values: (_, all) => all.map(abbreviate) },
      ],
      series: [
        {},
        ...series.map(each => ({
          label: each.label,
          stroke: color(each.color),
          width: 1.5,
          points: { show: false },
          fill: series.length === 1 ? fill(color(each.color)) : undefined,
        })),
      ],
      hooks: { setCursor: [chart => onPoint?.(chart.cursor.idx ?? undefined)] },
    },
    [times, ...series.map(each => each.values.map(plotted))],
    container,
  );
}

// A line chart. `times` are in epoch seconds. The y-axis extends at least to `minScale`, and values above `ceiling` do
// not enlarge it. The values are measurements, and unknown ones leave a gap.
export function Chart({ times, series, label, onPoint, minScale = 1, ceiling = Infinity }) {
  const container = useRef(),
    chart = useRef();
  const incompleteCount = series.flatMap(each => each.values).filter(value => !isExact(value)).length;
  const redraw = async () => {
    const uPlot = await load();
    chart.current?.destroy();
    chart.current =
      container.current && times.length > 1
        ? draw(uPlot, container.current, times, series, onPoint, Number(minScale), ceiling)
        : undefined;
  };
  const latestRedraw = useRef();
  latestRedraw.current = redraw;
  useEffect(() => {
    redraw();
  }, [times.at(-1), times.length, incompleteCount]);
  useEffect(() => {
    const onChange = () => latestRedraw.current(),
      dark = matchMedia("(prefers-color-scheme: dark)"),
      resizeObserver = new ResizeObserver(([entry]) => entry.contentRect.width !== chart.current?.width && onChange());
    resizeObserver.observe(container.current);
    addEventListener("redraw", onChange);
    dark.addEventListener("change", onChange);
    return () => {
      resizeObserver.disconnect();
      removeEventListener("redraw", onChange);
      dark.removeEventListener("change", onChange);
      chart.current?.destroy();
    };
  }, []);
  return html`<div class="chart" ref=${container} role="img" aria-label=${label}>
    ${times.length > 1 ? "" : html`<p class="empty">Collecting data. The chart appears in about 30 seconds.</p>`}</div>
    ${
      times.length > 1 &&
      incompleteCount > 0 &&
      html`<p class="note" data-status="unknown">Some samples are incomplete, and appear as lower bounds or gaps.</p>`
    }`;
}
