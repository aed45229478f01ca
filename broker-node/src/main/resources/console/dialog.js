// @ts-check
// The modal dialog of all actions. It runs one action at a time, stays open until that action has ended, and always
// shows its outcome.
import { html, useEffect, useLayoutEffect, useRef, useState } from "./preact.js";
import { CopyButton, navigation } from "./components.js";
import { sentence } from "./format.js";
import { showNotice } from "./notice.js";

/** @typedef {import("./notice.js").View} View */

/**
 * How an action has ended. If it has none of these properties, the dialog continues with its next step.
 * @typedef {object} Outcome
 * @property {View} [notice] is shown on the page, and closes the dialog
 * @property {string} [url] the page on which to show `notice`
 * @property {View} [result] replaces the form
 * @property {View} [note] is shown below the form, until the next input or action
 */

/**
 * @typedef {object} Job
 * @property {AbortSignal} signal is aborted when the user stops the action, or when its page disappears
 * @property {(progress: View) => void} report
 */

/** @typedef {Error & { code?: string, reason?: string }} Failure */

/**
 * @typedef {object} DialogProps
 * @property {string} title
 * @property {string} [action] the label of the button that calls `run`
 * @property {(job: Job) => Promise<Outcome>} run
 * @property {string | false} [problem] why the action is not possible, which disables its button
 * @property {string | false} [stop] the label of the button that stops the action, if it can be stopped
 * @property {string} [close] the label of the button that closes the dialog before it has acted
 * @property {string | false} [command] the equivalent shell command
 * @property {boolean} [isDestructive]
 * @property {boolean} [focusCancel] puts the initial focus on the button that closes the dialog
 * @property {() => void} [onOutdated] is called if the node refuses the action because what it showed has changed
 * @property {() => void} onClose
 * @property {View} [children]
 */

/**
 * Returns the outcome of a successful action, for which the node may have sent warnings.
 * @param {string} text
 * @param {string[]} [warnings]
 * @returns {Outcome}
 */
export const succeeded = (text, warnings) =>
  warnings?.length
    ? { result: [paragraph(text), warnings.map(each => html`<p data-status="degraded" role="alert">${each}</p>`)] }
    : { notice: text };

/** @param {View} view */
const paragraph = view => (typeof view === "string" ? html`<p role="status">${view}</p>` : view);

const SCROLLED_COMMAND_CHARS = 400;
const COLLAPSED_COMMAND_CHARS = 20000;

/**
 * A shell command. A very long one is collapsed, because its layout would delay every keystroke in the dialog.
 * @param {{ text: string }} props
 */
function Command({ text }) {
  const isScrolled = text.includes("\n") || text.length > SCROLLED_COMMAND_CHARS;
  const code = html`<code class="cmd" tabindex=${isScrolled ? 0 : undefined}>${text}</code>`;
  if (text.length <= COLLAPSED_COMMAND_CHARS) return code;
  return html`<details><summary>Show the command</summary><div class="stack">${code}</div></details>
    <div class="row"><${CopyButton} text=${() => text}>Copy the command</></div>`;
}

/** @param {{ error: Failure, isChange: boolean }} props */
function ActionError({ error, isChange }) {
  const isOutcomeUnknown = isChange && ["UNREACHABLE", "DEADLINE_EXCEEDED"].includes(error.code ?? "");
  return html`<p data-status="broken" role="alert">${error.message}</p>
    ${isOutcomeUnknown && html`<p>The change may still have taken effect.</p>`}`;
}

/**
 * Runs the action of a dialog. If the page removes the dialog meanwhile, the outcome becomes a notice.
 * @param {DialogProps} props
 * @param {() => void} dismiss
 */
function useAction({ title, action, command, run, onOutdated }, dismiss) {
  const [state, setState] = useState({});
  // A reference, because a second submit can arrive before the next render.
  const current = useRef({ isMounted: true }).current;
  useLayoutEffect(
    () => () => {
      current.isMounted = false;
      current.controller?.abort();
    },
    [],
  );
  /** @param {object} values */
  const update = values => setState((/** @type {object} */ previous) => ({ ...previous, ...values }));
  const start = async () => {
    if (current.controller) return;
    const { signal } = (current.controller = new AbortController());
    update({ runningAction: action, error: undefined, note: undefined, progress: undefined, isStopping: false });
    /** @type {Outcome & { error?: View }} */
    let outcome;
    try {
      outcome = await run({ signal, report: progress => update({ progress }) });
    } catch (thrown) {
      const error = /** @type {Failure} */ (thrown);
      if (error.reason === "PRECONDITION_FAILED") onOutdated?.();
      outcome =
        error.name === "AbortError" ? {} : { error: html`<${ActionError} error=${error} isChange=${!!command}/>` };
    }
    current.controller = undefined;
    const { notice, url, result, note, error } = outcome;
    if (notice) {
      if (current.isMounted) dismiss();
      if (url) location.hash = url;
      showNotice(notice);
    } else if (current.isMounted) {
      update({ runningAction: undefined, result, note, error, ...(!!(result || note) && { hasActed: true }) });
    } else if (result || note || error) {
      showNotice([html`<b>${title}</b>`, paragraph(result ?? note ?? error)]);
    }
  };
  const stop = () => {
    current.controller?.abort();
    update({ isStopping: true });
  };
  return { ...state, update, start, stop };
}

/**
 * Calls `onLeave` for the Escape key. While `isHeld`, the Back button also calls it instead of leaving the page, and the
 * browser asks before it unloads the page.
 * @param {boolean} isHeld
 * @param {() => void} onLeave
 */
function useLeaving(isHeld, onLeave) {
  const latest = useRef({}).current;
  Object.assign(latest, { isHeld, onLeave }, !isHeld && { href: location.href });
  useLayoutEffect(() => {
    const controller = new AbortController();
    const options = { signal: controller.signal };
    /** @param {KeyboardEvent} e */
    const onKeyDown = e => {
      if (e.key !== "Escape" || e.isComposing) return;
      // Browsers let a page refuse the dialog's "cancel" event only once in a row.
      e.preventDefault();
      latest.onLeave();
    };
    addEventListener("keydown", onKeyDown, options);
    addEventListener("beforeunload", e => latest.isHeld && e.preventDefault(), options);
    const undo = () => {
      if (!latest.isHeld || !document.querySelector("dialog[open]") || location.href === latest.href) return;
      history.pushState(null, "", latest.href);
      latest.onLeave();
    };
    navigation.guards.add(undo);
    return () => {
      controller.abort();
      navigation.guards.delete(undo);
    };
  }, []);
}

/**
 * The second click of a double click would press whichever button the first one has brought under the pointer.
 * @param {MouseEvent} e
 */
function ignoreRepeatedClick(e) {
  if (e.detail < 2) return;
  e.preventDefault();
  e.stopPropagation();
}

/** @param {DialogProps} props */
export function Dialog(props) {
  const { title, action, problem, stop, close = "Cancel", command, isDestructive, onClose, children } = props;
  const element = useRef();
  const closeButton = useRef();
  const focused = useRef();
  // The browser reports a close later, when the page may already show another dialog.
  const dismiss = () => {
    element.current.close();
    onClose();
  };
  const state = useAction(props, dismiss);
  const { runningAction, isStopping, result, note, error, hasActed } = state;
  const isRunning = runningAction !== undefined;
  const hasLongInput = !!state.hasLongInput && !result;
  const closeLabel = hasActed ? "Close" : close;

  useLayoutEffect(() => {
    showNotice(undefined);
    element.current.showModal();
    if (props.focusCancel ?? isDestructive) closeButton.current.focus();
  }, []);
  // The controls lose the focus while they are disabled.
  useEffect(() => {
    if (isRunning || !focused.current) return;
    (focused.current.isConnected && !focused.current.disabled ? focused.current : closeButton.current)?.focus();
  }, [isRunning]);

  const leave = () => {
    if (isRunning) return stop && state.stop();
    if (!hasLongInput) return dismiss();
    closeButton.current.focus();
    state.update({ isLeaving: true });
  };
  useLeaving(isRunning || hasLongInput, leave);

  /** @param {Event} e */
  const submit = e => {
    e.preventDefault();
    if (problem || result) return;
    focused.current = document.activeElement;
    state.start();
  };
  /** @param {Event} e */
  const edit = e =>
    state.update({
      error: undefined,
      note: undefined,
      isEdited: true,
      isLeaving: false,
      ...(e.target instanceof HTMLTextAreaElement && { hasLongInput: true }),
    });
  /** @param {Event} e */
  const cancel = e => {
    e.preventDefault();
    leave();
  };
  const progress = [
    paragraph(state.progress),
    html`<p class="muted">${isStopping ? "Stopping…" : stop ? "Working…" : "Working… This cannot be stopped."}</p>`,
  ];
  const form = html`<fieldset class="stack" disabled=${isRunning} onInput=${edit}>${children}</fieldset>
    ${paragraph(note)}
    ${command && html`<${Command} text=${command}/>`}
    ${error}
    ${
      problem &&
      !isRunning &&
      html`<p id="problem" data-status=${state.isEdited ? "degraded" : "idle"}>${sentence(problem)}</p>`
    }
    ${state.isLeaving && html`<p role="alert">To discard your input, press ${closeLabel}.</p>`}`;
  const canStop = isRunning && !!stop;
  return html`<dialog ref=${element} aria-label=${title} closedby=${isRunning ? "none" : "closerequest"}
      onCancel=${cancel} onClose=${() => element.current?.isConnected && onClose()}
      onClick=${(/** @type {Event} */ e) => e.stopPropagation()}>
    <form class="stack" onSubmit=${submit}>
      <h2>${title}</h2>
      ${result ? html`<div class="stack">${paragraph(result)}</div>` : form}
      <div class="stack progress" aria-live="polite">${isRunning && progress}</div>
      <div class="row buttons" onClickCapture=${ignoreRepeatedClick}>
        <button ref=${closeButton} type="button" class="push" disabled=${isRunning && (!stop || !!isStopping)}
          onClick=${canStop ? state.stop : dismiss}>${canStop ? stop : closeLabel}</button>
        ${
          action &&
          !result &&
          html`<button class=${isDestructive ? "danger" : note ? "" : "primary"} disabled=${!!problem || isRunning}
            aria-describedby=${problem && !isRunning ? "problem" : undefined}>${runningAction ?? action}</button>`
        }
      </div>
    </form>
  </dialog>`;
}
