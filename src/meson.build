# SPDX-License-Identifier: Apache-2.0
# In layer order; tools/layers.txt is what the layer check enforces. Each folder is one library; a
# program gets the objects and the outside libraries that it uses.
subdir('base')
subdir('config')
subdir('net')
subdir('compute')
subdir('store')
subdir('host')
subdir('bus')
subdir('openstack')
subdir('fence')
subdir('cluster')
subdir('engine')
subdir('api')
subdir('monitor')
subdir('cmd')
