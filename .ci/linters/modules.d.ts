// The modules that are not installed when .ci/lint checks types. Their exports have the type "any".

// ConsoleAssets serves this file from a Maven dependency.
declare module "*/preact.js";

// The libraries of the examples.
declare module "@grpc/*";

// The imports of eslint.config.mjs, which is used from the directory of the linters.
declare module "@eslint/js";
declare module "globals";
