# SPDX-License-Identifier: Apache-2.0
libxml = dependency('libxml-2.0')
host_libraries = [dependency('libvirt'), dependency('libvirt-qemu'),
  dependency('libsystemd', version: '>=252'), libxml]
host = static_library('host', 'child_process.c', 'configured_hosts.c', 'disk_probe.c',
  'guest_agent.c', 'journal.c', 'kvm_setup.c', 'libvirt_compute.c',
  'libvirt_domain.c', 'libvirt_open.c', 'libvirt_watch.c', 'pidfd.c',
  'qemu_process.c', 'service_manager.c', 'systemd_unit.c',
  include_directories: inc, dependencies: [compute_dep, host_libraries])
host_dep = declare_dependency(link_with: host, dependencies: [compute_dep, host_libraries])

foreach name : ['child_process', 'disk_probe', 'guest_agent', 'libvirt_domain', 'libvirt_watch',
    'kvm_setup', 'pidfd', 'qemu_process', 'systemd_unit']
  test(name, executable('test-' + name, 'test-@0@.c'.format(name), dependencies: host_dep),
    protocol: 'tap', args: ['--tap'], env: test_env, suite: ['unit', 'host'])
endforeach
