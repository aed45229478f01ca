// The page of one node, which shows the configuration that the node runs with.
import { html } from "./preact.js";
import { isDenied, useCall } from "./api.js";
import { DeniedPage, ErrorBanner, FilterButtons, SearchInput, setParams, SkeletonRows } from "./components.js";
import { configSource } from "./settings.js";

const POLL_INTERVAL_MS = 15000;
const FILTERS = [
  ["", "All"],
  ["set", "Not default"],
];

const isSet = config => config.source !== "CONFIG_SOURCE_DEFAULT";

function ConfigRow({ config }) {
  const placeholder = config.sensitive && isSet(config) ? "hidden" : "none";
  return html`<tr>
    <th scope="row" class="break" title=${config.description}>${config.name}</th>
    <td class="break">${config.value || html`<span class="muted">${placeholder}</span>`}</td>
    <td class=${isSet(config) ? "" : "muted"}>${configSource(config)}</td>
    <td class="wide-only">${config.dynamic ? "no" : "yes"}</td>
  </tr>`;
}

function ConfigTable({ configs, values: { q = "", kind = "" } }) {
  const shown = configs
    ?.filter(each => each.name.includes(q.trim().toLowerCase()) && (kind !== "set" || isSet(each)))
    .sort((a, b) => a.name.localeCompare(b.name));
  const rows = shown?.map(each => html`<${ConfigRow} key=${each.name} config=${each}/>`);
  return html`<section class="panel">
    <search class="row">
      <${SearchInput} value=${q} hint="Filter by name" label="Filter configs" onInput=${q => setParams({ q })}/>
      <${FilterButtons} options=${FILTERS} selected=${kind} onChoose=${kind => setParams({ kind })}/>
    </search>
    <table>
      <thead><tr><th>Config</th><th>Value</th><th>Source</th><th class="wide-only">Change needs restart</th></tr></thead>
      <tbody>${rows ?? html`<${SkeletonRows} columns="4"/>`}</tbody>
    </table>
    ${shown?.length === 0 && html`<p class="empty">No configs match.</p>`}
  </section>`;
}

function NodeConfigs({ nodeId, values }) {
  const { data, error, atMs } = useCall("MetadataService/DescribeNodeConfigs", { nodeId }, POLL_INTERVAL_MS);
  if (isDenied(error)) return html`<${DeniedPage} title=${`Node ${nodeId}`} error=${error}/>`;
  const unknown = html`<section class="panel"><p class="note" data-status="unknown">
    The configuration is unknown: node ${nodeId} did not respond.
  </p></section>`;
  return html`
    <div class="page-header"><div><h1>Node ${nodeId}</h1><p>The configuration that this node runs with</p></div></div>
    <${ErrorBanner} error=${error} atMs=${atMs}/>
    ${data && !data.known && unknown}
    ${(data ? data.known : !error) && html`<${ConfigTable} configs=${data?.configs} values=${values}/>`}`;
}

export function NodePage({ values }) {
  if (!/^\d+$/.test(values.id)) return html`<p class="panel empty">The address has no valid node id.</p>`;
  return html`<${NodeConfigs} key=${values.id} nodeId=${values.id} values=${values}/>`;
}
