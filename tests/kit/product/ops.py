# SPDX-License-Identifier: Apache-2.0
"""The routes below /ops/v1. Each answer is checked against the API's own OpenAPI description.

    ops = Ops(services.rest)
    ops.get("hosts", segment="rack1")                # the body of a GET that must succeed
    status, headers, body = ops.call("POST", "recovery/pause", {"for": "1h"})
    ops.until("summary", lambda summary: summary["engines"])     # views are cached for a moment
"""
import re
import time
import urllib.parse
from typing import Any, Callable

import jsonschema

from kit.host import KitError, wait_until
from kit.services import Rest

Json = Any


def closed(schema: Json) -> Json:
    """A copy that refuses keys which it does not describe. Clients have to ignore those, but the
    description must not lack one."""
    if isinstance(schema, list):
        return [closed(one) for one in schema]
    if not isinstance(schema, dict):
        return schema
    copy = {key: closed(value) for key, value in schema.items()}
    if "type" in schema and isinstance(schema.get("properties"), dict):
        copy.setdefault("additionalProperties", False)
    return copy


class Ops:
    """A client. `answered` has the (method, path, status) of the description that it has seen."""

    def __init__(self, rest: Rest) -> None:
        self.rest = rest
        self.description = rest.get("//ops/v1/openapi.json")
        self.answered: set[tuple[str, str, int]] = set()
        self._closed = closed(self.description)

    def operations(self) -> dict[tuple[str, str], Json]:
        """By method and path."""
        return {(method.upper(), path): operation
                for path, item in self.description["paths"].items()
                for method, operation in item.items() if method != "parameters"}

    def check(self, method: str, target: str, status: int, body: Json) -> None:
        """Fails unless the description has this answer."""
        path, = (path for known, path in self.operations() if known == method and re.fullmatch(
            re.sub(r"\{\w+\}", "[^/]+", path), "/" + target.partition("?")[0]))
        responses = self._closed["paths"][path][method.lower()]["responses"]
        response = responses.get(str(status), responses["default"])
        if "$ref" in response:
            response = self._closed["components"]["responses"][response["$ref"].split("/")[-1]]
        schema = response["content"]["application/json"]["schema"]
        jsonschema.Draft202012Validator(
            {**schema, "components": self._closed["components"]}).validate(body)
        self.answered.add((method, path, status))

    def call(self, method: str, target: str, body: Json = None,
             headers: dict[str, str] | None = None) -> tuple[int, Any, Json]:
        """Status, headers and body."""
        status, received, answer = self.rest.call(method, f"//ops/v1/{target}", body, headers)
        self.check(method, target, status, answer)
        return status, received, answer

    def get(self, path: str, **parameters: object) -> Json:
        """It waits if it is told to."""
        query = urllib.parse.urlencode(parameters, doseq=True)
        while True:
            status, headers, answer = self.call("GET", f"{path}?{query}" if query else path)
            if status != 429:
                break
            time.sleep(int(headers["Retry-After"]))
        if status != 200:
            raise KitError(f"GET {path}?{query} was answered {status}: {answer}")
        return answer

    def until(self, path: str, holds: Callable[[Json], object], **parameters: object) -> Json:
        """The first answer of which this holds."""
        last: list[Json] = [None]

        def is_there() -> object:
            last[0] = self.get(path, **parameters)
            return holds(last[0])

        try:
            wait_until(is_there, 120, f"an answer of {path}", 0.3)
        except KitError as error:
            raise KitError(f"{error}; the last was {last[0]}") from None
        return last[0]
