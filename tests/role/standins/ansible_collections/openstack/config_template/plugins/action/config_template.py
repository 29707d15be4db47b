# SPDX-License-Identifier: Apache-2.0
"""Stand-in for openstack.config_template.config_template: ini files with overrides."""
import base64

from ansible.errors import AnsibleActionFail
from ansible.plugins.action import ActionBase


def merge(text, overrides):
    """Puts {section: {key: value}} into an ini file; a key of it replaces all lines of that key.
    A value that is a mapping becomes one line for each of its keys."""
    sections = {"": []}
    current = ""
    for line in text.splitlines():
        line = line.strip()
        if line.startswith("[") and line.endswith("]"):
            current = line[1:-1]
            sections.setdefault(current, [])
        elif line and line[0] not in "#;":
            key, _, value = line.partition("=")
            sections[current].append((key.strip(), value.strip()))
    for section, values in overrides.items():
        if not isinstance(values, dict):
            section, values = "DEFAULT", {section: values}
        lines = [pair for pair in sections.get(section, []) if pair[0] not in values]
        for key, value in values.items():
            value = ",".join(map(str, value)) if isinstance(value, list) else value
            lines += [(key, each) for each in (value if isinstance(value, dict) else [value])]
        sections[section] = lines
    return "\n".join(f"[{name}]\n" + "".join(f"{key} = {value}\n" for key, value in lines)
                     for name, lines in sections.items() if name or lines)


class ActionModule(ActionBase):
    """Renders or reads the source, merges, and lets the copy module write the result."""

    TRANSFERS_FILES = True

    def run(self, tmp=None, task_vars=None):
        """Runs the task."""
        result = super().run(tmp, task_vars)
        arguments = dict(self._task.args)
        if arguments.pop("config_type") != "ini":
            raise AnsibleActionFail("this stand-in knows ini files only")
        overrides = arguments.pop("config_overrides", {})
        source = arguments.pop("src")
        if arguments.pop("remote_src", False):
            answer = self._execute_module(
                "ansible.legacy.slurp", {"src": source}, task_vars=task_vars)
            if answer.get("failed"):
                return answer
            text = base64.b64decode(answer["content"]).decode()
        else:
            text = self._render(source, task_vars)
        task = self._task.copy()
        task.args = {**arguments, "content": merge(text, overrides)}
        copy = self._shared_loader_obj.action_loader.get(
            "ansible.legacy.copy", task=task, connection=self._connection,
            play_context=self._play_context, loader=self._loader, templar=self._templar,
            shared_loader_obj=self._shared_loader_obj)
        result.update(copy.run(task_vars=task_vars))
        return result

    def _render(self, source, task_vars):
        with open(self._find_needle("templates", source), encoding="utf-8") as template:
            text = template.read()
        try:
            from ansible.template import trust_as_template
            text = trust_as_template(text)
        except ImportError:  # before 2.19 all text was a template
            pass
        return self._templar.copy_with_new_env(available_variables=task_vars).template(text)
