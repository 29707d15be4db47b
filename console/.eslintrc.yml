# SPDX-License-Identifier: Apache-2.0
root: true
env: {browser: true, es6: true}
parserOptions: {ecmaVersion: 2020, sourceType: module}
extends: eslint:recommended
rules:
  curly: error
  eqeqeq: error
  max-len: [error, 100]
  no-eval: error
  no-implied-eval: error
  no-new-func: error
  no-shadow: error
  no-var: error
  prefer-const: error
  quotes: [error, double, {avoidEscape: true}]
  semi: error
  # It takes each assignment after an await for a race.
  require-atomic-updates: "off"
  no-restricted-syntax:
    - error
    - selector: Identifier[name=/^(innerHTML|outerHTML|insertAdjacentHTML|dangerouslySetInnerHTML)$/]
      message: "Users' text has to stay text: build elements with h()."
