// The ACLs tab of the access page, and the dialogs that create and delete ACLs.
import { html, useState } from "./preact.js";
import { call } from "./api.js";
import { Status } from "./components.js";
import { Dialog, succeeded } from "./dialog.js";
import { commandOption, plural, shellQuote } from "./format.js";

// The operations that requests can require, by resource type.
const OPERATIONS = {
  TOPIC: [
    "READ",
    "WRITE",
    "DESCRIBE",
    "CREATE",
    "DELETE",
    "ALTER",
    "DESCRIBE_CONFIGS",
    "ALTER_CONFIGS",
    "ALL",
    "GRANT",
  ],
  GROUP: ["READ", "DESCRIBE", "DELETE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS", "ALL", "GRANT"],
  CLUSTER: ["DESCRIBE", "ALTER", "CREATE", "DESCRIBE_CONFIGS", "ALTER_CONFIGS", "IDEMPOTENT_WRITE", "ALL", "OPERATE"],
  TRANSACTIONAL_ID: ["WRITE", "DESCRIBE", "ALL", "GRANT"],
};

const typeText = type => type.toLowerCase().replace("_", " ");

// An ACL of the API with short values. `pattern` is the name as it is typed: a prefix ends with "*".
export const toRow = acl => ({
  acl,
  principal: acl.principal,
  isDeny: acl.permission === "ACL_PERMISSION_DENY",
  operation: acl.operation.replace("ACL_OPERATION_", ""),
  type: acl.resourceType.replace("ACL_RESOURCE_TYPE_", ""),
  pattern: acl.resourceName + (acl.patternType === "ACL_PATTERN_TYPE_PREFIXED" ? "*" : ""),
  host: acl.host,
});

const resourceText = ({ type, pattern }) => (type === "CLUSTER" ? "cluster" : `${typeText(type)} ${pattern}`);
export const aclText = row =>
  `${row.principal} ${row.isDeny ? "deny" : "allow"} ${row.operation} ${resourceText(row)} ${row.host}`;

export const AclCells = ({ row }) => html`
  <th scope="row"><span class="clip" title=${row.principal}>${row.principal}</span></th>
  <td class="wide-only">${row.isDeny ? html`<${Status} kind="broken">deny</>` : "allow"}</td>
  <td class="wide-only">${row.operation}</td>
  <td class="fill wrap" title=${resourceText(row)}>
    <div class="narrow-only">${row.isDeny && html`<b>deny </b>`}${row.operation}</div>
    ${row.type === "CLUSTER" ? "cluster" : html`<span class="muted">${typeText(row.type)}</span> ${row.pattern}`}</td>
  <td class="wide-only">${row.host === "*" ? html`<span class="muted">any</span>` : row.host}</td>`;

const optionText = constant => constant.toLowerCase().replaceAll("_", "-");

// Returns the equivalent command, or undefined for the resources that only Kafka's tools can name.
function command(verb, { acl, principal, type, pattern, host }, operations) {
  // The command would read such a name as a prefix, and so select another ACL.
  const isLiteralStar = acl?.patternType === "ACL_PATTERN_TYPE_LITERAL" && /.\*$/.test(pattern);
  if (!OPERATIONS[type] || isLiteralStar) return undefined;
  return [
    `weir acl ${verb} ${shellQuote(principal.replace(/^User:(?!-|@|User:)/, ""))}`,
    `--operation ${operations.map(optionText).join(",") || "OPERATION"}`,
    type === "CLUSTER" ? "--cluster" : commandOption(`--${optionText(type)}`, pattern),
    ...(host ? [commandOption("--host", host)] : []),
  ].join(" ");
}

const whoText = ({ principal, host }) =>
  `${principal === "User:*" ? "every authenticated user" : principal}${host && host !== "*" ? ` at ${host}` : ""}`;

function targetText({ type, pattern }) {
  if (type === "CLUSTER") return "the cluster";
  if (pattern === "*") return `every ${typeText(type)}`;
  return pattern.endsWith("*")
    ? `every ${typeText(type)} whose name begins with “${pattern.slice(0, -1)}”`
    : `the ${typeText(type)} “${pattern}”`;
}

export function NewAcl({ onClose }) {
  const [form, setForm] = useState({
    user: "",
    isDeny: false,
    type: "TOPIC",
    name: "",
    host: "",
    operations: ["READ"],
  });
  const change = values => setForm(previous => ({ ...previous, ...values }));
  const { isDeny, type } = form,
    user = form.user.trim().replace(/^User:/, ""),
    pattern = type === "CLUSTER" ? "" : form.name.trim(),
    operations = OPERATIONS[type].filter(each => form.operations.includes(each)),
    row = { principal: "User:" + (user || "NAME"), isDeny, type, pattern, host: form.host.trim() },
    problem =
      (!user && "Enter a user.") ||
      (type !== "CLUSTER" && !pattern && "Enter the name of the resource.") ||
      (!operations.length && "Choose an operation.");
  const create = async () => {
    const isPrefix = pattern.length > 1 && pattern.endsWith("*");
    const response = await call("SecurityService/CreateAcls", {
      acls: operations.map(operation => ({
        principal: row.principal,
        host: row.host,
        permission: isDeny ? "ACL_PERMISSION_DENY" : "ACL_PERMISSION_ALLOW",
        operation: "ACL_OPERATION_" + operation,
        resourceType: "ACL_RESOURCE_TYPE_" + type,
        patternType: isPrefix ? "ACL_PATTERN_TYPE_PREFIXED" : "ACL_PATTERN_TYPE_LITERAL",
        resourceName: isPrefix ? pattern.slice(0, -1) : pattern,
      })),
    });
    return succeeded(`Created ${plural(operations.length, "ACL")}.`, response.warnings);
  };
  const field = (key, label, advice) =>
    html`<label>${label} <small>${advice}</small>
      <input name=${key} value=${form[key]} autocomplete="off" spellcheck="false"
      onInput=${e => change({ [key]: e.target.value })}/></label>`;
  const toggle = (operation, isOn) =>
    change({ operations: isOn ? [...operations, operation] : operations.filter(each => each !== operation) });
  return html`
    <${Dialog} title="New ACL" action=${`Create ${plural(operations.length, "ACL")}`} problem=${problem}
    command=${command(isDeny ? "deny" : "grant", { ...row, pattern: pattern || "NAME" }, operations)} run=${create}
    onClose=${onClose}>
    ${field("user", "User", "* for every authenticated user")}
    <div class="row">
      <label class="row">
        Permission <select name="permission" value=${isDeny ? "deny" : "allow"}
        onChange=${e => change({ isDeny: e.target.value === "deny" })}><option value="allow">allow</option>
        <option value="deny">deny</option></select></label>
      <label class="row">Resource <select name="type" value=${type} onChange=${e => change({ type: e.target.value })}>
        ${Object.keys(OPERATIONS).map(each => html`<option value=${each}>${typeText(each)}</option>`)}</select></label>
    </div>
    ${type !== "CLUSTER" && field("name", "Name", "orders* for a prefix, * for all")}
    <div class="row" role="group" aria-label="Operations">${OPERATIONS[type].map(
      each =>
        html`<label key=${each} class="check">
          <input type="checkbox" checked=${operations.includes(each)} onChange=${e => toggle(each, e.target.checked)}/>
          ${each}</label>`,
    )}</div>
    ${field("host", "Host", "the client's IP address; empty for any")}
    ${
      !problem &&
      html`<p>This ${isDeny ? "denies" : "allows"} ${whoText(row)}${" "}
        ${operations.join(", ")} on${" "}
        ${targetText(row)}.${isDeny ? " It takes precedence over every ACL that allows the same." : ""}</p>`
    }
  </>`;
}

export function DeleteAcl({ row, onClose }) {
  const run = async () => {
    // Every field of the ACL is set, so as a filter it matches only itself.
    const { deletedCount } = await call("SecurityService/DeleteAcls", { filters: [row.acl] });
    return { notice: deletedCount ? "Deleted the ACL." : "The ACL had already been deleted." };
  };
  return html`<${Dialog} title="Delete this ACL?" action="Delete ACL" isDestructive
    command=${command(row.isDeny ? "revoke --deny" : "revoke", row, [row.operation])} run=${run} onClose=${onClose}>
    <p>It <b>${row.isDeny ? "denies" : "allows"}</b> ${whoText(row)} <b>${row.operation}</b> on ${targetText(row)}.</p>
    <p>${
      row.isDeny
        ? "Deleting it grants this access if another ACL allows it."
        : "Running clients lose this access at once, unless another ACL allows it."
    }</p>
  </>`;
}
