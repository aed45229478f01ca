// The line-by-line differences between two texts.
import { html, useMemo, useState } from "./preact.js";
import { plural } from "./format.js";
import { escapeControls, ShowMore } from "./text.js";

const CONTEXT_LINES = 3;
const ROWS_PER_STEP = 1000;
// The search needs memory in proportion to the square of this number.
const MAX_EDITS = 2000;
const MAX_COMPARISONS = 20e6;

const rowsOf = (sign, lines) => lines.map(text => ({ sign, text }));

// Finds the fewest removals and additions that turn the lines `a` into `b`, with Myers' algorithm. Returns rows of the
// form { sign, text }, or undefined at a limit. A path has consumed `x` lines of `a` and `y` lines of `b`.
function shortestEdit(a, b) {
  let comparisons = 0;
  const extend = (previous, sign, x, y) => {
    const commonFrom = x;
    for (; x < a.length && a[x] === b[y]; x++, y++) comparisons++;
    return { previous, sign, commonFrom, x, y };
  };
  // The path at index i is the longest one that has i removals among its edits.
  let paths = [extend(undefined, "", 0, 0)];
  while (paths.length <= MAX_EDITS && comparisons < MAX_COMPARISONS) {
    const complete = paths.find(({ x, y }) => x === a.length && y === b.length);
    if (complete) return rowsOfPath(complete, a, b);
    paths = [...paths, undefined].map((same, i) => {
      const fewer = paths[i - 1];
      return !fewer || same?.x > fewer.x
        ? extend(same, "+", same.x, same.y + 1)
        : extend(fewer, "-", fewer.x + 1, fewer.y);
    });
  }
  return undefined;
}

function rowsOfPath(last, a, b) {
  const parts = [];
  for (let path = last; path; path = path.previous) {
    const { previous, sign } = path;
    parts.push(rowsOf(" ", a.slice(path.commonFrom, path.x)));
    if (previous) parts.push({ sign, text: sign === "-" ? a[previous.x] : b[previous.y] });
  }
  return parts.reverse().flat();
}

// Replaces each run of rows that are far from any change with one row of the form { omitted }.
function collapse(rows) {
  const isChange = row => row.sign !== " ";
  const kept = [];
  rows.forEach((row, i) => {
    if (rows.slice(Math.max(0, i - CONTEXT_LINES), i + CONTEXT_LINES + 1).some(isChange)) kept.push(row);
    else if (kept.at(-1)?.omitted) kept.at(-1).omitted++;
    else kept.push({ omitted: 1 });
  });
  return kept;
}

function compare(before, after) {
  const [a, b] = [before, after].map(text => text.split("\n"));
  const rows = shortestEdit(a, b);
  if (!rows)
    return {
      summary: "There are too many differences to match the lines. Both texts are shown in full.",
      rows: [...rowsOf("-", a), ...rowsOf("+", b)],
    };
  const lines = sign => plural(rows.filter(row => row.sign === sign).length, "line");
  return { summary: `${lines("+")} added, ${lines("-")} removed.`, rows: collapse(rows) };
}

const TAGS = { "+": "ins", "-": "del", " ": "span" };

const toLine = ({ sign, text, omitted }) =>
  omitted
    ? html`<small>… ${plural(omitted, "unchanged line")}</small>`
    : html`<${TAGS[sign]}>${sign} ${escapeControls(text)}</>`;

export function Diff({ before, after }) {
  const [limit, setLimit] = useState(ROWS_PER_STEP);
  const { summary, rows } = useMemo(() => compare(before, after), [before, after]);
  return html`<div class="pad stack"><p>${summary}</p>
    <pre class="diff" tabindex="0" role="group" aria-label="Differences">${rows.slice(0, limit).map(toLine)}</pre>
    <${ShowMore} hidden=${rows.length - limit} unit="line" onClick=${() => setLimit(limit + ROWS_PER_STEP)}/>
  </div>`;
}
