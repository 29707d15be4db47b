# SPDX-License-Identifier: Apache-2.0
"""What the openstack client asks of a plugin. python-masakariclient has the API name `ha`."""
import argparse
from typing import Any

from masakari_c_client.api import Api

API_NAME = "masakari_c"
API_VERSION_OPTION = "os_masakari_c_api_version"
DEFAULT_API_VERSION = "1"


def make_client(manager: Any) -> Api:
    """Called when a command first uses the API."""
    return Api(manager.session, manager.sdk_connection.config)


def build_option_parser(parser: argparse.ArgumentParser) -> argparse.ArgumentParser:
    """There are no global options."""
    return parser
