# SPDX-License-Identifier: Apache-2.0
compute = static_library('compute', 'cloud_records.c', 'compute.c', 'kvm_client.c',
  'nova_client.c', 'server.c',
  include_directories: inc, dependencies: config_dep)
compute_dep = declare_dependency(link_with: compute, dependencies: config_dep)

foreach name : ['cloud_records', 'server']
  test(name, executable('test-' + name, 'test-@0@.c'.format(name), dependencies: compute_dep),
    protocol: 'tap', args: ['--tap'], env: test_env, suite: ['unit', 'compute'])
endforeach
