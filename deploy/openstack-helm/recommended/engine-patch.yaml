---
# SPDX-License-Identifier: Apache-2.0
#
# Tells the engine the name of its node, which it then never fences. The chart has no value for that.
# patch-pods applies this file.

spec:
  template:
    spec:
      containers:
        - name: masakari-engine
          env:
            - name: OS_DEFAULT__HOST
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
