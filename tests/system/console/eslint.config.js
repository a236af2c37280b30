// Paths are relative to the repository, where the javascript leg runs.
import { require } from "./tools.js";

const globals = require("globals");

export default [
  require("@eslint/js").configs.recommended,
  { rules: { eqeqeq: "error", "no-eval": "error", "no-var": "error", "prefer-const": "error" } },
  {
    files: ["aggregator/console/**/*.js"],
    languageOptions: { sourceType: "script", globals: globals.browser },
    rules: {
      "no-restricted-properties": [
        "error",
        ...["innerHTML", "outerHTML", "insertAdjacentHTML"].map((property) => ({
          property,
          message: "Device names are untrusted: use textContent.",
        })),
      ],
    },
  },
  // Playwright runs some of these functions in the page.
  {
    files: ["tests/system/console/*.js"],
    languageOptions: { globals: { ...globals.nodeBuiltin, document: "readonly" } },
  },
];
