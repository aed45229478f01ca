// @ts-check
// The rules that .ci/lint applies to JavaScript. Prettier is responsible for the format.
import js from "@eslint/js";
import globals from "globals";

const CONSOLE = "broker-node/src/main/resources/console/**";

export default [
  js.configs.recommended,
  { rules: { eqeqeq: ["error", "smart"], "no-var": "error", "prefer-const": "error" } },
  { files: [CONSOLE], languageOptions: { globals: globals.browser } },
  { ignores: [CONSOLE], languageOptions: { globals: globals.node } },
];
