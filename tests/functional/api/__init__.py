# SPDX-License-Identifier: Apache-2.0
"""masakari-api: HTTP, TLS, authentication and policy."""
