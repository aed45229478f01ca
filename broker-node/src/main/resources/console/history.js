// Who did it? Every decision about topics, leaders, nodes and settings.
import { html, useEffect, useState } from "./preact.js";
import { call, useLive } from "./api.js";
import { Choice, Search, show, Time, Trouble } from "./parts.js";
import { count, day, second, toMs } from "./words.js";

const PAGE = 50;

// What happened to partition after partition is one line: "Node 1 is in sync in 24 partitions".
const OF_PARTITION = /^(.+ (?:leads?|is in sync in|left the ISR of)) (\S+-\d+)( now)?$/;
export function folded(changes) {
  const lines = [];
  for (const each of changes) {
    const found = !each.author && OF_PARTITION.exec(each.text),
      last = lines.at(-1),
      key = found && found[1] + (found[3] || "");
    if (key && last?.key === key) {
      last.partitions.push(found[2]);
      last.text = `${found[1]} ${last.partitions.length} partitions${found[3] || ""}`;
      last.detail = last.partitions.join(", ");
    } else lines.push({ ...each, key, partitions: found ? [found[2]] : [] });
  }
  return lines;
}

// The sentence, with the names of topics in it.
function Text({ of }) {
  const name = (of.topics || []).find(each => of.text.includes(each)),
    at = name ? of.text.indexOf(name) : -1;
  return at < 0 ? of.text : html`${of.text.slice(0, at)}<b>${name}</b>${of.text.slice(at + name.length)}`;
}

function useChanges({ text, userInitiatedOnly, untilMs }) {
  const [state, setState] = useState({}),
    key = JSON.stringify([text, userInitiatedOnly, untilMs]);
  const ask = async (beforeOffset, signal) =>
    call("ClusterStatusService/ListChanges", { text, userInitiatedOnly, untilMs, beforeOffset, max: PAGE }, signal);
  const load = signal =>
    ask(undefined, signal).then(
      data => setState({ all: data.changes || [], isEnded: (data.changes || []).length < PAGE }),
      error => error.name === "AbortError" || setState(now => ({ ...now, error })),
    );
  useEffect(() => {
    const control = new AbortController(),
      timer = setTimeout(() => load(control.signal), state.all ? 250 : 0);
    return () => {
      clearTimeout(timer);
      control.abort();
    };
  }, [key]);
  // Who reads further down is not pushed away.
  useLive(name => {
    if (name === "change" && scrollY < 60 && (state.all || []).length <= PAGE) load();
  });
  const earlier = () =>
    ask(state.all.at(-1).metadataOffset).then(
      data =>
        setState(now => ({ all: [...now.all, ...(data.changes || [])], isEnded: (data.changes || []).length < PAGE })),
      error => setState(now => ({ ...now, error })),
    );
  return { ...state, earlier };
}

function Entry({ of, isOpen, onOpen }) {
  const by = of.author;
  return html`<li class=${by ? "" : "auto"}><${Time} ms=${of.timeMs} as=${second}/><div>
    <p><button class="link" aria-expanded=${String(isOpen)} onClick=${onOpen}><${Text} of=${of}/></button></p>
    ${
      isOpen
        ? html`<dl>${by ? html`<dt>By</dt><dd>${by.principal}${by.host ? `, from ${by.host}` : ""}${by.protocol ? `, by ${by.protocol}` : ""}</dd>` : html`<dt>By</dt><dd>the cluster itself</dd>`}
      ${of.detail ? html`<dt>${of.partitions.length ? "Which" : "It was"}</dt><dd>${of.detail}</dd>` : ""}<dt>The cluster before</dt><dd><code>weir cluster metadata --at ${String(BigInt(of.metadataOffset) - 1n)}</code></dd></dl>`
        : ""
    }
  </div><small class="opt">${count(of.metadataOffset)}</small></li>`;
}

export function History({ values }) {
  const { q = "", who = "", until = "", open } = values,
    end = until && toMs(until),
    untilMs =
      end === undefined || end === ""
        ? undefined
        : String(end + (/^\d{4}-\d\d?-\d\d?$/.test(until.trim()) ? 86399999 : 0));
  const { all, isEnded, error, earlier } = useChanges({ text: q.trim(), userInitiatedOnly: who === "people", untilMs });
  let shown;
  return html`
    <div class="head"><div><h1>History</h1><p>Every decision about topics, leaders, nodes and settings: whose it was, and what was before</p></div></div>
    <${Trouble} of=${error}/>
    <section class="panel"><search class="row"><${Search} value=${q} hint="Topic, node or person" label="Filter by topic, node or person" onInput=${text => show({ q: text })}/>
      <${Choice} is=${who} onChoose=${next => show({ who: next })} all=${[
        ["", "All"],
        ["people", "People"],
      ]}/>
      <input value=${until} size="16" aria-label="Until, a day or a time" placeholder="until 2026-12-20" onInput=${e => show({ until: e.target.value })}/></search>
      <ol class="line">${folded(all || []).map(each => {
        const date = day(each.timeMs),
          isNew = date !== shown;
        shown = date;
        return html`${isNew ? html`<li key=${date} class="edge"><b>${date}</b></li>` : ""}<${Entry} key=${each.metadataOffset} of=${each} isOpen=${open === each.metadataOffset} onOpen=${() => show({ open: open === each.metadataOffset ? "" : each.metadataOffset })}/>`;
      })}</ol>
      ${all && !all.length ? html`<p class="empty">Nothing like that is remembered.</p>` : ""}
      <footer class="row edge"><span>${all ? `${all.length} shown` : ""}</span> ${isEnded || !all ? "" : html`<button class="push" onClick=${earlier}>Earlier</button>`}</footer>
    </section>`;
}
