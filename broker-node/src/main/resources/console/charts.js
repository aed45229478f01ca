// uPlot in the console's colours, drawn again when they change.
import { html, useEffect, useRef } from "./preact.js";
import { minute } from "./words.js";

let loaded;
const load = () =>
  (loaded ??= new Promise((done, failed) => {
    const script = Object.assign(document.createElement("script"), {
      src: "uplot.js",
      onload: () => done(window.uPlot),
      onerror: failed,
    });
    document.head.append(script);
  }));

function colour(name) {
  const probe = document.body.appendChild(document.createElement("i"));
  probe.style.color = `var(--${name})`;
  const found = getComputedStyle(probe).color;
  probe.remove();
  return found;
}
const short = v => (v >= 1e6 ? v / 1e6 + " M" : v >= 1e3 ? v / 1e3 + " k" : String(Number(v.toPrecision(3))));

function draw(uPlot, at, times, series, onPoint, least, ceiling) {
  const axis = {
    stroke: colour("soft"),
    font: "11px system-ui",
    ticks: { show: false },
    grid: { stroke: colour("line"), width: 1 },
  };
  const fill = c => c.replace("rgb", "rgba").replace(")", ", .14)");
  return new uPlot(
    {
      width: at.clientWidth,
      height: at.clientHeight,
      legend: { show: false },
      padding: [8, 12, 0, 0],
      cursor: { y: false, points: { size: 6 }, drag: { x: false } },
      scales: { y: { range: (_, __, most) => [0, Math.max(Math.min(most, ceiling), least) * 1.12] } },
      axes: [
        {
          ...axis,
          grid: { show: false },
          size: 24,
          space: 90,
          incrs: [60, 300, 600, 900, 1800, 3600],
          values: (_, all) => all.map(t => minute(t * 1000)),
        },
        { ...axis, size: 52, space: 34, values: (_, all) => all.map(short) },
      ],
      series: [
        {},
        ...series.map(each => ({
          label: each.label,
          stroke: colour(each.colour),
          width: 1.5,
          points: { show: false },
          fill: series.length === 1 ? fill(colour(each.colour)) : undefined,
        })),
      ],
      hooks: { setCursor: [chart => onPoint?.(chart.cursor.idx ?? undefined)] },
    },
    [times, ...series.map(each => each.values)],
    at,
  );
}

// @param times in seconds
// @param ceiling values above it do not enlarge the scale
export function Chart({ times, series, label, onPoint, least = 1, ceiling = Infinity }) {
  const at = useRef(),
    chart = useRef();
  const make = async () => {
    const uPlot = await load();
    chart.current?.destroy();
    chart.current =
      at.current && times.length > 1
        ? draw(uPlot, at.current, times, series, onPoint, Number(least), ceiling)
        : undefined;
  };
  const newest = useRef();
  newest.current = make;
  useEffect(() => {
    make();
  }, [times.at(-1), times.length]);
  useEffect(() => {
    const again = () => newest.current(),
      dark = matchMedia("(prefers-color-scheme: dark)"),
      width = new ResizeObserver(([of]) => of.contentRect.width !== chart.current?.width && again());
    width.observe(at.current);
    addEventListener("paint", again);
    dark.addEventListener("change", again);
    return () => {
      width.disconnect();
      removeEventListener("paint", again);
      dark.removeEventListener("change", again);
      chart.current?.destroy();
    };
  }, []);
  return html`<div class="chart" ref=${at} role="img" aria-label=${label}>${times.length > 1 ? "" : html`<p class="empty">The curve begins in half a minute.</p>`}</div>`;
}
