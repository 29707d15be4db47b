# SPDX-License-Identifier: Apache-2.0
# The model of claim, lease and takeover, checked with spin: see docs/develop/model.md.
test('model', find_program('check'), args: [files('takeover.pml')], protocol: 'tap', suite: 'formal',
  timeout: 600)
