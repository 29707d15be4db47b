---
# SPDX-License-Identifier: Apache-2.0
#
# The variables of the playbook kvm-hosts.yml. The manual's reference page is generated from this file.

## The set-up

# The release whose recommended defaults apply: "0.7". Both configuration files get the line `defaults`, new hosts get no cluster, and a
# run fails if a host cannot be fenced or nobody would be told of a failure. Empty: the original defaults.
masakari_kvm_defaults: ""
# What finds and fences a failed host: `engine` (the engines, without a cluster) or `cluster` (Corosync and Pacemaker). Empty: `engine`
# if masakari_kvm_defaults is set and this playbook has not given the hosts a cluster, and otherwise `cluster`.
masakari_kvm_cluster_mode: ""

## Hosts and storage

# A directory on a file system that all hosts have mounted at the same path. It holds the disks of the instances, and the playbook
# puts the locks, TPM state and UEFI variables there.
# masakari_kvm_storage:
# The paths that are the same disk on all hosts. An instance with a disk elsewhere stays on its failed host.
masakari_kvm_shared_paths: ["{{ masakari_kvm_storage }}", /dev/disk/by-id]
# Whether a run first queries each host's masakari_fence_device, and stops if one does not answer. Set it to false for a run while a
# BMC is being repaired.
masakari_kvm_check_devices: true
# The directory with the packages of `make packages`, on the machine that runs Ansible. Empty: the hosts install them from a
# repository that they know.
masakari_kvm_packages: "{{ (playbook_dir ~ '/../build/packages') | realpath }}/{{ ansible_facts['distribution_release'] }}"

## Other defaults than with OpenStack-Ansible

# How long a host may be silent before its cluster fences it, in milliseconds. A shorter time makes recovery faster, but also gets an
# overloaded host fenced sooner.
masakari_cluster_token_ms: 5000
# The days after which the engines delete finished notifications with their events and moves. 0 keeps them for ever. Empty: as
# masakari_kvm_defaults says, which is 400 days.
masakari_history_retention: "{{ '' if masakari_kvm_defaults else 90 }}"
# Whether the alert program gets a few messages for each incident, in place of one for each recovery and each finding. It is true
# with masakari_kvm_defaults.
masakari_alerts_incidents: "{{ true if masakari_kvm_defaults else false }}"
# Whether a host with a Ceph pool writes a storage heartbeat. It is true with masakari_kvm_defaults or masakari_ceph_fencing_key.
masakari_storage_heartbeat: "{{ true if masakari_kvm_defaults or _masakari_kvm_uses_ceph else false }}"
# Whether Ceph's blocklist counts as proof when no power device fences a host. Its old guests can still use the network. It is true
# with masakari_ceph_fencing_key, unless all hosts run Ceph themselves.
masakari_accept_blocklist: "{{ _masakari_kvm_uses_ceph and false in _masakari_kvm_ceph.hosts.values() | map(attribute='has_daemons') | list }}"
# The address at which the services serve metrics, if masakari_metrics_enabled is true. By default it is the one that the host's name
# resolves to.
masakari_metrics_bind_address: "{{ _masakari_kvm_site.addresses[inventory_hostname] }}"
