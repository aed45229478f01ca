// Counts and describes the records on which a filter could not be evaluated. Counts have the form of the API's
// FilterCounts. Such records are not selected, so every result reports them.
import { html } from "./preact.js";
import { plural } from "./format.js";

const REASONS = {
  inapplicableRecords: "A field of the filter is missing or has another type",
  undecodableRecords: "Not decodable for this filter and not searched",
  tooExpensiveRecords: "Too large for this filter and not searched",
};

export const addCounts = (a = {}, b = {}) =>
  Object.fromEntries(Object.keys(REASONS).map(name => [name, Number(a[name] ?? 0) + Number(b[name] ?? 0)]));

// Whether some records might match although they were not selected. A record that lacks a field does not match.
export const hasUnsearched = (counts = {}) => counts.undecodableRecords > 0 || counts.tooExpensiveRecords > 0;

// Returns one sentence for each reason that occurred.
export const describeCounts = (counts = {}) =>
  Object.entries(REASONS)
    .filter(([name]) => counts[name] > 0)
    .map(([name, reason]) => `${reason}: ${plural(counts[name], "record")}.`);

export function Unevaluated({ counts, ...rest }) {
  const text = describeCounts(counts).join(" ");
  return text && html`<p data-status=${hasUnsearched(counts) ? "degraded" : "idle"} ...${rest}>${text}</p>`;
}
