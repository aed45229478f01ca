// Searches the partitions of a topic backwards and merges their matches, newest first. Within a partition, matches are
// in offset order regardless of their timestamps.
import { call } from "./api.js";

// A browser opens at most six connections to a node, and the event stream takes one.
export const MAX_CONCURRENT_CALLS = 5;

// Returns a FoundRecord of the API with its partition, and with the default values that JSON omits.
export const toMatch = (partition, found) => ({
  partition,
  ...found,
  record: { offset: "0", timestampMs: "0", ...found.record },
});

const timeOf = match => Number(match.record.timestampMs);

// The index of the queue whose first match is the newest; -1 if all are empty.
function newest(queues) {
  let best = -1;
  queues.forEach((queue, i) => {
    if (queue.length && (best < 0 || timeOf(queue[0]) > timeOf(queues[best][0]))) best = i;
  });
  return best;
}

// A match is first buffered with its partition, and becomes "settled" once no other partition can have a newer
// one. Both kinds are visible through matches(), so that a partition without matches does not hide the others.
export class RecordSearch {
  // before: exclusive offsets by partition; absent means the end.
  // failures: [{ partition, error }] for partitions that are known to be unavailable.
  constructor({ topic, partitions, filter, before = {}, failures = [], valueBytes, perCall = 50 }) {
    Object.assign(this, { topic, filter, valueBytes, perCall, settled: [], searchedBytes: 0, skippedRecords: 0 });
    this.cursors = partitions.map(partition => ({
      partition,
      before: before[partition],
      buffered: [],
      // Matches that are not fetched yet are expected to be no newer than this.
      frontierMs: Infinity,
      error: failures.find(each => each.partition === partition)?.error,
    }));
  }

  get openCursors() {
    return this.cursors.filter(each => !each.isEnded && !each.error);
  }

  // Whether every available partition has been searched to its beginning, and all matches are settled.
  get isEnded() {
    return !this.openCursors.length && this.cursors.every(each => !each.buffered.length);
  }

  get failures() {
    return this.cursors.filter(each => each.error).map(({ partition, error }) => ({ partition, error }));
  }

  // The partitions in which an open transaction hid the newest records from the search.
  get blockedPartitions() {
    return this.cursors.filter(each => each.isBlocked).map(({ partition }) => ({ topic: this.topic, partition }));
  }

  // The time back to which all available partitions have been searched; undefined until each has responded.
  get backToMs() {
    const ms = Math.max(...this.openCursors.map(each => each.frontierMs));
    return Number.isFinite(ms) ? ms : undefined;
  }

  // The newest matches found so far, at most `limit`.
  matches(limit) {
    const merged = this.settled.slice(0, limit);
    const queues = this.cursors.map(each => [...each.buffered]);
    for (let i = newest(queues); i >= 0 && merged.length < limit; i = newest(queues)) merged.push(queues[i].shift());
    return merged;
  }

  // Searches until `limit` matches are settled, there are no more, or stop() is called. A partition that fails is
  // left out and listed in `failures`.
  async search(limit, onProgress = () => {}) {
    this.stop();
    const { signal } = (this.control = new AbortController());
    const running = new Map();
    while (!signal.aborted) {
      const needed = this.settle(limit);
      onProgress();
      // Calls that are still running are awaited even if no longer needed, so that their failures are reported.
      if (!needed.length && !running.size) return;
      for (const cursor of needed.filter(each => !running.has(each)).slice(0, MAX_CONCURRENT_CALLS - running.size)) {
        running.set(
          cursor,
          this.fetch(cursor, signal).finally(() => running.delete(cursor)),
        );
      }
      await Promise.race(running.values());
    }
  }

  stop() {
    this.control?.abort();
  }

  // Settles as many matches as possible. Returns the cursors that must advance before more can be settled, the one
  // with the newest frontier first, so that all partitions move back in time together.
  settle(limit) {
    const queues = this.cursors.map(each => each.buffered);
    while (this.settled.length < limit) {
      const i = newest(queues);
      const nextMs = i < 0 ? -Infinity : timeOf(queues[i][0]);
      const needed = this.openCursors.filter(each => !each.buffered.length && each.frontierMs > nextMs);
      if (needed.length || i < 0) return needed.sort((a, b) => b.frontierMs - a.frontierMs || 0);
      this.settled.push(queues[i].shift());
    }
    return [];
  }

  async fetch(cursor, signal) {
    let response;
    try {
      response = await call(
        "FetchService/Search",
        {
          topic: { name: this.topic },
          partition: cursor.partition,
          filter: this.filter,
          beforeOffset: cursor.before,
          maxRecords: this.perCall,
          maxValueBytes: this.valueBytes,
        },
        signal,
      );
    } catch (error) {
      if (!signal.aborted) cursor.error = error;
      return;
    }
    if (signal.aborted) return;
    const found = (response.records || []).map(each => toMatch(cursor.partition, each));
    cursor.buffered.push(...found);
    cursor.before = response.nextBeforeOffset || "0";
    cursor.isEnded = !!response.ended;
    cursor.isBlocked ??=
      BigInt(response.lastStableOffset ?? response.highWatermark ?? 0) < (response.highWatermark ?? 0);
    // The node may have scanned beyond the last match that it returned.
    cursor.frontierMs = found.length ? timeOf(found.at(-1)) : Number(response.searchedBackToMs ?? cursor.frontierMs);
    this.searchedBytes += Number(response.searchedBytes || 0);
    this.skippedRecords += Number(response.skippedRecords || 0);
  }
}
