// The dialogs that create, block and delete users, and set their passwords.
import { html, useState } from "./preact.js";
import { call, session } from "./api.js";
import { Dialog, succeeded } from "./dialog.js";
import { plural, shellQuote } from "./format.js";

// Returns a user's name from input that may be a principal, as the `weir` command does.
export const parseUserName = text => text.trim().replace(/^User:/, "");

// Formats a name for a command. The prefix keeps it from being read as an option, an argument file or a principal.
export const userArgument = name => shellQuote(/^(-|@|User:)/.test(name) ? "User:" + name : name);

const OwnUserNote = ({ name }) =>
  name === session.name &&
  html`<p data-status="degraded">This is your own user. If you signed in with its password, your session ends.</p>`;

// Sets the password of the user `existing`, or creates a user if that is undefined.
export function EditUser({ existing, onClose }) {
  const [form, setForm] = useState({ user: "", password: "", repeated: "" });
  const name = existing ?? parseUserName(form.user);
  const { password, repeated } = form;
  const run = async () => {
    const response = await call(`SecurityService/${existing ? "SetPassword" : "CreateUser"}`, { name, password });
    return succeeded(existing ? `Changed the password of ${name}.` : `Created the user ${name}.`, response.warnings);
  };
  const problem =
    (!name && "Enter a name.") ||
    (!password && "Enter a password.") ||
    (password !== repeated && (repeated ? "The passwords differ." : "Repeat the password."));
  const field = (key, label, type) => html`<label>${label}
    <input name=${key} type=${type} value=${form[key]} spellcheck="false"
      autocomplete=${type === "password" ? "new-password" : "off"}
      onInput=${e => setForm(previous => ({ ...previous, [key]: e.target.value }))}/></label>`;
  return html`<${Dialog} title=${existing ? `Set the password of ${name}` : "New user"}
      action=${existing ? "Set password" : "Create user"} problem=${problem}
      command=${`weir user ${existing ? "set-password" : "create"} ${userArgument(name || "NAME")}`}
      run=${run} onClose=${onClose}>
    ${!existing && field("user", "Name", "text")}
    ${field("password", "Password", "password")}
    ${field("repeated", "Repeat the password", "password")}
    ${existing ? html`<${OwnUserNote} name=${name}/>` : html`<p>ACLs determine what the user may do.</p>`}
    <p class="muted">The command asks for the password.</p>
  </>`;
}

export function DeleteUser({ name, onClose }) {
  const run = async () => {
    const { remainingAcls } = await call("SecurityService/DeleteUser", { name });
    const warning = `${plural(remainingAcls, "ACL still names", "ACLs still name")} this user. See the ACLs tab.`;
    return succeeded(`Deleted the user ${name}.`, remainingAcls ? [warning] : []);
  };
  return html`<${Dialog} title=${`Delete user ${name}?`} action="Delete user" isDestructive
      command=${`weir user delete ${userArgument(name)}`} run=${run} onClose=${onClose}>
    <p>This deletes the password. The user's ACLs and quotas remain, and apply to any certificate, token or new user
      with this name.</p>
    <${OwnUserNote} name=${name}/>
  </>`;
}

// Blocks the user `existing`, or one whose name is entered, which need not have a password. With `isBlocked`, unblocks.
export function BlockUser({ existing, isBlocked, onClose }) {
  const [typed, setTyped] = useState("");
  const name = existing ?? parseUserName(typed);
  const verb = isBlocked ? "Unblock" : "Block";
  const run = async () => {
    const { warnings } = await call(`SecurityService/${verb}Users`, { names: [name] });
    return succeeded(`${verb}ed the user ${name}.`, warnings);
  };
  return html`<${Dialog} title=${existing ? `${verb} user ${name}?` : "Block a user"} action="${verb} user"
      isDestructive=${!isBlocked} focusCancel=${!!existing} problem=${!name && "Enter a name."}
      command=${`weir user ${verb.toLowerCase()} ${userArgument(name || "NAME")}`} run=${run} onClose=${onClose}>
    ${
      !existing &&
      html`<label>Name <input name="user" value=${typed} autocomplete="off" spellcheck="false"
        onInput=${e => setTyped(e.target.value)}/></label>`
    }
    <p>${
      isBlocked
        ? "The user can log in again, with the same credentials and ACLs."
        : "Every node closes the user's connections, and refuses its password, certificates and tokens. " +
          "A block does not apply to a super user."
    }</p>
  </>`;
}
