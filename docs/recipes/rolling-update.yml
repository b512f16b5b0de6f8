# Updates the hosts of the group `validators` one at a time, and stops at the first that does not come back.
# Each host needs the variable `rpc_url`. Put your own steps into update-node.yml beside this file.
- name: Update the validators
  hosts: validators
  serial: 1
  any_errors_fatal: true
  gather_facts: false
  vars:
    verify: >-
      windlass verify --facts cometbft --block-seconds {{ block_seconds | default(6) }}
      {% for host in groups.validators %} --node {{ (host ~ '=' ~ hostvars[host].rpc_url) | quote }}{% endfor %}
    saved: "{{ (playbook_dir ~ '/nodes-before.json') | quote }}"
  tasks:
    - name: Ask whether the chain goes on without this node
      ansible.builtin.command: "{{ verify }} --may-stop {{ inventory_hostname }} --save {{ saved }} --timeout 60"
      delegate_to: localhost
      become: false
      changed_when: false

    - name: Update the node
      ansible.builtin.import_tasks: update-node.yml

    # Otherwise a handler would restart the node only after it has been judged.
    - name: Run the handlers
      ansible.builtin.meta: flush_handlers

    - name: Wait until the node is back
      ansible.builtin.command: "{{ verify }} --is-back {{ inventory_hostname }} --compare {{ saved }}"
      delegate_to: localhost
      become: false
      changed_when: false
