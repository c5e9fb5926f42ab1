root: true
extends: eslint:recommended
env: {es2020: true, browser: true, node: true}
globals: {globalThis: readonly, structuredClone: readonly}
parserOptions: {ecmaVersion: 2022, sourceType: module}
rules:
  no-unused-vars: [error, {ignoreRestSiblings: true}]
  # Debian's eslint 6 takes any two #private methods for duplicates.
  no-dupe-class-members: "off"
