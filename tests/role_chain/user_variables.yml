---
# SPDX-License-Identifier: Apache-2.0
#
# What the site sets besides the guide's examples.
openstack_service_adminuri_proto: https
openstack_service_internaluri_proto: https
openstack_service_backend_ssl: true
haproxy_ssl_all_vips: true
# Volumes are in Ceph. Without nova_libvirt_images_rbd_pool, the disks that Nova makes from images are local.
nova_ceph_client: openstack
nova_cinder_rbd_inuse: true
cinder_backends:
  ceph:
    volume_driver: cinder.volume.drivers.rbd.RBDDriver
    rbd_pool: volumes
    rbd_ceph_conf: /etc/ceph/ceph.conf
    rbd_user: openstack
