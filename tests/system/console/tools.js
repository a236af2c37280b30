// Loads the npm packages, which `install` keeps outside the source tree.
import { createRequire } from "node:module";

export const require = createRequire(new URL("../../../target/console-tools/", import.meta.url));
