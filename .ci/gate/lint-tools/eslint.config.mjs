// .ci/gate/lint copies this file next to the installed tools, and chooses the files to check.
import js from "@eslint/js";
import globals from "globals";

const product = "**/src/main/**";

export default [
  js.configs.recommended,
  { files: ["**/*.js", "**/*.mjs", "**/*.cjs"], languageOptions: { globals: globals.browser } },
  { ignores: [product], languageOptions: { globals: globals.node } },
];
