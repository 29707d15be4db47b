---
# SPDX-License-Identifier: Apache-2.0

# A mirror that is away stops no run: a package that cannot be installed then says so itself. dnf does this by itself.
- name: Refresh apt's package lists
  ansible.builtin.apt:
    update_cache: true
    cache_valid_time: "{{ masakari_package_cache_timeout }}"
    update_cache_retries: 2
  changed_when: false
  failed_when: false
  when: ansible_facts['os_family'] == 'Debian'
