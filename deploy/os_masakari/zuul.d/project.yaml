---
# SPDX-License-Identifier: Apache-2.0
- project:
    templates:
      - build-release-notes-jobs-python3
      - openstack-ansible-deploy-aio_metal-jobs
      - openstack-ansible-linters-jobs
      - publish-openstack-docs-pti
