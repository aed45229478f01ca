// The dialogs that are available on every page: "Go to" and the keyboard shortcuts.
import { html, useEffect, useRef, useState } from "./preact.js";
import { useCall } from "./api.js";
import { groupLink, link, FailureNote, MissingGroupsNote } from "./components.js";
import { isExact } from "./measurement.js";

export function ShortcutsDialog({ shortcuts, isOn, onToggle, onClose }) {
  const dialogRef = useRef();
  useEffect(() => {
    dialogRef.current.showModal();
  }, []);
  return html`<dialog ref=${dialogRef} aria-label="Keyboard shortcuts" onClose=${onClose}>
    <form method="dialog" class="stack"><h2>Keyboard shortcuts</h2>
    <table><tbody>${shortcuts.map(
      ([key, description]) =>
        html`<tr><td>${key.split(" ").map(each => html`<kbd>${each}</kbd> `)}</td><td>${description}</td></tr>`,
    )}</tbody></table>
    <div class="row">
      <label class="row"><input type="checkbox" checked=${isOn} onChange=${e => onToggle(e.target.checked)}/>
      Enable single-key shortcuts</label><button class="push">Close</button></div>
  </form></dialog>`;
}

const MAX_RESULTS = 8;
const MAX_CANDIDATES = 200;

// Sorts names that begin with the text first, then by length, regardless of their kind.
function closestFirst(text) {
  const rank = name => (name.toLowerCase().startsWith(text.toLowerCase()) ? 0 : 1);
  return ([a], [b]) => (text ? rank(a) - rank(b) || a.length - b.length : 0);
}

export function GoToDialog({ pages, onClose }) {
  const dialogRef = useRef(),
    [text, setText] = useState("");
  useEffect(() => {
    dialogRef.current.showModal();
  }, []);
  const query = text.trim(),
    request = { nameContains: query, max: MAX_CANDIDATES };
  const topicSearch = useCall("ClusterStatusService/SearchTopics", request, 0);
  const groupSearch = useCall("ClusterStatusService/SearchGroups", request, 0);
  const topics = topicSearch.data?.topics || [];
  const groups = groupSearch.data?.groups || [];
  const isComplete = topicSearch.current && isExact(groupSearch.current?.measuredMatches);
  const matchesQuery = name => name.toLowerCase().includes(query.toLowerCase());
  const hits = [
    ...Object.entries(pages)
      .filter(([, page]) => page.icon && query && matchesQuery(page.title))
      .map(([name, page]) => [page.title, "page", link(name)]),
    ...topics
      .filter(each => matchesQuery(each.name))
      .map(each => [each.name, "topic", link("topic", { name: each.name })]),
    ...groups
      .filter(each => matchesQuery(each.group))
      .map(each => [each.group, each.share ? "share group" : "group", groupLink(each)]),
  ]
    .sort(closestFirst(query))
    .slice(0, MAX_RESULTS);
  const onKeyDown = e => {
    const links = [...dialogRef.current.querySelectorAll("a")],
      index = links.indexOf(document.activeElement);
    if (e.key === "Enter" && index < 0) links[0]?.click();
    else if (e.key === "ArrowDown") links[Math.min(index + 1, links.length - 1)]?.focus();
    else if (e.key === "ArrowUp") (links[index - 1] || dialogRef.current.querySelector("input")).focus();
    else return;
    e.preventDefault();
  };
  return html`<dialog ref=${dialogRef} aria-label="Go to" onClose=${onClose} onKeyDown=${onKeyDown}><div class="stack">
    <input type="search" placeholder="Topic, group or page" aria-label="Go to" value=${text}
      onInput=${e => setText(e.target.value)}/>
    <table><tbody>${hits.map(
      ([name, kind, href]) =>
        html`<tr key=${href}><th class="fill" scope="row"><a href=${href} onClick=${() => dialogRef.current.close()}>
          ${name}</a></th><td class="n muted">${kind}</td></tr>`,
    )}</tbody></table>
    <${FailureNote} error=${topicSearch.error ?? groupSearch.error} subject="all names"/>
    <${MissingGroupsNote} data=${groupSearch.data}/>
    ${
      query && !hits.length && isComplete
        ? html`<p class="muted">No name contains “${query}”. <a href=${link("history", { q: query })}
          onClick=${() => dialogRef.current.close()}>Search the history</a></p>`
        : ""
    }
  </div></dialog>`;
}
