// The login page. The node serves it in place of the console, at the same URL, so a login needs no redirect and ends on
// the page that the URL names. It imports nothing, because no other script is available without credentials.
const $ = selector => document.querySelector(selector);
const form = $("form");

// Storage may be disabled, and neither value is essential.
let hasSessionEnded = false;
try {
  if (localStorage.theme) document.documentElement.dataset.theme = localStorage.theme;
  hasSessionEnded = !!sessionStorage.sessionEnded;
  sessionStorage.removeItem("sessionEnded");
} catch {}

function showMessage(status, text) {
  const message = $("#message");
  message.dataset.status = status;
  message.textContent = text[0].toUpperCase() + text.slice(1).replace(/\.?$/, ".");
  message.hidden = false;
}

const focusFirstField = () => $("input:enabled").focus();

// Replaces this page with the console. Returns false if the node does not accept the browser's session.
async function startConsole() {
  const response = await fetch("session").catch(() => undefined);
  if (response?.ok) await import("./console.js");
  return !!response?.ok;
}

// Returns the reason if the login fails.
async function signIn(credentials) {
  const response = await fetch("login", {
    method: "POST",
    headers: { "Content-Type": "application/json" },
    body: JSON.stringify(credentials),
  });
  if (!response.ok) return (await response.json()).error.message;
  if (!(await startConsole())) return "the browser did not keep the session cookie; allow cookies for this site";
}

let isBusy = false;
async function submit(credentials) {
  if (isBusy) return;
  isBusy = true;
  const failure = await signIn(credentials).catch(() => "the node did not respond");
  isBusy = false;
  if (!failure) return;
  showMessage("broken", failure);
  $("[type=password]:enabled").select();
}

form.onsubmit = e => {
  e.preventDefault();
  submit(Object.fromEntries(new FormData(form)));
};
$("#certificate").onclick = () => submit({ certificate: true });
$("#method").onclick = e => {
  for (const field of form.querySelectorAll("input")) field.parentElement.hidden = field.disabled = !field.disabled;
  e.target.textContent = form.token.disabled ? "Use a token" : "Use a password";
  $("#message").hidden = true;
  focusFirstField();
};

// A browser that follows a link from another site omits the session cookie, so there may be a session after all.
if (!(await startConsole().catch(() => false))) {
  $(".brand small").textContent = location.host;
  document.title = `Sign in · ${location.hostname} · Weir`;
  $("#certificate").hidden = location.protocol !== "https:";
  if (hasSessionEnded) showMessage("idle", "Your session has ended. Sign in again to continue.");
  form.hidden = false;
  focusFirstField();
}
