// Dialogs that change a topic.
import { html, useState } from "./preact.js";
import { call, useCall } from "./api.js";
import { Dialog, link, Scroller, STAYS } from "./parts.js";
import { count, duration, shell, size } from "./words.js";

const FOR_EVER = new Set(["-1", "9223372036854775807"]);
const isTime = name => /(^|[._])ms$/.test(name),
  isSize = name => /(^|[._])bytes$/.test(name);
// A value as people read it; its digits are never changed where they are edited.
export function configText({ name, value }) {
  if (!/^-?\d+$/.test(value)) return value || "none";
  if ((isTime(name) || isSize(name)) && FOR_EVER.has(value)) return "no limit";
  return isTime(name) ? `${Number(value) ? duration(value) : 0}` : isSize(name) ? size(value) : value;
}

const cell = (estimate, field, text = count) =>
  html`<td class="n">${estimate ? text(estimate[field] || 0) : "unknown"}</td>`;

const DeletionPlan = ({ plan }) => html`
  <p data-s="broken" role="alert">This change deletes stored records. It cannot be undone.</p>
  <${Scroller} label="Records to delete"><table>
    <thead><tr>
      <th class="n">Partition</th><th class="n">Deleted now</th><th class="n">Size</th><th class="n">Expired</th><th class="n">Compactable</th>
    </tr></thead>
    <tbody>${plan.partitions.map(
      ({ partition = 0, estimate }) => html`<tr key=${partition}>
      <td class="n">${partition}</td>
      ${cell(estimate, "records")}${cell(estimate, "bytes", size)}${cell(estimate, "expiredRecords")}${cell(estimate, "compactableRecords")}
    </tr>`,
    )}</tbody>
  </table></>
  ${plan.totalPartitions > plan.partitions.length && html`<p>${count(plan.totalPartitions - plan.partitions.length)} more partitions are affected.</p>`}
  <p class="soft">Expired records are deleted once the rest of their segment has expired too. Of compactable records, only the last one of each key is kept.</p>`;

// A change that deletes records takes two steps: the first shows the node's deletion plan, and the second confirms it.
export function Change({ name, configs, onClose }) {
  const [key, setKey] = useState("retention.ms"),
    now = configs.find(each => each.name === key) || configs[0],
    [value, setValue] = useState(now.value || "");
  const [preview, setPreview] = useState();
  const isOwn = now.source === "CONFIG_SOURCE_TOPIC",
    isBack = isOwn && value.trim() === "";
  const choose = next => {
    setKey(next);
    setValue(configs.find(each => each.name === next).value || "");
  };
  const command = `weir topic alter ${shell(name)} ${isBack ? `--remove-config ${key}` : `--config ${key}=${shell(value.trim())}`}`;
  const plan = preview?.command === command ? preview.plan : undefined;
  const run = async () => {
    const request = {
      topic: { name },
      ...(isBack ? { removeConfigs: [key] } : { setConfigs: { [key]: value.trim() } }),
    };
    const { deletionPlan } = plan ? {} : await call("AdminService/AlterTopic", { ...request, validateOnly: true });
    if (!deletionPlan) return call("AdminService/AlterTopic", { ...request, allowDeletion: !!plan });
    setPreview({ command, plan: deletionPlan });
    return STAYS;
  };
  const shown = configText({ name: key, value: value.trim() });
  // The key remounts the dialog when a plan appears, which moves the focus to "Cancel": pressing Enter twice deletes nothing.
  return html`<${Dialog} key=${preview?.command} title=${`Change a setting of ${name}`} action=${plan ? "Change it and delete records" : isBack ? "Back to the default" : "Change it"} isHarm=${!!plan}
      isReady=${isBack || (value.trim() !== now.value && value.trim() !== "")} command=${plan ? `${command} --yes` : command} run=${run} onClose=${onClose}>
    <label>Setting <select value=${key} onChange=${e => choose(e.target.value)}>${configs.map(each => html`<option value=${each.name}>${each.name}</option>`)}</select></label>
    <p>${now.description}</p>
    <label>Value ${shown && shown !== value.trim() ? html`<small>that is ${shown}</small>` : ""}<input value=${value} autocomplete="off" spellcheck="false" onInput=${e => setValue(e.target.value)}/></label>
    <p class="soft">${now.defaultValue ? `The default is ${now.defaultValue}${configText({ name: key, value: now.defaultValue }) === now.defaultValue ? "" : `, ${configText({ name: key, value: now.defaultValue })}`}.` : ""}${isOwn ? " An empty field goes back to the cluster's value." : ""}</p>
    ${plan && html`<${DeletionPlan} plan=${plan}/>`}
  </>`;
}

export function Grow({ name, now, onClose }) {
  const [total, setTotal] = useState(String(now * 2)),
    isMore = /^\d{1,6}$/.test(total) && Number(total) > now;
  return html`<${Dialog} title=${`More partitions for ${name}`} action=${isMore ? `Have ${total}` : "Have more"} isReady=${isMore} command=${`weir topic alter ${shell(name)} --partitions ${total}`}
    run=${() => call("AdminService/AlterTopic", { topic: { name }, partitions: Number(total) })} onClose=${onClose}>
    <label>In all <input inputmode="numeric" value=${total} onInput=${e => setTotal(e.target.value.trim())}/></label>
    <p>It has ${now}. New records of a key may go to another partition than its older ones, and partitions cannot be taken away again.</p>
  </>`;
}

export function Delete({ name, sizeBytes, written, onClose }) {
  const [typed, setTyped] = useState(""),
    { data } = useCall("ClusterStatusService/SearchGroups", { nameContains: name, max: 200 });
  const readers = (data?.groups || [])
    .filter(each => each.members && (each.topics || []).includes(name))
    .map(each => each.group);
  const isUsed = written > 0 || readers.length > 0,
    use = [
      written > 0 && "It was written to in the last minute.",
      readers.length > 0 &&
        `${readers.length} ${readers.length === 1 ? "group reads" : "groups read"}: ${readers.slice(0, 5).join(", ")}${readers.length > 5 ? " and more" : ""}.`,
    ]
      .filter(Boolean)
      .join(" ");
  const run = async () => {
    await call("AdminService/DeleteTopic", { topic: { name } });
    location.hash = link("topics");
  };
  return html`<${Dialog} title=${`Delete ${name}?`} action=${`Delete ${name}`} isHarm isReady=${typed === name} close="Keep it" command=${`weir topic delete ${shell(name)}`} run=${run} onClose=${onClose}>
    <p>${size(sizeBytes)} of records are gone at once and cannot be brought back.</p>
    ${isUsed && html`<ol class="find panel"><li data-s="broken"><div><h2>It is in use</h2><p>${use}</p></div></li></ol>`}
    <label>Type <b>${name}</b> to go on <input value=${typed} autocomplete="off" spellcheck="false" onInput=${e => setTyped(e.target.value)}/></label>
  </>`;
}
