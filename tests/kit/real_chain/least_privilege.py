# SPDX-License-Identifier: Apache-2.0
"""The account and the policy rules of docs/install/least-privilege.md, in the real chain.

    with least_privileged(chain):      # the engine has only the role of that page
        ...
"""
import contextlib
import pathlib
import typing

from kit.product.pages import code_blocks
from kit.real_chain.chain import Chain

PAGE = "install/least-privilege.md"
USER = PROJECT = "masakari-engine"
ROLE = "instance-recovery"


def rules_of(service: str) -> str:
    """The lines that the page adds to the policy of a service."""
    heading = {"Nova": "2.", "Placement": "3.", "Cinder": "4.", "Neutron": "5."}[service]
    return "".join(code_blocks(PAGE, f"{heading} Add the rules to {service}'s policy", "yaml"))


@contextlib.contextmanager
def policy(file: pathlib.Path, rules: str) -> typing.Iterator[None]:
    """A service has these rules inside this block; it reads its file again when that changes."""
    before = file.read_text(encoding="utf-8")

    def replace(text: str) -> None:
        file.with_suffix(".new").write_text(text, encoding="utf-8")
        file.with_suffix(".new").replace(file)

    replace(rules)
    try:
        yield
    finally:
        replace(before)


@contextlib.contextmanager
def least_privileged(chain: Chain) -> typing.Iterator[None]:
    """The engine and the commands of masakari-c use the page's account inside this block."""
    def restart_engine(options: dict[str, object]) -> None:
        chain.masakari.options["DEFAULT"] = options
        chain.engine.stop()
        chain.engine = chain.masakari.engine()

    chain.cloud.keystone.user(USER, PROJECT, ROLE)
    before = chain.masakari.options["DEFAULT"]
    with contextlib.ExitStack() as stack:
        for service, file in chain.policy_files.items():
            stack.enter_context(policy(file, rules_of(service)))
        stack.callback(restart_engine, before)
        restart_engine({**before, "os_privileged_user_name": USER,
                        "os_privileged_user_tenant": PROJECT})
        yield
