---
# SPDX-License-Identifier: Apache-2.0
#
# The variables of the playbook kvm-hosts.yml. The manual's reference page is generated from this file.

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

# How long a host may be silent before the others fence it, in milliseconds. A shorter time makes recovery faster, but also gets an
# overloaded host fenced sooner.
masakari_cluster_token_ms: 5000
# The days after which the engines delete finished notifications with their events and moves. 0 keeps them for ever.
masakari_history_retention: 90
# The address at which the services serve metrics, if masakari_metrics_enabled is true. By default it is the one that the host's name
# resolves to.
masakari_metrics_bind_address: "{{ _masakari_kvm_site.addresses[inventory_hostname] }}"
