// @ts-check
// Keeps the data that a dialog has shown, so that its action can name that data as a precondition.
import { useRef, useState } from "./preact.js";

/**
 * Returns the first defined value of `current`, because a refresh of the page must not change what the user is about to
 * confirm. The second result is for the Dialog's `onOutdated`: the next value that differs then takes its place.
 * @template T
 * @param {T} current
 * @returns {[T, () => void]}
 */
export function useShown(current) {
  const [, redraw] = useState();
  const kept = useRef({}).current;
  const isReplaced = kept.isOutdated && current !== undefined && JSON.stringify(current) !== JSON.stringify(kept.value);
  if (kept.value === undefined || isReplaced) Object.assign(kept, { value: current, isOutdated: false });
  const onOutdated = () => {
    kept.isOutdated = true;
    redraw({});
  };
  return [kept.value, onOutdated];
}

/**
 * Returns the precondition that a resource's own value of a config is still the one shown, or still absent.
 * @param {{ name: string, value?: string, source?: string }} config a ConfigEntry of the API
 * @param {"TOPIC" | "GROUP" | "CLUSTER"} scope the kind of the resource
 */
export const expectedConfig = ({ name, value = "", source }, scope) => ({
  name,
  value: source === `CONFIG_SOURCE_${scope}` ? value : undefined,
});
