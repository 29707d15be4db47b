# SPDX-License-Identifier: Apache-2.0
"""A model Nova whose Keystone checks credentials, and has the catalog that a test gives it.

    with ModelCloud() as cloud:
        cloud.register("instance-ha", "http://127.0.0.1:1234/v1")
        cloud.logins        # the "auth" of each request for a token
        cloud.requests      # (method, target) of all requests
"""
from fakes.fault_server import Answer
from fakes.nova import ModelNova

PASSWORD = "pa$$ 'w\"\\rd"
CREDENTIAL = {"id": "c1", "secret": "s3-cr_t"}


class ModelCloud(ModelNova):
    """Its own Nova and Placement are in RegionOne, and come last in the catalog."""

    def __init__(self, *args, **kwargs):
        super().__init__(*args, **kwargs)
        self.roles = ["admin"]
        self.credential = dict(CREDENTIAL)
        self.services = []
        self.logins = []
        self.requests = []

    def register(self, kind, url, region="RegionOne", interface="public"):
        """Adds an endpoint to the catalog."""
        self.services.append({"id": kind, "type": kind, "name": kind, "endpoints": [
            {"id": "e", "region": region, "region_id": region, "interface": interface,
             "url": url}]})

    def _accepts(self, identity):
        if "application_credential" in identity:
            return identity["application_credential"] == self.credential
        user = identity["password"]["user"]
        return "domain" in user and user["password"] in (PASSWORD, "pw")

    def answer(self, request):
        self.requests.append((request.method, request.target))
        if self.label(request) != "token":
            return super().answer(request)
        self.logins.append(request.json()["auth"])
        if not self._accepts(self.logins[-1]["identity"]):
            return Answer(401, {"error": {
                "code": 401, "message": "The request you have made requires authentication."}})
        answer = super().answer(request)
        token = answer.body["token"]
        token["roles"] = [{"id": name, "name": name} for name in self.roles]
        token["catalog"][:0] = self.services
        return answer
