// The access page: ACLs, users, quotas and the audit log.
import { html, useEffect, useMemo, useRef, useState } from "./preact.js";
import { isDenied, poll, useCall, useLive } from "./api.js";
import {
  ErrorBanner,
  FailureNote,
  link,
  Pagination,
  SearchInput,
  setParams,
  SkeletonRows,
  Status,
  Time,
} from "./components.js";
import { AclCells, aclText, DeleteAcl, NewAcl, toRow } from "./acls.js";
import { count, nodeTime, rate, second, timeOrDate } from "./format.js";
import { ActionButton } from "./permissions.js";
import { DeleteQuota, EditQuota, entityText, limitsText } from "./quotas.js";
import { BlockUser, DeleteUser, EditUser } from "./users.js";

const PAGE_SIZE = 100;

// A list can take several calls, and most metadata changes do not affect it.
const MIN_RELOAD_INTERVAL_MS = 10000;

// Returns all pages of a list of the SecurityService, reloaded after metadata changes. `field` names the items in a
// response.
function useList(method, field, request = {}) {
  const [state, setState] = useState({}),
    [version, setVersion] = useState(0),
    reload = useRef({ lastMs: 0 }).current;
  const refresh = () => setVersion(n => n + 1);
  const refreshLater = () =>
    (reload.timer ??= setTimeout(refresh, reload.lastMs + MIN_RELOAD_INTERVAL_MS - Date.now()));
  useEffect(() => {
    const controller = new AbortController();
    Object.assign(reload, { lastMs: Date.now(), timer: undefined });
    const load = async () => {
      const items = [];
      let pageToken;
      do {
        const page = await poll("SecurityService/" + method, { ...request, pageToken }, controller.signal);
        items.push(...(page[field] || []));
        pageToken = page.nextPageToken;
      } while (pageToken);
      setState({ items, atMs: nodeTime() });
    };
    load().catch(error => {
      if (controller.signal.aborted) return;
      setState(previous => (isDenied(error) ? { error } : { ...previous, error }));
      if (!isDenied(error)) refreshLater();
    });
    return () => {
      clearTimeout(reload.timer);
      controller.abort();
    };
  }, [version]);
  useLive(name => name === "change" && !isDenied(state.error) && refreshLater());
  return { ...state, refresh };
}

// A table that the browser filters and paginates. `textOf` returns the text of an item that the filter's words must be
// in. The children are shown if there are no items at all. For `isStacked`, see the class "stacked".
function FilteredTable({ list, values, subject, hint, header, textOf, cellsOf, actions, note, isStacked, children }) {
  const { items, error, atMs } = list,
    { q = "" } = values,
    words = q.toLowerCase().split(/\s+/).filter(Boolean);
  const entries = useMemo(() => items?.map(item => [textOf(item), item]), [items]);
  if (isDenied(error)) return html`<${ErrorBanner} error=${error}/>`;
  const matches = entries?.filter(([text]) => words.every(word => text.toLowerCase().includes(word))),
    skip = values.skip > 0 && values.skip < matches?.length ? Math.floor(values.skip) : 0,
    shown = matches?.slice(skip, skip + PAGE_SIZE);
  return html`<${ErrorBanner} error=${error} atMs=${atMs}/>
    <section class="panel">
      <search class="row">
        <${SearchInput} value=${q} hint=${hint} label=${`Filter ${subject}`}
        onInput=${text => setParams({ q: text, skip: "" })}/>${actions}</search>
      ${note}
      <table class=${isStacked ? "stacked" : ""}><thead><tr>${header}</tr></thead>
        <tbody>${
          shown
            ? shown.map(([text, item]) => html`<tr key=${text}>${cellsOf(item)}</tr>`)
            : html`<${SkeletonRows} columns=${header.length}/>`
        }</tbody></table>
      ${
        shown?.length === 0 &&
        (items.length
          ? html`<p class="empty">No ${subject} match.</p>`
          : html`<div class="empty stack">${children}</div>`)
      }
      <${Pagination} skip=${skip} max=${PAGE_SIZE} shown=${shown?.length || 0} matches=${matches?.length || 0}
        onSkip=${n => setParams({ skip: n || "" }, true)}/>
    </section>`;
}

// Returns the open dialog, if any, and a function that opens one. Closing it reloads `list`.
function useDialog(list, sharedProps) {
  const [dialog, setDialog] = useState();
  const close = () => {
    setDialog();
    list.refresh();
  };
  return [
    dialog && html`<${dialog.component} ...${sharedProps} ...${dialog.props} onClose=${close}/>`,
    (component, props) => setDialog({ component, props }),
  ];
}

function Acls({ values }) {
  const { user } = values;
  const list = useList("ListAcls", "acls", { user });
  const note =
    user &&
    html`<p class="note">The ACLs that apply to <b>${user}</b>, including those for every user.${" "}
      <a class="inline" href=${link("access")}>Show all ACLs</a></p>`;
  const [dialog, open] = useDialog(list);
  const cellsOf = acl => {
    const row = toRow(acl);
    return html`<${AclCells} row=${row}/><td class="n">
      <${ActionButton} action="ALTER_ACLS" class="link" aria-label=${`Delete ${aclText(row)}`}
        onClick=${() => open(DeleteAcl, { row })}>Delete…</></td>`;
  };
  return html`<${FilteredTable} list=${list} values=${values} subject="ACLs" hint="User, operation, resource or host"
    textOf=${acl => aclText(toRow(acl))} cellsOf=${cellsOf} note=${note}
      header=${html`<th>Principal</th><th class="wide-only">Permission</th><th class="wide-only">Operation</th>
        <th class="fill">Resource</th><th class="wide-only">Host</th><td></td>`}
      actions=${html`<${ActionButton} action="ALTER_ACLS" class="primary" onClick=${() => open(NewAcl)}>New ACL</>`}>
      <p>No ACLs${user ? "" : " yet"}. Without an ACL, a user may do nothing.</p><code>weir acl grant alice --read 'orders*'</code></>
    ${dialog}`;
}

// Returns the users that have a password or are blocked. `isBlocked` is undefined while the blocks are unknown.
function useUsers() {
  const users = useList("ListUsers", "users");
  const blocks = useList("ListBlockedUsers", "names");
  const items = useMemo(() => {
    if (!users.items) return undefined;
    const blocked = blocks.error ? undefined : blocks.items && new Set(blocks.items);
    const byName = new Map([...(blocked ?? [])].map(name => [name, { name }]));
    for (const user of users.items) byName.set(user.name, user);
    return [...byName.keys()].sort().map(name => ({ ...byName.get(name), isBlocked: blocked?.has(name) }));
  }, [users.items, blocks.items, blocks.error]);
  const refresh = () => [users, blocks].forEach(list => list.refresh());
  return { ...users, items, refresh, blocksError: blocks.error };
}

function UserState({ isBlocked }) {
  if (isBlocked === undefined) return html`<${Status} kind="unknown">unknown</>`;
  return isBlocked ? html`<${Status} kind="broken">blocked</>` : "active";
}

function Users({ values }) {
  const list = useUsers();
  const [dialog, open] = useDialog(list);
  const button = (label, description, component, props) =>
    html`<${ActionButton} action="ALTER_USERS" class="link" aria-label=${description}
      onClick=${() => open(component, props)}>${label}…</>`;
  const cellsOf = ({ name, credentials, isBlocked }) => {
    const verb = isBlocked ? "Unblock" : "Block";
    return html`<th scope="row" class="fill" title=${name}>${name}</th>
      <td data-label="Password">${credentials?.map(each => each.mechanism).join(", ") ?? "none"}</td>
      <td data-label="State"><${UserState} isBlocked=${isBlocked}/></td>
      <td class="n actions"><a href=${link("access", { user: name })} aria-label=${`ACLs of ${name}`}>ACLs</a>${" "}
        ${credentials && button("Password", `Password of ${name}`, EditUser, { existing: name })}${" "}
        ${button(verb, `${verb} ${name}`, BlockUser, { existing: name, isBlocked })}${" "}
        ${credentials && button("Delete", `Delete ${name}`, DeleteUser, { name })}</td>`;
  };
  return html`<${FilteredTable} list=${list} values=${values} subject="users" hint="Name, or “blocked”" isStacked
      textOf=${user => user.name + (user.isBlocked ? " blocked" : "")} cellsOf=${cellsOf}
      note=${html`<${FailureNote} error=${list.blocksError} subject="the blocked users"/>`}
      header=${html`<th class="fill">User</th><th>Password mechanisms</th><th>State</th><td></td>`}
      actions=${html`<${ActionButton} action="ALTER_USERS" onClick=${() => open(BlockUser)}>Block a user…</>
        <${ActionButton} action="ALTER_USERS" class="primary" onClick=${() => open(EditUser)}>New user</>`}>
      <p>No user has a password. Users with a certificate or a token need none.</p>
        <code>weir user create alice</code></>
    ${dialog}`;
}

const QUOTA_RATES = { producer_byte_rate: "Produce", consumer_byte_rate: "Consume" };
const entityNames = ({ userName, defaultUser, clientId, defaultClientId, ip, defaultIp }) => [
  ip || defaultIp ? `IP address ${ip ?? "<default>"}` : (userName ?? (defaultUser ? "<default>" : "–")),
  clientId ?? (defaultClientId ? "<default>" : "–"),
];

function Quotas({ values }) {
  const list = useList("ListQuotas", "quotas");
  const [dialog, open] = useDialog(list, { list });
  const cellsOf = ({ entity, limits = {} }) => {
    const [user, client] = entityNames(entity);
    const toCell = ([key, label]) => html`<td class="n" data-label=${label}>${rate(limits[key])}</td>`;
    return html`<th scope="row" data-label="User"><span class="clip" title=${user}>${user}</span></th>
      <td data-label="Client id"><span class="clip" title=${client}>${client}</span></td>
      ${Object.entries(QUOTA_RATES).map(toCell)}
      <td class="assignment" data-label="Other limits">${limitsText({ entity, limits }, Object.keys(QUOTA_RATES)) || "–"}</td>
      <td class="n actions">
        <${ActionButton} action="ALTER_QUOTAS" class="link" aria-label=${`Edit the quota of ${entityText(entity)}`}
          onClick=${() => open(EditQuota, { existing: entity })}>Edit…</>${" "}
        <${ActionButton} action="ALTER_QUOTAS" class="link" aria-label=${`Delete the quota of ${entityText(entity)}`}
          onClick=${() => open(DeleteQuota, { entity })}>Delete…</></td>`;
  };
  return html`<${FilteredTable} list=${list} values=${values} subject="quotas" hint="User or client id" isStacked
    textOf=${quota => entityNames(quota.entity).join(" ")} cellsOf=${cellsOf}
      header=${html`<th>User</th><th>Client id</th><th class="n" title="On each node">Produce</th>
        <th class="n" title="On each node">Consume</th><th>Other limits</th><td></td>`}
      actions=${html`<${ActionButton} action="ALTER_QUOTAS" class="primary" onClick=${() => open(EditQuota)}>
        New quota</>`}>
    <p>No quotas. Clients are not throttled.</p><code>weir quota set --user alice --producer-byte-rate 10MiB</code></>
    ${dialog}`;
}

const EVENT_TYPES = {
  AUDIT_EVENT_TYPE_LOGIN: ["healthy", "login"],
  AUDIT_EVENT_TYPE_LOGIN_FAILED: ["degraded", "failed login"],
  AUDIT_EVENT_TYPE_DENIED: ["degraded", "denied"],
  AUDIT_EVENT_TYPE_OFFSETS_RESET: ["idle", "offsets reset"],
  AUDIT_EVENT_TYPE_GROUP_DELETED: ["idle", "group deleted"],
  AUDIT_EVENT_TYPE_SCHEMA_CHANGED: ["idle", "schema changed"],
};

const OffsetChanges = ({ offsets }) =>
  html`<details><summary>Offsets</summary>${offsets.map(
    ({ partition = 0, oldOffset = "none", newOffset = "none" }) =>
      html`<div>Partition ${partition}: ${oldOffset} → ${newOffset}</div>`,
  )}</details>`;

function AuditRow({ event }) {
  const [kind, label] = EVENT_TYPES[event.type] || ["unknown", "unknown"],
    detail = [event.action, event.cause].filter(Boolean).join(": ");
  return html`<tr><td data-label="Time"><${Time} ms=${event.timeMs} as=${ms => timeOrDate(ms, second)}/></td>
    <td data-label="Event"><${Status} kind=${kind}>${label}</></td>
    <td data-label="User"><span class="clip" title=${event.principal}>${event.principal || "–"}</span></td>
    <td class="assignment" data-label="Details">
      <div>${detail}${event.offsets && html`<${OffsetChanges} offsets=${event.offsets}/>`}</div></td>
    <td data-label="Host">${event.host || "–"}</td><td data-label="Protocol">${event.protocol}</td>
    <td class="n" data-label="Node">${event.nodeId || 0}</td>
    <td class="n" data-label="Count">${count(event.count)}</td></tr>`;
}

function AuditLog({ values }) {
  const { q = "", before } = values,
    { data, error, atMs } = useCall(
      "AuditService/ListAuditEvents",
      { filter: q.trim(), max: PAGE_SIZE, beforeOffset: before },
      before ? 0 : 5000,
    ),
    older = data?.nextBeforeOffset;
  if (isDenied(error)) return html`<${ErrorBanner} error=${error}/>`;
  return html`<${ErrorBanner} error=${error} atMs=${atMs}/>
    <section class="panel">
      <search class="row">
        <${SearchInput} value=${q} hint="Words, such as alice denied" label="Filter the audit log"
        onInput=${text => setParams({ q: text, before: "" })}/></search>
      <table class="stacked"><thead><tr><th>Time</th><th>Event</th><th>User</th><th>Details</th>
        <th>Host</th><th>Protocol</th><th class="n">Node</th><th class="n">Count</th></tr></thead>
        <tbody>${
          data ? data.events?.map(event => html`<${AuditRow} event=${event}/>`) : html`<${SkeletonRows} columns="8"/>`
        }</tbody></table>
      ${
        data &&
        !data.events &&
        html`<p class="empty">No events${q ? " match" : ""}${older ? " in this part of the log" : ""}.</p>`
      }
      ${
        (before || older) &&
        html`<footer class="row note">
          <button class="push" disabled=${!before} onClick=${() => setParams({ before: "" }, true)}>Newest</button>
          <button disabled=${!older} onClick=${() => setParams({ before: older }, true)}>Older</button></footer>`
      }
    </section>`;
}

const TABS = [
  ["", "ACLs", Acls],
  ["users", "Users", Users],
  ["quotas", "Quotas", Quotas],
  ["audit", "Audit log", AuditLog],
];

export function Access({ values }) {
  const [current, , Tab] = TABS.find(([tab]) => tab === values.tab) || TABS[0],
    caller = useCall("SecurityService/WhoAmI", {}, 0).data;
  return html`
    <div class="page-header"><div><h1>Access</h1>
      <p>A request needs an ACL that allows it and none that denies it. Super users may do everything.</p></div>
      <nav class="tabs row" aria-label="Access">${TABS.map(
        ([tab, title]) =>
          html`<a class="btn" href=${link("access", { tab })} aria-current=${tab === current ? "page" : undefined}>
            ${title}</a>`,
      )}</nav></div>
    ${
      caller &&
      !caller.securityEnforced &&
      html`<section class="panel"><ol class="findings"><li data-status="degraded">
        <div><h2>This node does not require credentials</h2>
        <p>
        Clients without credentials may do everything, whatever the ACLs say. Set tls.dir,
        and remove client from insecure.listeners.</p></div></li></ol></section>`
    }
    <${Tab} key=${values.user} values=${values}/>`;
}
