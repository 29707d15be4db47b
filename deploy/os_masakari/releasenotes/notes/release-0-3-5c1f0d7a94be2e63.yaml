---
# SPDX-License-Identifier: Apache-2.0
features:
  - The role is available as a git repository of its own, for a ``src`` entry in ``user-role-requirements.yml``.
  - The role works with release 2.0 of ``pacemaker_corosync``, which creates the fence devices of ``masakari_fence_device`` and the
    remote nodes.
  - The role ``systemd_service`` writes the units.
  - Each distribution and processor type gets a build host of its own.
upgrade:
  - This release converts the database. The role stops the engines on all control hosts, converts the tables, and starts each new
    engine when its host has been upgraded. The API keeps accepting notifications. After a run with ``--limit``, the engines of the
    other control hosts stay stopped until the playbook has run there.
  - Release 2.0 of ``pacemaker_corosync`` deletes fence devices that were set up by hand. List them in ``pacemaker_stonith_devices``,
    together with ``masakari_stonith_devices``.
  - With ``masakari_cluster_mode`` set to ``remote``, new compute hosts join through ``examples/cluster.yml``, which needs release 2.0
    of ``pacemaker_corosync``.
  - The role sets Pacemaker's ``startup-fencing`` to false and no longer writes ``wait_for_all``, so that hosts get time to boot after a
    power cut. If the cluster runs resources of your own, set it to true in ``pacemaker_cluster_properties``.
fixes:
  - The introspective instance monitor keeps running where the role for the Python services has enabled it.
  - Requests to the cloud's own services no longer go through the proxy of ``deployment_environment_variables``.
  - The deployment user no longer has to be root.
  - IPv6 addresses of the database, the brokers and the API get brackets in URLs.
  - Unsupported distributions, releases and settings are refused before a host is changed.
