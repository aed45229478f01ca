// @ts-check
// The fields with which a dialog chooses a position in a topic's partitions, such as a time or an offset.
import { html, useState } from "./preact.js";
import { useTimeOfInput } from "./components.js";
import { day, minute, nodeTime, plural } from "./format.js";
import { parseOffset, parseTime } from "./parse.js";

/** @typedef {{ target: HTMLInputElement }} FieldEvent */

/**
 * Returns the `fields`, the chosen `mode`, and the `problem` with the input. For the modes "time" and "offset", it also
 * returns `timeMs` or `offset`. Each of these two modes keeps its own text.
 * @param {string} label
 * @param {[mode: string, label: string][]} modes
 * @param {number} initialAgeMs how long ago the suggested time is
 */
export function usePosition(label, modes, initialAgeMs) {
  const [mode, setMode] = useState(modes[0][0]);
  const initialMs = nodeTime() - initialAgeMs;
  const [texts, setTexts] = useState({ time: `${day(initialMs)} ${minute(initialMs)}`, offset: "" });
  const nowMs = useTimeOfInput(texts.time);
  const time = mode === "time" ? parseTime(texts.time, nowMs) : undefined;
  const offset = mode === "offset" ? parseOffset(texts.offset) : undefined;
  const problem = (time ?? offset)?.problem;
  const fields = html`<label class="row">${label}
      <select value=${mode} onChange=${(/** @type {FieldEvent} */ e) => setMode(e.target.value)}>
        ${modes.map(([value, text]) => html`<option value=${value}>${text}</option>`)}</select></label>
    ${
      mode in texts &&
      html`<input value=${texts[mode]} size="16" aria-label=${time ? "Time, in the selected time zone" : "Offset"}
        aria-invalid=${!!problem} onInput=${(/** @type {FieldEvent} */ e) => setTexts({ ...texts, [mode]: e.target.value })}/>`
    }`;
  return { fields, mode, problem, timeMs: time?.value, offset: offset?.value };
}

/**
 * Chooses one of `total` partitions, or all of them with the value "".
 * @param {{ total: number, value: string, onChoose: (value: string) => void }} props
 */
export const PartitionChoice = ({ total, value, onChoose }) =>
  html`<select aria-label="Partitions" value=${value} onChange=${(/** @type {FieldEvent} */ e) => onChoose(e.target.value)}>
    <option value="">all ${plural(total, "partition")}</option>
    ${Array.from({ length: total }, (_, i) => html`<option value=${i}>partition ${i}</option>`)}</select>`;
