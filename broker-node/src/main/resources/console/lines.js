// @ts-check
// Keeps the line endings of a text that is edited in a textarea, which turns all of them into LF.

const LINE_ENDING = /\r\n?|\n/g;

/** @param {string} text */
export const withLineFeeds = text => text.replace(LINE_ENDING, "\n");

/** @param {string} text */
export const firstLineEnding = text => text.match(LINE_ENDING)?.[0] ?? "\n";

/**
 * Returns `edited` with the line endings of `previous`. Line breaks in the part that has changed get `newEnding`.
 * @param {string} previous
 * @param {string} edited the value of the textarea
 * @param {string} newEnding
 */
export function withLineEndings(previous, edited, newEnding) {
  const shown = withLineFeeds(previous);
  const shorter = Math.min(shown.length, edited.length);
  let prefix = 0;
  while (prefix < shorter && shown[prefix] === edited[prefix]) prefix++;
  let suffix = 0;
  while (prefix + suffix < shorter && shown.at(-1 - suffix) === edited.at(-1 - suffix)) suffix++;
  const endings = previous.match(LINE_ENDING) ?? [];
  const addedLines = edited.split("\n").length - 1 - endings.length;
  let line = -1;
  return edited.replace(/\n/g, (_, index) => {
    line++;
    if (index < prefix) return endings[line];
    return index >= edited.length - suffix ? endings[line - addedLines] : newEnding;
  });
}
