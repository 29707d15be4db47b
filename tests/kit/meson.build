# SPDX-License-Identifier: Apache-2.0
# Throw-away hosts in namespaces, see host.py. Never under a sanitizer: a leak check at the end
# hangs in a process that has changed its pid namespace.
executable('hostns', 'hostns.c', dependencies: glib, override_options: ['b_sanitize=none'])
# Preloaded by plain programs, see clock_shift.c and late_log.c.
shared_module('clock_shift', 'preload/clock_shift.c', name_prefix: '', override_options: ['b_sanitize=none'])
shared_module('late_log', 'preload/late_log.c', name_prefix: '', dependencies: dependency('threads'), override_options: ['b_sanitize=none'])
shared_module('die_at', 'preload/die_at.c', name_prefix: '', dependencies: dependency('libvirt').partial_dependency(compile_args: true, includes: true),
  override_options: ['b_sanitize=none'])
# Preloaded by libvirtd and QEMU, see shared_storage.c.
shared_module('shared_storage', 'preload/shared_storage.c', name_prefix: '', override_options: ['b_sanitize=none'])
# What a guest boots, see kvm/witness.py.
if host_machine.cpu_family() == 'x86_64'
  foreach name, defines : {'witness': [], 'nova_guest': ['-DNOVA_GUEST'], 'network_guest': ['-DNOVA_GUEST', '-DNETWORK']}
    custom_target(name, input: ['kvm/witness.S', 'kvm/witness.ld'], output: name + '.bin', build_by_default: true, depend_files: 'kvm/responder.S',
      command: [cc.cmd_array(), '-m32', '-nostdlib', '-static', '-Wl,--oformat=binary,--build-id=none',
                defines, '-T', '@INPUT1@', '@INPUT0@', '-o', '@OUTPUT@'])
  endforeach
endif
