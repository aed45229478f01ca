// The client for the node's JSON API and its server-sent event stream.
import { useEffect, useRef, useState } from "./preact.js";
import { nodeTime, observeNodeTime } from "./format.js";

export class ApiError extends Error {
  constructor(error) {
    // The node's message names only the id, which users never see.
    const isDeleted = error.reason === "UNKNOWN_TOPIC_ID";
    super(isDeleted ? "The topic that this dialog showed has been deleted. Close the dialog." : error.message);
    this.reason = error.reason;
    this.code = error.code;
  }
}

export const isDenied = error => error?.reason === "ACL_DENIED";

// The signed-in user, as { name, isSuperUser, canSignOut }. It is empty if the node requires no login.
export const session = {};

// Whether lists may omit what the user is not allowed to see.
export const isSubjectToAcls = () => session.name !== undefined && !session.isSuperUser;

// Reloading shows the login page, which continues at the current URL.
let isReloading = false;
function returnToLogin() {
  if (isReloading) return;
  isReloading = true;
  try {
    sessionStorage.sessionEnded = "true";
  } catch {
    // The login page only lacks its explanation.
  }
  location.reload();
}

// Loads `session`. Reloads the page if the session has ended, or if another window has signed in as someone else.
export async function checkSession() {
  const response = await fetch("session").catch(() => undefined);
  if (response?.status === 401) return returnToLogin();
  if (!response?.ok) return;
  const current = await response.json();
  if (session.name !== undefined && session.name !== current.name) return location.reload();
  Object.assign(session, current);
  emit("session");
}

export async function signOut() {
  isReloading = true;
  try {
    await post("logout", {});
  } catch (error) {
    isReloading = false;
    throw error;
  }
  location.reload();
}

// Calls a unary gRPC method with JSON, for example call("MetadataService/ListTopics", {}).
export const call = (method, request = {}, signal) => post("weir.v1." + method, request, signal);

const ACTIVE_MS = 60000;
let lastInputMs = Date.now();
for (const type of ["pointerdown", "pointermove", "keydown", "wheel"])
  addEventListener(type, () => (lastInputMs = Date.now()), { capture: true, passive: true });

// Without a timeout, a node that hangs would leave its last figures on the page as if they were current.
const POLL_TIMEOUT_MS = 35000;

// Like `call`, for automatic refreshes. They extend the session only while somebody uses the page.
export function poll(method, request = {}, signal) {
  const headers = Date.now() - lastInputMs > ACTIVE_MS ? { "Weir-Unattended": "true" } : {};
  const signals = [AbortSignal.timeout(POLL_TIMEOUT_MS), signal].filter(Boolean);
  return post("weir.v1." + method, request, AbortSignal.any(signals), headers);
}

// Posts JSON to a console path and returns the JSON response. Throws ApiError.
export async function post(path, request, signal, headers) {
  const sentMs = Date.now();
  let response, text;
  try {
    response = await fetch(path, {
      method: "POST",
      headers: { "Content-Type": "application/json", ...headers },
      body: JSON.stringify(request),
      signal,
    });
    const nodeMs = Number(response.headers.get("Weir-Time-Ms"));
    if (nodeMs) observeNodeTime(nodeMs, sentMs);
    text = await response.text();
  } catch (e) {
    if (e.name === "AbortError") throw e;
    throw new ApiError({ message: "the node did not respond", code: "UNREACHABLE" });
  }
  if (response.status === 401) returnToLogin();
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
const watched = { topic: "", partition: "", mode: "", filter: "" };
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
    // If the stream has a topic, its event ids have the form METADATA_OFFSET/PARTITION:OFFSET,...
    const positions = e.lastEventId.split("/")[1]?.split(",");
    if (positions) emit("positions", Object.fromEntries(positions.map(each => each.split(":"))));
    checkSession();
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
    const { error } = JSON.parse(e.data);
    close();
    if (error.code === "UNAUTHENTICATED") return returnToLogin();
    emit("refused", error);
    // Metadata changes need no permission.
    if (isDenied(error) && watched.topic) watch();
  });
  stream.onerror = () => {
    if (stream !== source) return;
    setLive(false);
    // EventSource reconnects by itself after a lost connection, but not after an HTTP error.
    if (stream.readyState !== EventSource.CLOSED) return;
    connectTimer = setTimeout(open, 4000);
    checkSession();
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
  const next = { topic: "", partition: "", mode: "", filter: "", ...options };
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
const RETRY_INTERVAL_MS = 5000;
const TRANSIENT_CODES = ["UNREACHABLE", "UNAVAILABLE", "DEADLINE_EXCEEDED", "RESOURCE_EXHAUSTED"];

// Returns the response of a call, refreshed after each metadata change and every `intervalMs` (0 disables polling). The
// previous data is kept while a refresh is pending, and if it fails. A denied call discards the data and is repeated only
// by `refresh`, because every denial is written to the audit log. Where no ErrorBanner gives the age of `data`, use
// `current`, which is undefined after a failure. `key` identifies the request that `data` belongs to, and `isOld` is
// true while that is an earlier request.
export function useCall(method, request = {}, intervalMs = 5000) {
  const [state, setState] = useState({});
  const key = method && method + JSON.stringify(request),
    run = useRef(() => {});
  useEffect(() => {
    if (!method) return;
    const controller = new AbortController();
    let timer,
      lastCallMs = 0,
      isLoading = false,
      isOutdated = false;
    const load = async () => {
      isLoading = true;
      isOutdated = false;
      lastCallMs = Date.now();
      const { data, error } = await poll(method, request, controller.signal).then(
        data => ({ data }),
        error => ({ error }),
      );
      isLoading = false;
      if (controller.signal.aborted) return;
      if (isDenied(error)) return setState({ key, error });
      if (error) setState(previous => (previous.key === key ? { ...previous, error } : { key, error }));
      else setState({ key, data, atMs: nodeTime() });
      if (isOutdated) run.current();
      else if (intervalMs || TRANSIENT_CODES.includes(error?.code))
        timer = setTimeout(() => document.hidden || load(), intervalMs || RETRY_INTERVAL_MS);
    };
    // A pending call may finish first. If it were aborted, frequent changes would prevent any slow call from finishing.
    run.current = () => {
      isOutdated = true;
      if (isLoading) return;
      clearTimeout(timer);
      timer = setTimeout(load, Math.max(0, lastCallMs + MIN_REFRESH_INTERVAL_MS - Date.now()));
    };
    load();
    return () => {
      run.current = () => {};
      clearTimeout(timer);
      controller.abort();
    };
  }, [key]);
  useLive(name => {
    if (state.key === key && isDenied(state.error)) return;
    if (name === "change" || (name === "live" && live.isOn)) run.current();
  });
  const isOld = state.key !== key;
  return { ...state, current: state.error || isOld ? undefined : state.data, isOld, refresh: () => run.current() };
}
