---
# SPDX-License-Identifier: Apache-2.0
#
# Gives the instance monitor what it needs of its node. The chart has no values for that: it ignores pod.mounts for this pod.
# patch-pods applies this file.

spec:
  template:
    spec:
      # The monitor sees the uplinks of the instances, and reaches Ceph from the same address as QEMU does.
      hostNetwork: true
      dnsPolicy: ClusterFirstWithHostNet
      containers:
        - name: masakari-instance-monitor
          volumeMounts:
            - name: state
              mountPath: /tmp/masakarimonitors
            - name: varlibnova
              mountPath: /var/lib/nova
              readOnly: true
              mountPropagation: HostToContainer
            - name: etcceph
              mountPath: /etc/ceph
              readOnly: true
      volumes:
        # The chart's Secret also has masakari.conf, with the passwords of the database and the broker.
        - name: masakari-etc
          secret:
            secretName: masakari-monitors-etc
        # The monitor's state and undelivered notifications, which then outlive the pod.
        - name: state
          hostPath:
            path: /var/lib/masakarimonitors
            type: DirectoryOrCreate
        # The instances' disks, which it checks after an I/O error.
        - name: varlibnova
          hostPath:
            path: /var/lib/nova
        # The chart nova puts ceph.conf and its keyring here.
        - name: etcceph
          hostPath:
            path: /var/lib/openstack-helm/compute/nova
            type: DirectoryOrCreate
