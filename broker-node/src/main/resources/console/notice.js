// @ts-check
// The message at the bottom of the window: the outcome of the last action, or why a button is disabled.
import { html, useEffect, useState } from "./preact.js";
import { currentRoute } from "./components.js";
import { sentence } from "./format.js";

/** @typedef {unknown} View anything that Preact can render */

/** @param {{ page: string, values: Record<string, string> }} route */
const placeOf = ({ page, values }) => `${page} ${values.name}`;

/** @type {(notice: { view: View, place: string } | undefined) => void} */
let setNotice = () => {};

/**
 * Shows `view` until the user dismisses it, opens a dialog or leaves the page. Without a view, removes the notice.
 * @param {View} view
 */
export const showNotice = view => setNotice(view ? { view, place: placeOf(currentRoute()) } : undefined);

// A touch screen shows no tooltips. A disabled button gets no clicks, but it does get pointer events.
addEventListener("pointerup", e => {
  const reason = e.target instanceof Element && e.target.closest("main button:disabled")?.getAttribute("title");
  if (reason) showNotice(sentence(reason));
});

/** @param {{ route: { page: string, values: Record<string, string> } }} props */
export function Notice({ route }) {
  const [notice, set] = useState();
  setNotice = set;
  useEffect(() => {
    if (notice && notice.place !== placeOf(currentRoute())) set(undefined);
  }, [placeOf(route)]);
  return html`<div id="notice" role="status">${
    notice &&
    html`<div class="panel"><div class="stack">${notice.view}</div>
      <button onClick=${() => set(undefined)}>Dismiss</button></div>`
  }</div>`;
}
