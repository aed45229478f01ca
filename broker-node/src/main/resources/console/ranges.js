// Polls and displays the start and end offsets of a topic's partitions.
import { html, useEffect, useState } from "./preact.js";
import { poll } from "./api.js";
import { count } from "./format.js";

const POLL_INTERVAL_MS = 10000;

// A browser opens six connections to a node, and the page's other calls need some of them.
const CONCURRENT_CALLS = 2;

// Returns { start, end } as BigInts by partition number. An entry is absent while it is first loaded, and null if the
// latest call has failed.
export function useOffsetRanges(name, numbers) {
  const [ranges, setRanges] = useState({});
  useEffect(() => {
    const controller = new AbortController();
    const { signal } = controller;
    let timer;
    const loadEach = async pending => {
      while (pending.length && !signal.aborted) {
        const partition = pending.shift();
        const request = { topic: { name }, partition, position: { latest: true } };
        const range = await poll("FetchService/ListOffsets", request, signal).then(
          found => ({ start: BigInt(found.logStartOffset || 0), end: BigInt(found.highWatermark || 0) }),
          () => null,
        );
        if (!signal.aborted) setRanges(previous => ({ ...previous, [partition]: range }));
      }
    };
    const loadAll = async () => {
      const pending = document.hidden ? [] : [...numbers];
      await Promise.all(Array.from({ length: CONCURRENT_CALLS }, () => loadEach(pending)));
      if (!signal.aborted) timer = setTimeout(loadAll, POLL_INTERVAL_MS);
    };
    setRanges({});
    loadAll();
    return () => {
      clearTimeout(timer);
      controller.abort();
    };
  }, [name, numbers.join()]);
  return ranges;
}

export const RangeHeaders = () => html`
  <th class="n wide-only" title="The log start offset, which is the first offset that can be read">Start</th>
  <th class="n wide-only" title="The high watermark, which is the offset after the last replicated record">End</th>
  <th class="n wide-only" title="An upper bound, which includes compacted records and transaction markers">Records</th>`;

// Renders an entry of useOffsetRanges.
export function RangeCells({ range }) {
  if (!range) return html`<td class="n wide-only muted" colspan="3">${range === null && "unknown"}</td>`;
  return [range.start, range.end, range.end - range.start].map(n => html`<td class="n wide-only">${count(n)}</td>`);
}
