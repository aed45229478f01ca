// Looks up offsets in many partitions, of which some may be unavailable.
import { html, useEffect, useState } from "./preact.js";
import { call } from "./api.js";
import { MAX_CONCURRENT_CALLS } from "./search.js";

const TYPING_PAUSE_MS = 400;
const MAX_LISTED = 10;

// Resolves a StartPosition of the API in each partition. Returns `rows`, [{ partition, start, end, offset }] with
// BigInt offsets, and `failures`, [{ partition, error }]. Throws only when `signal` is aborted.
export async function listOffsets(topic, partitions, position, signal) {
  const pending = [...partitions];
  const rows = [];
  const failures = [];
  const work = async () => {
    while (pending.length) {
      const partition = pending.shift();
      try {
        const found = await call("FetchService/ListOffsets", { topic: { name: topic }, partition, position }, signal);
        const [start, end, offset] = [found.logStartOffset, found.highWatermark, found.offset].map(n => BigInt(n || 0));
        rows.push({ partition, start, end, offset });
      } catch (error) {
        if (signal?.aborted) throw error;
        failures.push({ partition, error });
      }
    }
  };
  await Promise.all(Array.from({ length: MAX_CONCURRENT_CALLS }, work));
  const byPartition = (a, b) => a.partition - b.partition;
  return { rows: rows.sort(byPartition), failures: failures.sort(byPartition) };
}

export const LOOKING_UP = "Looking up the offsets…";

// The result of listOffsets for the current arguments; {} until it arrives, and while `position` is undefined. `basis` is
// other data that the offsets will be compared with. When it changes, they are looked up again. Until then, the result
// keeps its earlier `basis`, and `isOutdated`.
export function useOffsets(topic, partitions, position, basis) {
  const [state, setState] = useState({});
  const key = JSON.stringify([topic, partitions, position]);
  const basisKey = JSON.stringify(basis);
  useEffect(() => {
    if (!position || !partitions.length) return;
    const controller = new AbortController();
    const load = () =>
      listOffsets(topic, partitions, position, controller.signal).then(
        result => setState({ key, basis, basisKey, ...result }),
        () => {},
      );
    const timer = setTimeout(load, TYPING_PAUSE_MS);
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [key, basisKey]);
  return state.key === key ? { ...state, isOutdated: state.basisKey !== basisKey } : {};
}

export const clamp = (n, low, high) => (n < low ? low : n > high ? high : n);

// Formats a list as "1, 4 and 7", or as its first ten items and the number of remaining ones.
export function formatList(items) {
  if (items.length > MAX_LISTED)
    return `${items.slice(0, MAX_LISTED).join(", ")} and ${items.length - MAX_LISTED} more`;
  return items.length < 2 ? items.join("") : `${items.slice(0, -1).join(", ")} and ${items.at(-1)}`;
}

// Names the partitions that failed, and why. `effect` completes "Partition 1 is …".
export function Unavailable({ failures = [], effect, children, ...rest }) {
  if (!failures.length) return "";
  const numbers = formatList(failures.map(each => each.partition));
  const subject = failures.length === 1 ? `Partition ${numbers} is` : `Partitions ${numbers} are`;
  return html`<p data-status="degraded" role="alert" ...${rest}>
    ${subject} ${effect}: ${failures[0].error.message}. ${children}
  </p>`;
}
