// The client for the node's JSON API and its server-sent event stream.
import { useEffect, useRef, useState } from "./preact.js";

export class ApiError extends Error {
  constructor(error) {
    super(error.message);
    this.reason = error.reason;
    this.code = error.code;
  }
}

// Calls a unary gRPC method with JSON, for example call("MetadataService/ListTopics", {}).
export const call = (method, request = {}, signal) => post("weir.v1." + method, request, signal);

// Posts JSON to a console path and returns the JSON response. Throws ApiError.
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
    throw new ApiError({ message: "the node did not respond", code: "UNREACHABLE" });
  }
  const text = await response.text();
  let body;
  try {
    body = JSON.parse(text);
  } catch {
    body = { error: { message: text.trim() || `HTTP ${response.status}`, code: String(response.status) } };
  }
  if (!response.ok || (body.error?.message && body.error.code))
    throw new ApiError(body.error || { message: `HTTP ${response.status}` });
  return body;
}

// Each visible page opens one event stream. A browser allows only six connections per node, so the windows coordinate
// through a BroadcastChannel: at most MAX_STREAMS have a stream, and the others poll.
const MAX_STREAMS = 3;
const windowId = Math.random(),
  otherStreams = new Set(),
  channel = new BroadcastChannel("weir-streams");
channel.onmessage = ({ data: { from, type } }) => {
  if (type === "query") {
    if (source) channel.postMessage({ from: windowId, type: "open" });
  } else if (type === "open") otherStreams.add(from);
  else {
    otherStreams.delete(from);
    if (isWaiting && !document.hidden) open();
  }
};
const listeners = new Set();
const watched = { topic: "", partition: "", filter: "" };
let source,
  lastEventId = "",
  connectTimer,
  refreshTimer,
  isWaiting = false;
export const live = {
  isOn: false,
  sinceMs: Date.now(),
  get isWaiting() {
    return isWaiting;
  },
};
const emit = (name, data) => listeners.forEach(each => each(name, data));

function setLive(isOn) {
  if (live.isOn === isOn) return;
  Object.assign(live, { isOn, sinceMs: Date.now() });
  emit("live");
}
function close() {
  clearTimeout(connectTimer);
  isWaiting = false;
  source?.close();
  if (source) channel.postMessage({ from: windowId, type: "closed" });
  source = undefined;
}
function open() {
  close();
  if (document.hidden) return;
  otherStreams.clear();
  channel.postMessage({ from: windowId, type: "query" });
  connectTimer = setTimeout(() => {
    isWaiting = otherStreams.size >= MAX_STREAMS;
    if (isWaiting) {
      setLive(false);
      emit("waiting");
    } else connect();
  }, 30);
}
function connect() {
  const query = new URLSearchParams(Object.entries({ ...watched, after: lastEventId }).filter(([, v]) => v));
  const stream = (source = new EventSource("events?" + query));
  const saveEventId = e => {
    if (e.lastEventId) lastEventId = e.lastEventId;
  };
  stream.addEventListener("begin", e => {
    saveEventId(e);
    setLive(true);
  });
  stream.addEventListener("change", e => {
    saveEventId(e);
    emit("change");
  });
  stream.addEventListener("records", e => {
    saveEventId(e);
    emit("records", JSON.parse(e.data));
  });
  stream.addEventListener("refused", e => {
    close();
    emit("refused", JSON.parse(e.data).error);
  });
  stream.onerror = () => {
    if (stream !== source) return;
    setLive(false);
    // EventSource reconnects by itself after a lost connection, but not after an HTTP error.
    if (stream.readyState === EventSource.CLOSED) connectTimer = setTimeout(open, 4000);
  };
}
document.addEventListener("visibilitychange", () => {
  clearTimeout(refreshTimer);
  if (document.hidden) return close();
  open();
  refreshTimer = setTimeout(() => emit("change"), 50);
});

open();

addEventListener("pagehide", close);

// Adds a topic's new records to the event stream, or removes them if `options` is undefined.
export function watch(options) {
  const next = { topic: "", partition: "", filter: "", ...options };
  if ((source || isWaiting) && Object.keys(next).every(k => next[k] === watched[k])) return;
  Object.assign(watched, next);
  lastEventId = lastEventId.replace(/\/.*/, "");
  open();
}

// Calls `handler(name, data)` for each event of the stream.
export function useLive(handler) {
  const latestHandler = useRef();
  latestHandler.current = handler;
  useEffect(() => {
    const listener = (name, data) => latestHandler.current(name, data);
    listeners.add(listener);
    return () => listeners.delete(listener);
  }, []);
}

const MIN_REFRESH_INTERVAL_MS = 500;

// Returns the response of a call, refreshed after each metadata change and every `intervalMs` (0 disables polling). The
// previous data is kept while a refresh is pending, and if it fails.
export function useCall(method, request = {}, intervalMs = 5000) {
  const [state, setState] = useState({});
  const key = method && method + JSON.stringify(request),
    run = useRef(() => {});
  useEffect(() => {
    if (!method) return;
    let timer,
      controller,
      lastCallMs = 0,
      isUnmounted = false;
    const load = async () => {
      clearTimeout(timer);
      controller?.abort();
      const ownController = (controller = new AbortController());
      lastCallMs = Date.now();
      try {
        const data = await call(method, request, ownController.signal);
        if (!isUnmounted && ownController === controller) setState({ key, data, atMs: Date.now() });
      } catch (error) {
        if (isUnmounted || ownController !== controller || error.name === "AbortError") return;
        setState(previous => (previous.key === key ? { ...previous, error } : { key, error }));
      }
      if (!isUnmounted && intervalMs) timer = setTimeout(() => document.hidden || load(), intervalMs);
    };
    run.current = () => {
      clearTimeout(timer);
      timer = setTimeout(load, Math.max(0, lastCallMs + MIN_REFRESH_INTERVAL_MS - Date.now()));
    };
    load();
    return () => {
      isUnmounted = true;
      clearTimeout(timer);
      controller?.abort();
    };
  }, [key]);
  useLive(name => {
    if (name === "change" || (name === "live" && live.isOn)) run.current();
  });
  return { ...state, isOld: state.key !== key, refresh: () => run.current() };
}
