---
# SPDX-License-Identifier: Apache-2.0
#
# The status codes of the API: first of this host's, then of what clients reach through the load balancer.

- name: Check the answers of the API
  block:
    - name: Query the API on this host
      ansible.builtin.uri:
        url: "{{ _masakari_own_url }}{{ item.path }}"
        status_code: "{{ item.status }}"
        ca_path: "{{ masakari_ca_certificates_file | default(omit, true) }}"
      loop:
        - path: /
          status: 200
        - path: /healthcheck
          status: 200
        - path: /v1/segments
          status: 401
      loop_control:
        label: "{{ item.path }}: {{ item.status }}"

    # During a change of the password, the hosts that come later still log in with the old one. Keystone counts those failures in
    # the user's row. With the snapshot isolation of MariaDB 11.8, a correct login that resets the count at the same moment gets no answer.
    - name: Get a token as the service user
      ansible.builtin.uri:
        url: "{{ keystone_service_adminuri }}/v3/auth/tokens"
        method: POST
        body_format: json
        body:
          auth:
            identity:
              methods: [password]
              password:
                user:
                  name: "{{ masakari_service_user_name }}"
                  password: "{{ masakari_service_password }}"
                  domain: {id: "{{ masakari_service_user_domain_id }}"}
            scope:
              project:
                name: "{{ masakari_service_project_name }}"
                domain: {id: "{{ masakari_service_project_domain_id }}"}
        status_code: 201
        validate_certs: "{{ not keystone_service_adminuri_insecure | default(false) | bool }}"
        ca_path: "{{ masakari_ca_certificates_file | default(omit, true) }}"
      register: _masakari_token
      until: _masakari_token.status | default(-1) in range(200, 500)
      retries: 3
      delay: 2
      no_log: true

    - name: List the segments
      ansible.builtin.uri:
        url: "{{ _masakari_own_url }}/v1/segments"
        headers:
          X-Auth-Token: "{{ _masakari_token.x_subject_token }}"
        ca_path: "{{ masakari_ca_certificates_file | default(omit, true) }}"
      register: _masakari_own_answer
      until: _masakari_own_answer is success
      retries: 3
      delay: 2
      no_log: true  # the journal would have the token

    - name: Enable the API in HAProxy
      ansible.builtin.include_tasks:
        file: masakari_balance.yml
        apply:
          tags:
            - masakari-config
            - masakari-verify

    # It may take a moment to see that the API is back.
    - name: List the segments, through the load balancer
      ansible.builtin.uri:
        url: "{{ masakari_service_internaluri }}/v1/segments"
        headers:
          X-Auth-Token: "{{ _masakari_token.x_subject_token }}"
        ca_path: "{{ masakari_ca_certificates_file | default(omit, true) }}"
      register: _masakari_answer
      until: _masakari_answer is success
      retries: 60
      delay: 1
      no_log: true

  rescue:
    - name: Diagnose the failure
      ansible.builtin.command:
        argv: "{{ _masakari_doctor }}"
      become: true
      become_user: "{{ masakari_system_user_name }}"
      register: _masakari_findings
      changed_when: false
      failed_when: false

    - name: Report why the API check failed
      ansible.builtin.fail:
        msg: "{{ _masakari_what ~ (_masakari_why | join('; ')) }}"
      vars:
        _masakari_failed: >-
          {{ ansible_failed_result.results | default([ansible_failed_result]) | selectattr('failed', 'defined') | selectattr('failed') }}
        _masakari_what: >-
          {% for each in _masakari_failed %}{{ each.url | default('') }}: {{ each.msg | default('') }}. {% endfor %}
        _masakari_found: "{{ _masakari_findings.stdout_lines | default([]) | select('match', 'PROBLEM ') }}"
        _masakari_why: >-
          {{
            _masakari_found or ['masakari-status doctor finds nothing wrong: see that masakari-api listens there, and that the load'
              ~ ' balancer has this address; journalctl --unit=masakari-api has its log']
          }}
