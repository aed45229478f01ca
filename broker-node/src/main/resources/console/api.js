// The node's API, and what it tells by itself.
import { useEffect, useRef, useState } from "./preact.js";

export class Refused extends Error {
  constructor(error) {
    super(error.message);
    this.reason = error.reason;
    this.code = error.code;
  }
}

// A call as JSON: call("MetadataService/ListTopics", {}).
export const call = (method, request = {}, signal) => post("weir.v1." + method, request, signal);

// Posts JSON to a path of the console, and returns the JSON response. Throws Refused.
export async function post(path, request, signal) {
  let response;
  try {
    response = await fetch(path, {
      method: "POST",
      headers: { "Content-Type": "application/json" },
      body: JSON.stringify(request),
      signal,
    });
  } catch (e) {
    if (e.name === "AbortError") throw e;
    throw new Refused({ message: "the node does not answer", code: "UNREACHABLE" });
  }
  const text = await response.text();
  let answer;
  try {
    answer = JSON.parse(text);
  } catch {
    answer = { error: { message: text.trim() || `HTTP ${response.status}`, code: String(response.status) } };
  }
  if (!response.ok || (answer.error?.message && answer.error.code))
    throw new Refused(answer.error || { message: `HTTP ${response.status}` });
  return answer;
}

// One stream for each page that somebody looks at. A browser gives a node six connections in all: so
// of many windows side by side only some have a stream, and the others ask every few seconds.
const STREAMS_MAX = 3;
const me = Math.random(),
  others = new Set(),
  windows = new BroadcastChannel("weir-streams");
windows.onmessage = ({ data: { from, is } }) => {
  if (is === "asks") {
    if (source) windows.postMessage({ from: me, is: "open" });
  } else if (is === "open") others.add(from);
  else {
    others.delete(from);
    if (isWaiting && !document.hidden) open();
  }
};
const listeners = new Set();
const watched = { topic: "", partition: "", filter: "" };
let source,
  place = "",
  again,
  wakeUp,
  isWaiting = false;
export const live = {
  isOn: false,
  sinceMs: Date.now(),
  get isWaiting() {
    return isWaiting;
  },
};
const tell = (name, data) => listeners.forEach(each => each(name, data));

function turn(isOn) {
  if (live.isOn === isOn) return;
  Object.assign(live, { isOn, sinceMs: Date.now() });
  tell("live");
}
function close() {
  clearTimeout(again);
  isWaiting = false;
  source?.close();
  if (source) windows.postMessage({ from: me, is: "closed" });
  source = undefined;
}
function open() {
  close();
  if (document.hidden) return;
  others.clear();
  windows.postMessage({ from: me, is: "asks" });
  again = setTimeout(() => {
    isWaiting = others.size >= STREAMS_MAX;
    if (isWaiting) {
      turn(false);
      tell("waits");
    } else begin();
  }, 30);
}
function begin() {
  const query = new URLSearchParams(Object.entries({ ...watched, after: place }).filter(([, v]) => v));
  const stream = (source = new EventSource("events?" + query));
  const keep = e => {
    if (e.lastEventId) place = e.lastEventId;
  };
  stream.addEventListener("begin", e => {
    keep(e);
    turn(true);
  });
  stream.addEventListener("change", e => {
    keep(e);
    tell("change");
  });
  stream.addEventListener("records", e => {
    keep(e);
    tell("records", JSON.parse(e.data));
  });
  stream.addEventListener("refused", e => {
    close();
    tell("refused", JSON.parse(e.data).error);
  });
  stream.onerror = () => {
    if (stream !== source) return;
    turn(false);
    // A refusal ends the stream for good; who was only cut off comes back by itself.
    if (stream.readyState === EventSource.CLOSED) again = setTimeout(open, 4000);
  };
}
document.addEventListener("visibilitychange", () => {
  clearTimeout(wakeUp);
  if (document.hidden) return close();
  open();
  wakeUp = setTimeout(() => tell("change"), 50);
});

open();

addEventListener("pagehide", close);

// Watches a topic's records too; undefined: no more.
export function watch(wanted) {
  const next = { topic: "", partition: "", filter: "", ...wanted };
  if ((source || isWaiting) && Object.keys(next).every(k => next[k] === watched[k])) return;
  Object.assign(watched, next);
  place = place.replace(/\/.*/, "");
  open();
}

// Calls `told(name, data)` for what the node tells.
export function useLive(told) {
  const newest = useRef();
  newest.current = told;
  useEffect(() => {
    const listener = (name, data) => newest.current(name, data);
    listeners.add(listener);
    return () => listeners.delete(listener);
  }, []);
}

const PAUSE_MS = 500;

// What a call answers, asked again when something changes and every some seconds. What was there
// stays while the next answer comes, and when none does.
export function useCall(method, request = {}, everyMs = 5000) {
  const [state, setState] = useState({});
  const key = method && method + JSON.stringify(request),
    run = useRef(() => {});
  useEffect(() => {
    if (!method) return;
    let timer,
      control,
      last = 0,
      isOver = false;
    const ask = async () => {
      clearTimeout(timer);
      control?.abort();
      const mine = (control = new AbortController());
      last = Date.now();
      try {
        const data = await call(method, request, mine.signal);
        if (!isOver && mine === control) setState({ key, data, atMs: Date.now() });
      } catch (error) {
        if (isOver || mine !== control || error.name === "AbortError") return;
        setState(before => (before.key === key ? { ...before, error } : { key, error }));
      }
      if (!isOver && everyMs) timer = setTimeout(() => document.hidden || ask(), everyMs);
    };
    run.current = () => {
      clearTimeout(timer);
      timer = setTimeout(ask, Math.max(0, last + PAUSE_MS - Date.now()));
    };
    ask();
    return () => {
      isOver = true;
      clearTimeout(timer);
      control?.abort();
    };
  }, [key]);
  useLive(name => {
    if (name === "change" || (name === "live" && live.isOn)) run.current();
  });
  return { ...state, isOld: state.key !== key, again: () => run.current() };
}
