#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Ansible module: a random password that stays the same from run to run."""

DOCUMENTATION = """
module: masakari_kept_password
short_description: Keeps a random password among the credentials of a Keystone user
description:
  - Keystone stores a credential encrypted, and shows it only to its owner and to administrators.
  - Unlike a file, it outlasts a new deployment host and the rebuild of every control host.
  - Use the module with no_log, because it returns the password.
options:
  cloud:
    description: The cloud of clouds.yaml whose administrator is used.
    type: str
    default: default
  insecure:
    description: Whether Keystone's certificate is accepted without a check.
    type: bool
    default: false
  owner:
    description: The name of the user whose credential it is.
    type: str
    required: true
  owner_domain_id:
    description: The domain of that user.
    type: str
    default: default
  kind:
    description: The type of the credential.
    type: str
    required: true
  create:
    description: Whether a password is generated if there is none.
    type: bool
    default: false
author:
  - masakari-c
"""

EXAMPLES = """
- name: Get a password
  masakari_kept_password:
    owner: masakari
    kind: masakari-monitor-password
    create: true
  register: kept
  no_log: true
"""

RETURN = """
password:
  description: The password, or an empty string if there is none.
  type: str
  returned: success
"""

import secrets

from ansible.module_utils.basic import AnsibleModule

try:
    import openstack
    from keystoneauth1.exceptions import ClientException
except ImportError:
    openstack = None

ARGUMENTS = {
    "cloud": {"type": "str", "default": "default"},
    "insecure": {"type": "bool", "default": False},
    "owner": {"type": "str", "required": True},
    "owner_domain_id": {"type": "str", "default": "default"},
    "kind": {"type": "str", "required": True},
    "create": {"type": "bool", "default": False},
}


def main() -> None:
    """Reads the password, or makes it."""
    module = AnsibleModule(argument_spec=ARGUMENTS, supports_check_mode=True)
    if openstack is None:
        module.fail_json(msg="openstacksdk is missing: set masakari_service_setup_host and"
                             " masakari_service_setup_host_python_interpreter")
    wanted = module.params
    try:
        identity = openstack.connect(cloud=wanted["cloud"], interface="admin",
                                     **({"verify": False} if wanted["insecure"] else {})).identity
        owner = next(identity.users(name=wanted["owner"], domain_id=wanted["owner_domain_id"]),
                     None)
        kept = [one.blob for one in identity.credentials(user_id=owner.id, type=wanted["kind"])
                ] if owner else []
        if kept or not wanted["create"]:
            module.exit_json(changed=False, password=min(kept, default=""))
        # The prefix satisfies the usual values of Keystone's password_regex.
        password = f"Mm1-{secrets.token_hex(24)}"
        if module.check_mode:
            pass
        elif owner is None:
            module.fail_json(msg=f"Keystone has no user {wanted['owner']}")
        else:
            identity.create_credential(user_id=owner.id, type=wanted["kind"], blob=password)
    except (openstack.exceptions.SDKException, ClientException) as error:
        module.fail_json(msg=str(error))
    module.exit_json(changed=True, password=password)


if __name__ == "__main__":
    main()
