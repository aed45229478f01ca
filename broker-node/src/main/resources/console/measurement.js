// Combines and formats the API's Measurement type: { exact }, { atLeast }, or neither if the quantity is unknown.
// Pages use it for every figure that depends on other nodes, so that a missing part is never shown as zero.
import { count } from "./format.js";

// Converts a number that is undefined if it is unknown.
export const measured = exact => ({ exact });
export const isExact = measurement => measurement?.exact !== undefined;
export const lowerBound = measurement => Number(measurement?.exact ?? measurement?.atLeast ?? 0);
export const bounded = (value, isComplete) => (isComplete ? { exact: value } : value > 0 ? { atLeast: value } : {});

// Returns the value to draw in a chart, or null for a gap.
export const plotted = measurement => (isExact(measurement) || measurement?.atLeast ? lowerBound(measurement) : null);

const combine = operation => parts => bounded(parts.map(lowerBound).reduce(operation, 0), parts.every(isExact));
export const sumOf = combine((a, b) => a + b);
export const maxOf = combine((a, b) => Math.max(a, b));

export function measurementText(measurement, format = count, unknownText = "unknown") {
  if (isExact(measurement)) return format(measurement.exact);
  return measurement?.atLeast ? `at least ${format(measurement.atLeast)}` : unknownText;
}
