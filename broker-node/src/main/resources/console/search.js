// Searches the partitions of a topic and merges their matches by timestamp, newest or oldest first. Within a partition,
// matches are in offset order regardless of their timestamps.
import { call } from "./api.js";
import { base64Length } from "./bytes.js";
import { addCounts } from "./unevaluated.js";

// A browser opens at most six connections to a node, and the event stream takes one.
export const MAX_CONCURRENT_CALLS = 5;

// Returns a FoundRecord of the API with its partition, and with the default values that JSON omits.
export const toMatch = (partition, found) => ({
  partition,
  ...found,
  record: { offset: "0", timestampMs: "0", ...found.record },
});

// Whether the node has returned only the beginning of a match's key or value.
export const isTruncated = ({ record, keyBytes = 0, valueBytes = 0 }) =>
  keyBytes > base64Length(record.key) ||
  valueBytes > base64Length(record.value) ||
  !!(record.decodedKey?.truncated || record.decodedValue?.truncated);

// Calls Read or Search so that the node decodes the records with their schemas. While the schema registry is
// unavailable, returns the records as they are stored, and sets `isUndecoded` in the response.
async function callDecoding(method, request, signal) {
  try {
    return await call(method, { ...request, decode: true }, signal);
  } catch (error) {
    if (error.reason !== "SCHEMA_REGISTRY_UNAVAILABLE") throw error;
    return { ...(await call(method, request, signal)), isUndecoded: true };
  }
}

export const UNDECODED_NOTE = "The schema registry was unavailable, so records with a schema may not be decoded.";

// Returns the record of a match with its whole key and value. Throws if the record cannot be read.
export async function readWholeRecord(topic, { partition, record: { offset } }) {
  const request = { topic: { name: topic }, partition, start: { offset }, maxRecords: 1, maxBytes: 8 << 20 };
  const { records = [], isUndecoded } = await callDecoding("FetchService/Read", request);
  const [record] = records;
  // If compaction has removed the record, the response begins with a later one.
  if (!record || (record.offset ?? "0") !== offset) throw new Error(`the record at offset ${offset} no longer exists`);
  return { ...toMatch(partition, { record }).record, isUndecoded };
}

// The "rank" of a match is its timestamp times `sign`, which is -1 if the oldest is first. The highest rank is first.
const rankOf = (match, sign) => sign * Number(match.record.timestampMs);

// Returns the index of the queue whose first match has the highest rank, or -1 if all are empty.
function nextQueue(queues, sign) {
  let best = -1;
  queues.forEach((queue, i) => {
    if (queue.length && (best < 0 || rankOf(queue[0], sign) > rankOf(queues[best][0], sign))) best = i;
  });
  return best;
}

// Merges lists of matches, one for each partition, by rank. Each list keeps its own order.
export function mergeMatches(lists, sign = 1, limit = Infinity) {
  const queues = lists.map(list => [...list]);
  const merged = [];
  for (let i = nextQueue(queues, sign); i >= 0 && merged.length < limit; i = nextQueue(queues, sign))
    merged.push(queues[i].shift());
  return merged;
}

// A match is first buffered with its partition, and becomes "settled" once no other partition can have one that is
// listed before it. Both kinds are visible through matches(), so that a partition without matches does not hide the
// others.
export class RecordSearch {
  // `query` is a result of parseQuery. `endOffsets` are exclusive bounds by partition number, as strings.
  constructor(query, { valueBytes, perCall = 50, endOffsets = {} } = {}) {
    Object.assign(this, { query, valueBytes, perCall, settled: [], searchedBytes: 0, filterCounts: {} });
    this.sign = query.isOldestFirst ? -1 : 1;
    this.cursors = query.partitions.map(partition => ({
      partition,
      // The offsets that remain to be searched.
      range: {
        fromOffset: query.fromOffset?.toString(),
        beforeOffset: query.beforeOffset?.toString() ?? endOffsets[partition],
      },
      // Unless it is given, this becomes the end of the committed records in the first response.
      endOffset: endOffsets[partition],
      buffered: [],
      // Matches that are not fetched yet are expected to have at most this rank.
      frontier: Infinity,
    }));
  }

  // Whether the search ends at `offsets` in all partitions that have responded.
  endsAt(offsets) {
    return this.cursors.every(each => each.endOffset === undefined || each.endOffset === offsets[each.partition]);
  }

  get openCursors() {
    return this.cursors.filter(each => !each.isEnded && !each.error);
  }

  // Whether every available partition has been searched completely, and all matches are settled.
  get isEnded() {
    return !this.openCursors.length && this.cursors.every(each => !each.buffered.length);
  }

  get failures() {
    return this.cursors.filter(each => each.error).map(({ partition, error }) => ({ partition, error }));
  }

  // The partitions in which an open transaction hid the newest records from the search.
  get blockedPartitions() {
    return this.cursors.filter(each => each.isBlocked).map(({ partition }) => ({ topic: this.query.topic, partition }));
  }

  // The timestamp that the search has reached in all available partitions; undefined until each has responded.
  get reachedMs() {
    const rank = Math.max(...this.openCursors.map(each => each.frontier));
    return Number.isFinite(rank) ? this.sign * rank : undefined;
  }

  // The first matches found so far, at most `limit`.
  matches(limit) {
    const buffers = this.cursors.map(each => each.buffered);
    return [...this.settled.slice(0, limit), ...mergeMatches(buffers, this.sign, limit - this.settled.length)];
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
  // with the highest frontier first, so that all partitions advance in time together.
  settle(limit) {
    const queues = this.cursors.map(each => each.buffered);
    while (this.settled.length < limit) {
      const i = nextQueue(queues, this.sign);
      const nextRank = i < 0 ? -Infinity : rankOf(queues[i][0], this.sign);
      const needed = this.openCursors.filter(each => !each.buffered.length && each.frontier > nextRank);
      if (needed.length || i < 0) return needed.sort((a, b) => b.frontier - a.frontier || 0);
      this.settled.push(queues[i].shift());
    }
    return [];
  }

  async fetch(cursor, signal) {
    const { topic, mode, filter, isOldestFirst, sinceMs, untilMs } = this.query;
    let response;
    try {
      // Only the first calls wait for an unavailable registry.
      response = await (this.isUndecoded ? call : callDecoding)(
        "FetchService/Search",
        {
          topic: { name: topic },
          partition: cursor.partition,
          recordFilter: filter ? { [mode]: filter } : undefined,
          oldestFirst: isOldestFirst,
          ...cursor.range,
          sinceMs,
          untilMs,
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
    this.isUndecoded ||= response.isUndecoded;
    if (isOldestFirst) cursor.range.fromOffset = response.nextFromOffset || "0";
    else cursor.range.beforeOffset = response.nextBeforeOffset || "0";
    cursor.isEnded = !!response.ended;
    const { highWatermark = "0", lastStableOffset = highWatermark } = response;
    cursor.endOffset ??= lastStableOffset;
    cursor.isBlocked ??= BigInt(lastStableOffset) < BigInt(highWatermark);
    // The node may have scanned beyond the last match that it returned.
    const reachedMs = isOldestFirst ? response.searchedForwardToMs : response.searchedBackToMs;
    if (found.length) cursor.frontier = rankOf(found.at(-1), this.sign);
    else if (reachedMs !== undefined) cursor.frontier = this.sign * Number(reachedMs);
    this.searchedBytes += Number(response.searchedBytes || 0);
    this.filterCounts = addCounts(this.filterCounts, response.filterCounts);
  }
}
