# SPDX-License-Identifier: Apache-2.0
"""Makes vars/pacemaker_corosync.yml visible to the role pacemaker_corosync."""
import inspect
import os
from typing import Any

from ansible.inventory.group import Group
from ansible.plugins.vars import BaseVarsPlugin

DOCUMENTATION = """
name: masakari_cluster
short_description: Tells the role pacemaker_corosync about the fence devices of os_masakari
description:
  - The playbook openstack.osa.masakari runs pacemaker_corosync in a play of its own, in which the
    variables of os_masakari are not visible. This plugin adds vars/pacemaker_corosync.yml to the
    variables of the group all. They override the defaults of that role, and yield to the variables
    of any other group, of a host, and of user_variables.yml.
"""

VARIABLES = os.path.join(os.path.dirname(__file__), "..", "vars", "pacemaker_corosync.yml")


class VarsModule(BaseVarsPlugin):
    """What Ansible looks for."""

    is_stateless = True

    def get_vars(self, loader: Any, path: str, entities: Any, cache: bool = True) -> dict[str, Any]:
        """The variables of the group all; no other group or host gets any."""
        entities = entities if isinstance(entities, list) else [entities]
        if not any(isinstance(entity, Group) and entity.name == "all" for entity in entities):
            return {}
        # Since ansible-core 2.19 a file holds templates only if its reader says so.
        if "trusted_as_template" in inspect.signature(loader.load_from_file).parameters:
            return loader.load_from_file(VARIABLES, trusted_as_template=True)
        return loader.load_from_file(VARIABLES)
