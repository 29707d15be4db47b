# SPDX-License-Identifier: Apache-2.0
"""Makes services, users, their roles and endpoints as the JSON on standard input says, and prints
what was not there yet. One process for all: each that imports openstacksdk takes seconds."""
import json
import sys

import openstack

wanted = json.load(sys.stdin)
identity = openstack.connect(cloud="default").identity
if wanted["new_project"] and identity.find_project(wanted["new_project"]) is None:
    identity.create_project(name=wanted["new_project"], domain_id="default")
    print("project", wanted["new_project"])
project = identity.find_project(wanted["project"], ignore_missing=False)
services = {service.name: service for service in identity.services()}
for service in wanted["catalog"]:
    if service["name"] not in services:
        services[service["name"]] = identity.create_service(**service)
        print("service", service["name"])
users = {user.name: user for user in identity.users(domain_id="default")}
for user in wanted["users"]:
    values = {"password": user["password"], "default_project_id": project.id}
    if user["name"] not in users:
        users[user["name"]] = identity.create_user(name=user["name"], domain_id="default", **values)
        print("user", user["name"])
    elif wanted["update_password"]:
        identity.update_user(users[user["name"]], **values)
        print("password of", user["name"])
    known = {role.name: role for role in identity.roles()}
    has = {each.role["id"] for each in identity.role_assignments(
        user_id=users[user["name"]].id, scope_project_id=project.id)}
    for name in user["role"]:
        if name not in known:
            known[name] = identity.create_role(name=name)
        if known[name].id not in has:
            identity.assign_project_role_to_user(project, users[user["name"]], known[name])
            print("role", name)
for endpoint in wanted["endpoints"]:
    service = services[endpoint["service"]]
    there = next(identity.endpoints(service_id=service.id, interface=endpoint["interface"],
                                    region_id=wanted["region"]), None)
    if there is None:
        identity.create_endpoint(service_id=service.id, interface=endpoint["interface"],
                                 region_id=wanted["region"], url=endpoint["url"])
    elif there.url != endpoint["url"]:
        identity.update_endpoint(there, url=endpoint["url"])
    else:
        continue
    print("endpoint", endpoint["url"])
