---
# SPDX-License-Identifier: Apache-2.0
#
# Values with which the engine fences hosts by the devices in the Secret masakari-fencing; see docs/install/kubernetes-switch.md.

conf:
  masakari:
    fencing:
      devices_file: /etc/masakari-fencing/fencing.conf
  masakarimonitors:
    host:
      # The engine gets the proof that a host is off, so the host monitor does not wait for Pacemaker's.
      disable_ipmi_check: true

pod:
  mounts:
    masakari_engine:
      masakari_engine:
        # Without subPath, so that a changed Secret reaches the running engine.
        volumeMounts:
          - name: masakari-fencing
            mountPath: /etc/masakari-fencing
            readOnly: true
        volumes:
          - name: masakari-fencing
            secret:
              secretName: masakari-fencing
              defaultMode: 0444
