// Dialogs that every page has: go to, and the keys.
import { html, useEffect, useRef, useState } from "./preact.js";
import { useCall } from "./api.js";
import { link } from "./parts.js";

export function Keys({ all, isOn, onTurn, onClose }) {
  const box = useRef();
  useEffect(() => {
    box.current.showModal();
  }, []);
  return html`<dialog ref=${box} aria-label="Keys" onClose=${onClose}><form method="dialog" class="stack"><h2>Keys</h2>
    <table><tbody>${all.map(([key, what]) => html`<tr><td>${key.split(" ").map(each => html`<kbd>${each}</kbd> `)}</td><td>${what}</td></tr>`)}</tbody></table>
    <div class="row"><label class="row"><input type="checkbox" checked=${isOn} onChange=${e => onTurn(e.target.checked)}/>Single keys act</label><button class="push">Close</button></div>
  </form></dialog>`;
}

const SHOWN = 8;
const CANDIDATES = 200;

// Names that begin with the text come first, then the shortest, whatever their kind.
function closestFirst(text) {
  const rank = name => (name.toLowerCase().startsWith(text.toLowerCase()) ? 0 : 1);
  return ([a], [b]) => (text ? rank(a) - rank(b) || a.length - b.length : 0);
}

export function Find({ pages, onClose }) {
  const box = useRef(),
    [text, setText] = useState("");
  useEffect(() => {
    box.current.showModal();
  }, []);
  const part = text.trim(),
    asked = { nameContains: part, max: CANDIDATES };
  const topics = useCall("ClusterStatusService/SearchTopics", asked, 0).data?.topics || [];
  const groups = useCall("ClusterStatusService/SearchGroups", asked, 0).data?.groups || [];
  const is = name => name.toLowerCase().includes(part.toLowerCase());
  const hits = [
    ...Object.entries(pages)
      .filter(([, page]) => page.icon && part && is(page.title))
      .map(([name, page]) => [page.title, "page", link(name)]),
    ...topics.filter(each => is(each.name)).map(each => [each.name, "topic", link("topic", { name: each.name })]),
    ...groups.filter(each => is(each.group)).map(each => [each.group, "group", link("group", { name: each.group })]),
  ]
    .sort(closestFirst(part))
    .slice(0, SHOWN);
  const move = e => {
    const links = [...box.current.querySelectorAll("a")],
      at = links.indexOf(document.activeElement);
    if (e.key === "Enter" && at < 0) links[0]?.click();
    else if (e.key === "ArrowDown") links[Math.min(at + 1, links.length - 1)]?.focus();
    else if (e.key === "ArrowUp") (links[at - 1] || box.current.querySelector("input")).focus();
    else return;
    e.preventDefault();
  };
  return html`<dialog ref=${box} aria-label="Go to" onClose=${onClose} onKeyDown=${move}><div class="stack">
    <input type="search" placeholder="Topic, group or page" aria-label="Go to" value=${text} onInput=${e => setText(e.target.value)}/>
    <table><tbody>${hits.map(([name, kind, to]) => html`<tr key=${to}><th class="fill" scope="row"><a href=${to} onClick=${() => box.current.close()}>${name}</a></th><td class="n soft">${kind}</td></tr>`)}</tbody></table>
    ${part && !hits.length ? html`<p class="soft">Nothing has “${part}” in its name. <a href=${link("history", { q: part })} onClick=${() => box.current.close()}>What happened to it</a></p>` : ""}
  </div></dialog>`;
}
