# SPDX-License-Identifier: Apache-2.0
"""Sphinx's settings for the documentation of the role."""
project = "os_masakari"
copyright = "the authors of masakari-c"
extensions = ["openstackdocstheme"]
html_theme = "openstackdocs"
openstackdocs_auto_name = False
