// The dialogs that create and delete users and set their passwords.
import { html, useState } from "./preact.js";
import { call, session } from "./api.js";
import { Dialog, KEEP_OPEN } from "./components.js";
import { plural, shellQuote } from "./format.js";

// Returns a user's name from input that may be a principal, as the `weir` command does.
export const parseUserName = text => text.trim().replace(/^User:/, "");

// Formats a name for a command. The prefix keeps it from being read as an option, an argument file or a principal.
export const userArgument = name => shellQuote(/^(-|@|User:)/.test(name) ? "User:" + name : name);

const Warnings = ({ title, warnings, onClose }) => html`<${Dialog} title=${title} close="Close" onClose=${onClose}>
  ${warnings.map(each => html`<p data-status="degraded" role="alert">${each}</p>`)}
</>`;

const OwnUserNote = ({ name }) =>
  name === session.name &&
  html`<p data-status="degraded">This is your own user. If you signed in with its password, your session ends.</p>`;

// Sets the password of the user `existing`, or creates a user if that is undefined.
export function EditUser({ existing, onClose }) {
  const [form, setForm] = useState({ user: "", password: "", repeated: "" });
  const [warnings, setWarnings] = useState();
  const name = existing ?? parseUserName(form.user);
  const { password, repeated } = form;
  const run = async () => {
    const response = await call(`SecurityService/${existing ? "SetPassword" : "CreateUser"}`, { name, password });
    setWarnings(response.warnings);
    if (response.warnings) return KEEP_OPEN;
  };
  if (warnings) {
    const title = existing ? `Changed the password of ${name}` : `Created user ${name}`;
    return html`<${Warnings} title=${title} warnings=${warnings} onClose=${onClose}/>`;
  }
  const field = (key, label, type) => html`<label>${label}
    <input name=${key} type=${type} value=${form[key]} spellcheck="false"
      autocomplete=${type === "password" ? "new-password" : "off"}
      onInput=${e => setForm(previous => ({ ...previous, [key]: e.target.value }))}/></label>`;
  return html`<${Dialog} title=${existing ? `Set the password of ${name}` : "New user"}
      action=${existing ? "Set password" : "Create user"} isReady=${!!name && !!password && password === repeated}
      command=${`weir user ${existing ? "set-password" : "create"} ${userArgument(name || "NAME")}`}
      run=${run} onClose=${onClose}>
    ${!existing && field("user", "Name", "text")}
    ${field("password", "Password", "password")}
    ${field("repeated", "Repeat the password", "password")}
    ${repeated && repeated !== password && html`<p data-status="degraded">The passwords differ.</p>`}
    ${existing ? html`<${OwnUserNote} name=${name}/>` : html`<p>ACLs determine what the user may do.</p>`}
    <p class="muted">The command asks for the password.</p>
  </>`;
}

export function DeleteUser({ name, onClose }) {
  const [remainingAcls, setRemainingAcls] = useState();
  const run = async () => {
    const response = await call("SecurityService/DeleteUser", { name });
    setRemainingAcls(response.remainingAcls);
    if (response.remainingAcls) return KEEP_OPEN;
  };
  if (remainingAcls) {
    const warning = `${plural(remainingAcls, "ACL still names", "ACLs still name")} this user. See the ACLs tab.`;
    return html`<${Warnings} title=${`Deleted user ${name}`} warnings=${[warning]} onClose=${onClose}/>`;
  }
  return html`<${Dialog} title=${`Delete user ${name}?`} action="Delete user" isDestructive
      command=${`weir user delete ${userArgument(name)}`} run=${run} onClose=${onClose}>
    <p>This deletes the password. The user's ACLs and quotas remain, and apply to any certificate, token or new user
      with this name.</p>
    <${OwnUserNote} name=${name}/>
  </>`;
}
